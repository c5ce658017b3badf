package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static registry.client.MockCluster.BREAK;
import static registry.client.MockCluster.SILENCE;
import static registry.client.MockCluster.metadata;
import static registry.client.MockCluster.refuse;
import static registry.client.MockCluster.respond;
import static registry.client.MockCluster.settings;
import static registry.client.MockCluster.status;

import io.grpc.Status;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import registry.client.MockCluster.Request;
import registry.client.MockCluster.Step;
import registry.v1.Cash.DepositReply;
import registry.v1.Cash.DepositRequest;
import registry.v1.Cash.ListBanksReply;
import registry.v1.Cash.ListBanksRequest;
import registry.v1.CashServiceGrpc;

public final class RetryTest {
  private static final Step BOOKED = respond(DepositReply.newBuilder());

  @Rule public final MockCluster cluster = new MockCluster();
  @Rule public final Timeout timeout = Timeout.seconds(120);

  private void script(Step... steps) {
    cluster.script(CashServiceGrpc.getDepositMethod(), steps);
  }

  private static void deposit(RegistryClient client) {
    client.cash().deposit(DepositRequest.newBuilder().setBankReference("in-1").build());
  }

  private static Step notLeader(String leader) {
    return refuse(
        Status.UNAVAILABLE, "NOT_LEADER", "leader_address", leader, "outcome", "not_applied");
  }

  @Test
  public void writeFollowsTheNamedLeaderAndLaterWritesGoThereFirst() {
    script(notLeader("c:1"), BOOKED, BOOKED);
    RegistryClient client = cluster.client("a:1", "b:1");
    deposit(client);
    deposit(client);
    assertEquals(List.of("a:1", "c:1", "c:1"), cluster.seen(Request::node));
  }

  @Test
  public void unlistedLeaderIsIgnoredOnRequest() {
    script(notLeader("c:1"), BOOKED);
    deposit(cluster.client(settings("a:1", "b:1").learnsNodes(false)));
    assertEquals(List.of("a:1", "b:1"), cluster.seen(Request::node));
  }

  @Test
  public void transportStatusesAreRetriedWithTheSameId() {
    script(
        BREAK,
        status(Status.RESOURCE_EXHAUSTED.withDescription("too_many_pings")),
        status(Status.INTERNAL),
        status(Status.UNKNOWN),
        status(Status.CANCELLED),
        status(Status.PERMISSION_DENIED.withDescription("HTTP/2 error code: INADEQUATE_SECURITY")),
        status(Status.UNIMPLEMENTED.withDescription("HTTP status code 404")),
        BOOKED);
    deposit(cluster.client("a:1", "b:1"));
    assertEquals(8, cluster.requests.size());
    assertEquals(1, Set.copyOf(cluster.field("request_id")).size());
    assertFalse(cluster.field("request_id").contains(""));
  }

  @Test
  public void overloadedLeaderIsAskedAgain() {
    script(refuse(Status.RESOURCE_EXHAUSTED, "OVERLOADED"), BOOKED);
    deposit(cluster.client("a:1", "b:1"));
    assertEquals(List.of("a:1", "a:1"), cluster.seen(Request::node));
  }

  @Test
  public void refusalAfterALostResponseIsUnknown() {
    List<Step> refusals =
        List.of(
            refuse(Status.PERMISSION_DENIED, "NOT_AUTHORISED"),
            refuse(Status.FAILED_PRECONDITION, "OTHER_CLUSTER"),
            refuse(Status.INVALID_ARGUMENT, "SIGNATURE_WRONG", "log_index", "7"),
            refuse(Status.NOT_FOUND, "UNKNOWN_KEY", "log_index", "7"),
            status(Status.INVALID_ARGUMENT));
    for (Step refusal : refusals) {
      cluster.requests.clear();
      script(BREAK, notLeader(""), refusal);
      OutcomeUnknownException unknown =
          assertThrows(OutcomeUnknownException.class, () -> deposit(cluster.client("a:1", "b:1")));
      assertEquals(Collections.nCopies(3, unknown.requestId()), cluster.field("request_id"));
    }
  }

  @Test
  public void storedOrMalformedRejectionDecidesALostResponse() {
    RegistryClient client = cluster.client("a:1");
    script(BREAK, refuse(Status.NOT_FOUND, "UNKNOWN_ACCOUNT", "log_index", "7"));
    assertTrue(assertThrows(RejectedException.class, () -> deposit(client)).needsNewRequestId());
    script(BREAK, refuse(Status.INVALID_ARGUMENT, "MALFORMED", "field", "amount_yuan"));
    RejectedException malformed = assertThrows(RejectedException.class, () -> deposit(client));
    assertEquals("amount_yuan", malformed.field());
    assertFalse(malformed.needsNewRequestId());
  }

  @Test
  public void refusalAfterAttemptsThatWereNotAppliedIsDefinite() {
    script(notLeader(""), refuse(Status.PERMISSION_DENIED, "NOT_AUTHORISED"));
    RegistryClient client = cluster.client("down:1", "a:1", "b:1");
    assertEquals(
        "NOT_AUTHORISED", assertThrows(DeniedException.class, () -> deposit(client)).reason());
  }

  @Test
  public void callThatAnOlderNodeLacksIsNotRetried() {
    RejectedException rejected =
        assertThrows(RejectedException.class, () -> deposit(cluster.client("a:1")));
    assertEquals("UNIMPLEMENTED", rejected.reason());
  }

  @Test
  public void writeThatReachedNoNodeIsNotUnknown() {
    RegistryClient client =
        cluster.client("down:1", "down:2").withCallTimeout(Duration.ofMillis(300));
    assertThrows(UnavailableException.class, () -> deposit(client));
  }

  @Test
  public void silentNodeIsLeftAtTheAttemptTimeout() {
    script(SILENCE, BOOKED, BOOKED, BOOKED);
    deposit(cluster.client(settings("a:1", "b:1").attemptTimeout(Duration.ofSeconds(1))));
    assertTrue(cluster.requests.size() > 1);
    assertEquals(1, Set.copyOf(cluster.field("request_id")).size());
  }

  @Test
  public void slowNodeIsTriedAgainWhenTheOtherNodesAreDown() {
    script(status(Status.DEADLINE_EXCEEDED), BOOKED);
    // The call ends before the node's mark would expire.
    deposit(cluster.client("a:1", "down:1", "down:2").withCallTimeout(Duration.ofSeconds(9)));
    assertEquals(List.of("a:1", "a:1"), cluster.seen(Request::node));
  }

  @Test
  public void silenceUntilTheCallTimeoutIsUnknown() {
    script(BOOKED, SILENCE);
    RegistryClient client = cluster.client("a:1");
    deposit(client);
    assertThrows(
        OutcomeUnknownException.class,
        () -> deposit(client.withCallTimeout(Duration.ofSeconds(3))));
  }

  @Test
  public void interruptedWriteIsUnknownAndWasListedAsInFlight() {
    RegistryClient client = cluster.client("a:1");
    Thread caller = Thread.currentThread();
    List<String> inFlight = new CopyOnWriteArrayList<>();
    script(
        request -> {
          inFlight.addAll(client.writesInFlight());
          caller.interrupt();
        });
    OutcomeUnknownException unknown =
        assertThrows(OutcomeUnknownException.class, () -> deposit(client));
    assertTrue(Thread.interrupted());
    assertEquals(List.of(unknown.requestId()), inFlight);
    assertEquals(List.of(), client.writesInFlight());
  }

  @Test
  public void closingTheClientMakesAWriteInFlightUnknown() {
    RegistryClient client = cluster.client("a:1");
    script(request -> client.close());
    assertThrows(OutcomeUnknownException.class, () -> deposit(client));
    assertThrows(UnavailableException.class, () -> deposit(client));
  }

  @Test
  public void firstClusterIdAndHighestEpochAreSent() {
    script(
        respond(DepositReply.newBuilder(), "cluster-id", "first", "recovery-epoch", "1"),
        refuse(metadata("recovery-epoch", "2"), Status.UNAVAILABLE, "EARLIER_EPOCH"),
        refuse(
            metadata("cluster-id", "second", "recovery-epoch", "1"),
            Status.UNAVAILABLE,
            "SUPERSEDED"),
        BOOKED);
    RegistryClient client = cluster.client("a:1", "b:1");
    deposit(client);
    deposit(client);
    assertEquals(
        Arrays.asList(null, "first", "first", "first"),
        cluster.seen(it -> it.headers().get(Nodes.CLUSTER_ID)));
    assertEquals(
        Arrays.asList(null, "1", "2", "2"),
        cluster.seen(it -> it.headers().get(Nodes.RECOVERY_EPOCH)));
  }

  @Test
  public void slowReadIsAlsoSentToASecondNode() {
    cluster.script(
        CashServiceGrpc.getListBanksMethod(), SILENCE, respond(ListBanksReply.newBuilder()));
    cluster.client("a:1", "b:1").cash().listBanks(ListBanksRequest.getDefaultInstance());
    assertEquals(Set.of("a:1", "b:1"), Set.copyOf(cluster.seen(Request::node)));
  }

  @Test
  public void staleReadEndsWhenNoReachableNodeHasTheRecord() {
    Step missing = refuse(Status.UNAVAILABLE, "NOT_KNOWN_HERE");
    cluster.script(
        CashServiceGrpc.getListBanksMethod(), Collections.nCopies(9, missing).toArray(Step[]::new));
    RegistryClient client = cluster.client("a:1", "down:1", "b:1");
    UnavailableException error =
        assertThrows(
            UnavailableException.class,
            () -> client.cash().listBanks(ListBanksRequest.getDefaultInstance()));
    assertEquals("NOT_KNOWN_HERE", error.reason());
  }

  @Test
  public void endpointMustBeAHostAndAPort() {
    for (String endpoint : List.of("node", "", "https://node:1", "user@node:1", "node:70000")) {
      assertThrows(endpoint, SetupException.class, () -> cluster.client(endpoint));
    }
  }
}
