package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static registry.client.MockCluster.PKI;
import static registry.client.MockCluster.identity;
import static registry.client.MockCluster.respond;
import static registry.client.MockCluster.settings;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import org.junit.rules.Timeout;
import registry.v1.Cash.DepositReply;
import registry.v1.Cash.DepositRequest;
import registry.v1.CashServiceGrpc;

public final class TlsTest {
  @Rule public final MockCluster cluster = new MockCluster();
  @Rule public final TemporaryFolder folder = new TemporaryFolder();
  @Rule public final Timeout timeout = Timeout.seconds(120);

  @Before
  public void bookOneDeposit() {
    cluster.script(CashServiceGrpc.getDepositMethod(), respond(DepositReply.newBuilder()));
  }

  /** Starts a node with the TLS certificate of this name, and returns its address. */
  private String start(String name) throws IOException {
    SslContext tls =
        GrpcSslContexts.forServer(
                PKI.resolve(name + ".pem").toFile(), PKI.resolve(name + ".key").toFile())
            .trustManager(PKI.resolve("ca.pem").toFile())
            .clientAuth(ClientAuth.REQUIRE)
            .build();
    NettyServerBuilder server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0));
    return "127.0.0.1:" + cluster.start(name, server.sslContext(tls)).getPort();
  }

  private static void deposit(RegistryClient client) {
    client.cash().deposit(DepositRequest.newBuilder().setRequestId("deposit-1").build());
  }

  private void assertBookedAtTheValidNode(Identity identity, String... nodes) {
    try (RegistryClient client = settings(identity, nodes).build()) {
      deposit(client);
    }
    assertEquals(List.of("node"), cluster.seen(MockCluster.Request::node));
  }

  @Test
  public void nodesWithBadCertificatesGetNoRequest() throws IOException {
    assertBookedAtTheValidNode(
        identity("user"),
        start("expired-node"),
        start("misnamed-node"),
        start("foreign-node"),
        start("revoked-node"),
        start("node"));
  }

  @Test
  public void revocationListOutlivesARenewalAndEndsTheCallEarly() throws IOException {
    Path caWithoutList = Files.copy(PKI.resolve("ca.pem"), folder.getRoot().toPath().resolve("ca"));
    try (RegistryClient client = settings(identity("user"), start("revoked-node")).build()) {
      client.renew(
          Identity.fromFiles(caWithoutList, PKI.resolve("user.pem"), PKI.resolve("user.key")));
      SetupException error = assertThrows(SetupException.class, () -> deposit(client));
      assertTrue(error.getMessage(), error.getMessage().contains("is revoked"));
    }
  }

  @Test
  public void revocationListOfAnotherCaIsRefused() {
    assertThrows(
        SetupException.class,
        () -> identity("user").checkingRevocation(PKI.resolve("foreign-ca.crl")));
  }

  @Test
  public void expiredCallerIsToldSoAndCanRenew() throws IOException {
    try (RegistryClient client = settings(identity("expired-user"), start("node")).build()) {
      RegistryException error =
          assertThrows(
              RegistryException.class,
              () -> deposit(client.withCallTimeout(Duration.ofSeconds(2))));
      assertTrue(error.getMessage(), error.getMessage().contains("expired at 2020-01-02"));
      assertTrue(
          error.getMessage(),
          error instanceof SetupException || error instanceof UnavailableException);
      client.renew(identity("user"));
      deposit(client);
    }
    assertEquals(1, cluster.requests.size());
  }

  @Test
  public void keyCanComeFromAKeyStore() throws Exception {
    char[] password = "test".toCharArray();
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(PKI.resolve("user.p12").toFile(), password), password);
    assertBookedAtTheValidNode(
        Identity.fromKeyManagers(PKI.resolve("ca.pem"), keys.getKeyManagers()), start("node"));
  }

  private Path savedByNotepad(String name) throws IOException {
    String text = "\uFEFF" + Files.readString(PKI.resolve(name)).replace("\n", "\r\n");
    return Files.writeString(folder.newFile(name).toPath(), text, StandardCharsets.UTF_16LE);
  }

  @Test
  public void filesMayBeInUtf16() throws IOException {
    assertBookedAtTheValidNode(
        Identity.fromFiles(
            savedByNotepad("ca.pem"), savedByNotepad("user.pem"), savedByNotepad("user.key")),
        start("node"));
  }
}
