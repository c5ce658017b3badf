<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>registry</groupId>
  <artifactId>carbon-registry-client</artifactId>
  <version>@VERSION@</version>
  <name>Carbon registry client</name>
  <description>Java client of the Shanghai and Wuhan carbon registry</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
    </license>
  </licenses>
  <!-- These are the versions with which the library is built and tested. -->
  <dependencies>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>@PROTOBUF_VERSION@</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
      <version>@GRPC_VERSION@</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
      <version>@GRPC_VERSION@</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
      <version>@GRPC_VERSION@</version>
      <scope>runtime</scope>
    </dependency>
  </dependencies>
</project>
