import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes one typed client class for each gRPC service, with the protos' comments as Javadoc.
 *
 * <pre>java ServiceGenerator.java DESCRIPTOR_SET NATURAL_KEYS FOLDER</pre>
 *
 * A call is a write if its request has a request id, and a read if its name begins with a verb of
 * reading. Any other call stops the build, because nothing says that it is safe to retry.
 */
final class ServiceGenerator {
  /** These services are for operators, whose calls address one node or must not be retried. */
  private static final Set<String> OPERATOR_SERVICES =
      Set.of("BackupService", "ClusterService", "RecoveryService");

  private static final String READ_NAME = "(Get|List|Find|Preview|Verify)([A-Z].*)?";
  private static final String HEADER =
      "// Generated from the protos. Do not edit.\npackage registry.client;\n\n";

  private static final String SERVICE =
      """
      /** The calls of {@code %1$sService}.%2$s */
      public final class %1$sClient {
        private final Calls calls;

        %1$sClient(Calls calls) {
          this.calls = calls;
        }
      %3$s}
      """;

  private static final String SERVICES =
      """
      /** Leads to the calls of each gRPC service. */
      public abstract class Services {
        final Calls calls;

        Services(Calls calls) {
          this.calls = calls;
        }
      %s}
      """;

  private static final String ACCESSOR =
      """

        /** Returns the calls of {@code %1$sService}. */
        public final %1$sClient %2$s() {
          return new %1$sClient(calls);
        }
      """;

  // The arguments: method name, request class, response class, gRPC descriptor, call name, comment,
  // and a write's rule for an empty request id as a sentence and as a condition.
  private static final String READ =
      """

        /** Reads {@code %5$s}.%6$s */
        public %3$s %1$s(%2$s request) {
          return calls.read(%4$s, request);
        }
      """;

  private static final String PAGES =
      """

        /** Reads all pages of {@link #%1$s}, starting with the page that the request names. */
        public Pages<%3$s> %1$sPages(%2$s request) {
          return new Pages<>(calls, %4$s, request);
        }
      """;

  private static final String WRITE =
      """

        /**
         * Sends the write {@code %5$s} under the request's id.%6$s
         *
         * <p>%7$s
         *
         * @throws OutcomeUnknownException if the write may have been applied
         */
        public %3$s %1$s(%2$s request) {
          return calls.write(%4$s, request, %8$s);
        }

        /**
         * Sends the write {@code %5$s} under the request id that is stored for a key.%6$s
         *
         * <p>It is safe to repeat this call with the same key, also after a crash.
         *
         * @throws OutcomeUnknownException if the write may have been applied
         */
        public %3$s %1$s(%2$s request, RequestIds ids, String key) {
          return calls.write(%4$s, request, ids, key);
        }
      """;

  private record MessageType(String javaName, List<String> fields) {}

  /** What a write's Javadoc says about an empty request id, and the condition that allows it. */
  private record IdRule(String sentence, String hasNaturalKey) {}

  private static final IdRule NEEDS_ID =
      new IdRule("The request id must not be empty, because a repetition would book again.", "false");

  private final Map<String, MessageType> messages = new HashMap<>();
  private final Map<String, IdRule> idRules = new HashMap<>();

  public static void main(String[] args) throws IOException {
    FileDescriptorSet protos = FileDescriptorSet.parseFrom(Files.readAllBytes(Path.of(args[0])));
    ServiceGenerator generator = new ServiceGenerator();
    Files.readAllLines(Path.of(args[1])).forEach(generator::addNaturalKey);
    generator.write(protos.getFileList(), Path.of(args[2]));
  }

  private void addNaturalKey(String line) {
    if (line.isEmpty() || line.startsWith("#")) {
      return;
    }
    String[] words = line.split("[ =]");
    idRules.put(
        words[0],
        words.length == 1
            ? new IdRule("The request id may be empty, because a repetition books nothing.", "true")
            : new IdRule(
                "The request id may be empty only if the request has a {@code " + words[1] + "}.",
                "!request.get" + upperCamel(words[1]) + "().isEmpty()"));
  }

  private void write(List<FileDescriptorProto> files, Path folder) throws IOException {
    for (FileDescriptorProto file : files) {
      for (DescriptorProto message : file.getMessageTypeList()) {
        String javaName = "registry.v1." + outerClass(file) + "." + message.getName();
        List<String> fields =
            message.getFieldList().stream().map(FieldDescriptorProto::getName).toList();
        messages.put(".registry.v1." + message.getName(), new MessageType(javaName, fields));
      }
    }
    StringBuilder accessors = new StringBuilder();
    for (FileDescriptorProto file : files) {
      for (int index = 0; index < file.getServiceCount(); index++) {
        String service = file.getService(index).getName();
        if (!OPERATOR_SERVICES.contains(service)) {
          String name = service.replaceFirst("Service$", "");
          Files.writeString(
              folder.resolve(name + "Client.java"), HEADER + service(file, index, name));
          accessors.append(ACCESSOR.formatted(name, lowerFirst(name)));
        }
      }
    }
    Files.writeString(folder.resolve("Services.java"), HEADER + SERVICES.formatted(accessors));
  }

  private String service(FileDescriptorProto file, int index, String name) {
    int services = FileDescriptorProto.SERVICE_FIELD_NUMBER;
    StringBuilder methods = new StringBuilder();
    ServiceDescriptorProto service = file.getService(index);
    for (int at = 0; at < service.getMethodCount(); at++) {
      MethodDescriptorProto method = service.getMethod(at);
      // Each stream has its own rule for resuming, so its method is written by hand.
      if (!method.getClientStreaming() && !method.getServerStreaming()) {
        List<Integer> path =
            List.of(services, index, ServiceDescriptorProto.METHOD_FIELD_NUMBER, at);
        methods.append(method(service.getName(), method, comment(file, path)));
      }
    }
    return SERVICE.formatted(name, comment(file, List.of(services, index)), methods);
  }

  private String method(String service, MethodDescriptorProto method, String comment) {
    MessageType request = messages.get(method.getInputType());
    MessageType response = messages.get(method.getOutputType());
    String name = method.getName();
    String template;
    if (request.fields().contains("request_id")) {
      template = WRITE;
    } else if (name.matches(READ_NAME)) {
      boolean hasPages =
          request.fields().stream().anyMatch(it -> response.fields().contains("next_" + it));
      template = hasPages ? READ + PAGES : READ;
    } else {
      throw new IllegalArgumentException(
          service
              + "/"
              + name
              + " is neither a read nor a write: give its request a request_id, "
              + "or make its name match "
              + READ_NAME);
    }
    String descriptor = "registry.v1." + service + "Grpc.get" + name + "Method()";
    IdRule rule = idRules.getOrDefault(service + "/" + name, NEEDS_ID);
    return template.formatted(
        lowerFirst(name),
        request.javaName(),
        response.javaName(),
        descriptor,
        name,
        comment,
        rule.sentence(),
        rule.hasNaturalKey());
  }

  /** Returns the name that protoc gives to the class around a file's messages. */
  private static String outerClass(FileDescriptorProto file) {
    String name = upperCamel(file.getName().replaceAll(".*/|\\.proto$", ""));
    boolean isTaken =
        file.getServiceList().stream().anyMatch(it -> it.getName().equals(name))
            || file.getEnumTypeList().stream().anyMatch(it -> it.getName().equals(name))
            || file.getMessageTypeList().stream()
                .flatMap(ServiceGenerator::typeNames)
                .anyMatch(name::equals);
    return isTaken ? name + "OuterClass" : name;
  }

  private static Stream<String> typeNames(DescriptorProto message) {
    return Stream.of(
            Stream.of(message.getName()),
            message.getEnumTypeList().stream().map(it -> it.getName()),
            message.getNestedTypeList().stream().flatMap(ServiceGenerator::typeNames))
        .flatMap(names -> names);
  }

  /** Returns the comment before a declaration as Javadoc, or an empty string. */
  private static String comment(FileDescriptorProto file, List<Integer> path) {
    return file.getSourceCodeInfo().getLocationList().stream()
        .filter(location -> location.getPathList().equals(path) && location.hasLeadingComments())
        .map(location -> "\n   * <pre>\n" + escape(location.getLeadingComments()) + "   * </pre>")
        .findFirst()
        .orElse("");
  }

  private static String escape(String comment) {
    return comment
        .codePoints()
        .mapToObj(it -> "&<>@*\\".indexOf(it) < 0 ? Character.toString(it) : "&#" + it + ";")
        .collect(Collectors.joining())
        .replaceAll("(?m)^", "   * ");
  }

  private static String upperCamel(String snakeCase) {
    return Arrays.stream(snakeCase.split("_"))
        .map(word -> Character.toUpperCase(word.charAt(0)) + word.substring(1))
        .collect(Collectors.joining());
  }

  private static String lowerFirst(String name) {
    return Character.toLowerCase(name.charAt(0)) + name.substring(1);
  }
}
