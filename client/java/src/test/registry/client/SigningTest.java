package registry.client;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static registry.client.MockCluster.PKI;
import static registry.client.MockCluster.respond;
import static registry.client.MockCluster.settings;

import io.grpc.Metadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Security;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import registry.v1.PledgeOuterClass.PledgeReply;
import registry.v1.PledgeOuterClass.PledgeRequest;
import registry.v1.PledgeServiceGrpc;
import registry.v1.Proof.ListPoliciesReply;
import registry.v1.ProofServiceGrpc;
import registry.v1.Settlement.SignedTrades;
import registry.v1.Settlement.SubmitTradesReply;
import registry.v1.Settlement.Trade;
import registry.v1.Settlement.TradeChunk;
import registry.v1.SettlementServiceGrpc;

public final class SigningTest {
  private static final PledgeRequest ACCEPTANCE =
      PledgeRequest.newBuilder().setPledgeId(17).build();

  @Rule public final MockCluster cluster = new MockCluster();
  @Rule public final TemporaryFolder folder = new TemporaryFolder();

  private static RegistryClient.Builder signingWith(RequestSigner signer) {
    return settings(MockCluster.identity("user").signingWith(signer), "a:1");
  }

  private RequestIds ids() {
    return new RequestIds(folder.getRoot().toPath().resolve("ids"));
  }

  /** Checks a signature against the public key that OpenSSL derived. */
  private static void assertSigned(int operation, byte[] request, byte[] signed)
      throws IOException, GeneralSecurityException {
    byte[] key = Files.readAllBytes(PKI.resolve("signing.public"));
    assertArrayEquals(
        Arrays.copyOfRange(key, key.length - 32, key.length), Arrays.copyOf(signed, 32));
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    digest.update(ByteBuffer.allocate(4).putInt(operation).array());
    Signature verifier = Signature.getInstance("Ed25519");
    verifier.initVerify(
        KeyFactory.getInstance("Ed25519").generatePublic(new X509EncodedKeySpec(key)));
    verifier.update("twin-city-registry/request/v1\nc-1\n".getBytes(StandardCharsets.US_ASCII));
    verifier.update(digest.digest(request));
    assertTrue(verifier.verify(Arrays.copyOfRange(signed, 32, signed.length)));
  }

  @Test
  public void bindingRequestIsSignedWithItsIdForTheNodesCluster() throws Exception {
    cluster.script(
        ProofServiceGrpc.getListPoliciesMethod(),
        respond(ListPoliciesReply.newBuilder(), "cluster-id", "c-1"));
    cluster.script(PledgeServiceGrpc.getAcceptPledgeMethod(), respond(PledgeReply.newBuilder()));
    cluster
        .client(signingWith(RequestSigner.fromFile(PKI.resolve("signing.key"))))
        .pledge()
        .acceptPledge(ACCEPTANCE);
    MockCluster.Request sent = cluster.requests.get(1);
    byte[] signed =
        sent.headers().get(Metadata.Key.of("signature-bin", Metadata.BINARY_BYTE_MARSHALLER));
    assertSigned(51, sent.message().toByteArray(), signed);
  }

  @Test
  public void everyChunkIsSigned() throws Exception {
    cluster.script(
        SettlementServiceGrpc.getSubmitSignedTradesMethod(),
        respond(SubmitTradesReply.newBuilder().setTradesAccepted(4096)),
        respond(SubmitTradesReply.newBuilder().setTradesAccepted(4097)));
    RegistryClient client =
        cluster.client(
            signingWith(RequestSigner.fromFile(PKI.resolve("signing.key"))).clusterId("c-1"));
    TradingDay day =
        new TradingDay(
            LocalDate.of(2021, 12, 16), Collections.nCopies(4097, Trade.getDefaultInstance()));
    assertEquals(4097, client.trades().submit(day, ids()));
    SignedTrades last = (SignedTrades) cluster.requests.get(1).message();
    TradeChunk chunk = TradeChunk.parseFrom(last.getRequest().getChunk());
    assertEquals(List.of(2, 1), List.of(chunk.getChunkNumber(), chunk.getTradesCount()));
    assertSigned(19, last.getRequest().getChunk().toByteArray(), last.getSignature().toByteArray());
  }

  @Test
  public void requestThatCannotBeSignedIsNotSent() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("Ed25519");
    KeyPair keys = generator.generateKeyPair();
    KeyPair mismatched = new KeyPair(keys.getPublic(), generator.generateKeyPair().getPrivate());
    cluster.script(PledgeServiceGrpc.getAcceptPledgeMethod());
    // The provider SUN has no Ed25519, so the second signer fails only if it uses that provider.
    for (RequestSigner signer :
        List.of(
            RequestSigner.of(mismatched), RequestSigner.of(keys, Security.getProvider("SUN")))) {
      PledgeClient pledges = cluster.client(signingWith(signer).clusterId("c-1")).pledge();
      String key = "accept-" + signer.hashCode();
      assertThrows(SetupException.class, () -> pledges.acceptPledge(ACCEPTANCE, ids(), key));
      assertThrows(
          OutcomeUnknownException.class, () -> pledges.acceptPledge(ACCEPTANCE, ids(), key));
    }
    assertEquals(List.of(), cluster.requests);
  }

  @Test
  public void olderKeyIsNotUsedWhenTheNewestKeyIsInAModule() throws IOException {
    Path file = folder.newFile().toPath();
    Files.writeString(
        file, "pkcs11-key-v1 00 pkcs11:object=a\n" + Files.readString(PKI.resolve("signing.key")));
    assertThrows(SetupException.class, () -> RequestSigner.fromFile(file));
  }

  @Test
  public void signedOperationsAreThoseOfTheRustLibrary() throws IOException {
    Map<String, Integer> expected =
        Pattern.compile("(?m)^    (\\w+) = (\\d+),$")
            .matcher(Files.readString(Path.of("proto/proof/src/request.rs")))
            .results()
            .collect(Collectors.toMap(it -> it.group(1), it -> Integer.valueOf(it.group(2))));
    assertEquals(RequestSigner.SUBMIT_TRADES, (int) expected.remove("SubmitTrades"));
    assertEquals(
        expected,
        RequestSigner.OPERATIONS.entrySet().stream()
            .collect(Collectors.toMap(it -> it.getKey().split("/")[1], Map.Entry::getValue)));
  }
}
