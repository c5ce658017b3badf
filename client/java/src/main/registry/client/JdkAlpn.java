package registry.client;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;

/**
 * Offers HTTP/2 in the TLS handshake (ALPN) if Netty cannot. Debian builds Netty without the JDK's
 * ALPN, so it would otherwise need a native library, which no POM can install.
 *
 * <p>No other class uses Netty, so the library also works with another transport of gRPC.
 */
final class JdkAlpn extends SslContext {
  private static final String HTTP_2 = "h2";

  private final SslContext tls;

  private JdkAlpn(SslContext tls) {
    this.tls = tls;
  }

  /** Returns the same credentials, unless Netty cannot use them. */
  static ChannelCredentials whereNeeded(TlsChannelCredentials credentials) throws SSLException {
    try {
      GrpcSslContexts.forClient().build();
      return credentials;
    } catch (UnsupportedOperationException | IllegalStateException withoutAlpn) {
      SslContextBuilder tls = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
      tls.trustManager(credentials.getTrustManagers().get(0));
      if (credentials.getKeyManagers() == null) {
        tls.keyManager(
            new ByteArrayInputStream(credentials.getCertificateChain()),
            new ByteArrayInputStream(credentials.getPrivateKey()));
      } else {
        tls.keyManager(credentials.getKeyManagers().get(0));
      }
      // Without this list, Netty would not enable TLS 1.3 on every JDK that has it.
      tls.protocols("TLSv1.3", "TLSv1.2");
      return NettySslContextChannelCredentials.create(new JdkAlpn(tls.build()));
    }
  }

  private static SSLEngine offeringHttp2(SSLEngine engine) {
    SSLParameters parameters = engine.getSSLParameters();
    try {
      // Java 8 has this method only from update 252 on.
      SSLParameters.class
          .getMethod("setApplicationProtocols", String[].class)
          .invoke(parameters, (Object) new String[] {HTTP_2});
    } catch (ReflectiveOperationException missing) {
      throw new SetupException("this Java has no ALPN: use Java 8 update 261 or later", missing);
    }
    engine.setSSLParameters(parameters);
    return engine;
  }

  /** Netty reports null as the protocol of an engine that it has not wrapped itself. */
  @Override
  @SuppressWarnings("deprecation") // gRPC still asks for this type.
  public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return () -> Arrays.asList(HTTP_2, null);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return offeringHttp2(tls.newEngine(allocator));
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return offeringHttp2(tls.newEngine(allocator, host, port));
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public List<String> cipherSuites() {
    return tls.cipherSuites();
  }

  @Override
  public long sessionCacheSize() {
    return tls.sessionCacheSize();
  }

  @Override
  public long sessionTimeout() {
    return tls.sessionTimeout();
  }

  @Override
  public SSLSessionContext sessionContext() {
    return tls.sessionContext();
  }
}
