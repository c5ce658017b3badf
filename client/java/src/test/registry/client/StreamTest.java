package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNull;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;
import static registry.client.MockCluster.BREAK;
import static registry.client.MockCluster.END;
import static registry.client.MockCluster.SILENCE;
import static registry.client.MockCluster.headers;
import static registry.client.MockCluster.refuse;
import static registry.client.MockCluster.respond;
import static registry.client.MockCluster.send;
import static registry.client.MockCluster.settings;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import org.junit.rules.Timeout;
import registry.client.MockCluster.Step;
import registry.v1.Cash.GetPaymentInstructionsReply;
import registry.v1.Cash.GetPaymentInstructionsRequest;
import registry.v1.Cash.PaymentLine;
import registry.v1.CashServiceGrpc;
import registry.v1.EventOuterClass.Event;
import registry.v1.EventOuterClass.EventFilter;
import registry.v1.EventOuterClass.WatchEventsReply;
import registry.v1.EventOuterClass.WatchEventsRequest;
import registry.v1.EventServiceGrpc;
import registry.v1.PledgeOuterClass.VerifyPledgeReply;
import registry.v1.PledgeOuterClass.VerifyPledgeRequest;
import registry.v1.PledgeOuterClass.VerifyPledgesReply;
import registry.v1.PledgeServiceGrpc;
import registry.v1.PreTrade.PreTradeAccount;
import registry.v1.PreTrade.WatchPreTradeReply;
import registry.v1.PreTradeServiceGrpc;
import registry.v1.Settlement.DeliverDayReply;
import registry.v1.Settlement.Refusal;
import registry.v1.Settlement.SettleTradeReply;
import registry.v1.Settlement.SettleTradeRequest;
import registry.v1.Settlement.SettleTradesReply;
import registry.v1.Settlement.TradeResult;
import registry.v1.SettlementServiceGrpc;

public final class StreamTest {
  private static final EventFilter ALL = EventFilter.getDefaultInstance();
  private static final LocalDate DATE = LocalDate.of(2021, 12, 16);

  @Rule public final MockCluster cluster = new MockCluster();
  @Rule public final TemporaryFolder folder = new TemporaryFolder();
  @Rule public final Timeout timeout = Timeout.seconds(120);

  private static Step events(long through, long... numbers) {
    WatchEventsReply.Builder message = WatchEventsReply.newBuilder().setThroughEvent(through);
    LongStream.of(numbers)
        .forEach(number -> message.addEvents(Event.newBuilder().setEvent(number)));
    return send(message);
  }

  @Test
  public void feedResumesAfterABreakAnEndAndSilence() {
    cluster.script(
        EventServiceGrpc.getWatchEventsMethod(),
        headers().then(events(2, 1, 2)).then(BREAK),
        headers().then(events(3, 3)).then(END),
        headers().then(events(3)),
        headers().then(events(4, 4)));
    RegistryClient client =
        cluster.client(settings("a:1", "b:1").streamStallTimeout(Duration.ofSeconds(3)));
    List<Long> numbers = new ArrayList<>();
    try (Feed feed = client.watchEvents(ALL, FeedPosition.START)) {
      while (feed.position().event() < 4) {
        feed.next().getEventsList().forEach(event -> numbers.add(event.getEvent()));
      }
    }
    assertEquals(List.of(1L, 2L, 3L, 4L), numbers);
    assertEquals(List.of(0L, 2L, 3L, 3L), cluster.field("after_event"));
  }

  @Test
  public void feedRefusesGapsDuplicatesAndSteppingBack() {
    for (Step wrong : List.of(events(7, 7), events(6, 5), events(4), events(6, 7))) {
      cluster.script(EventServiceGrpc.getWatchEventsMethod(), headers().then(wrong));
      Feed feed = cluster.client("a:1").watchEvents(ALL, new FeedPosition("", 5));
      assertThrows(InvalidResponseException.class, feed::next);
      assertEquals(5, feed.position().event());
    }
  }

  @Test
  public void savedPositionNamesItsClusterAfterARestart() {
    Path file = folder.getRoot().toPath().resolve("position");
    cluster.script(
        PledgeServiceGrpc.getWatchPledgesMethod(),
        headers("cluster-id", "original").then(events(9, 4)),
        refuse(Status.FAILED_PRECONDITION, "OTHER_CLUSTER"));
    Feed before = cluster.client("a:1").watchPledges(102, new PositionFile(file).load());
    before.next();
    new PositionFile(file).save(before.position());
    RegistryClient restarted = cluster.client(settings("a:1").clusterId("restored"));
    Feed after = restarted.watchPledges(102, new PositionFile(file).load());
    assertEquals("OTHER_CLUSTER", assertThrows(RejectedException.class, after::next).reason());
    assertEquals(List.of(0L, 9L), cluster.field("after_event"));
    List<String> sent = new ArrayList<>();
    cluster.requests.get(1).headers().getAll(Nodes.CLUSTER_ID).forEach(sent::add);
    assertEquals(List.of("original"), sent);
  }

  @Test
  public void savedPositionNamesItsHistoryAfterARestart() {
    Path file = folder.getRoot().toPath().resolve("position");
    cluster.script(
        PledgeServiceGrpc.getWatchPledgesMethod(),
        headers("cluster-id", "original")
            .then(send(WatchEventsReply.newBuilder().setThroughEvent(9).setHistory("9-ab"))),
        refuse(Status.FAILED_PRECONDITION, "POSITION_AHEAD"));
    Feed before = cluster.client("a:1").watchPledges(102, new PositionFile(file).load());
    before.next();
    new PositionFile(file).save(before.position());
    Feed after = cluster.client("a:1").watchPledges(102, new PositionFile(file).load());
    assertEquals("POSITION_AHEAD", assertThrows(RejectedException.class, after::next).reason());
    assertEquals(List.of("", "9-ab"), cluster.field("history"));
  }

  private static Step preTrade(long account) {
    return send(
        WatchPreTradeReply.newBuilder()
            .addAccounts(PreTradeAccount.newBuilder().setAccountId(account))
            .setCursor("after-" + account));
  }

  @Test
  public void preTradeFeedResumesWithTheLastCursor() {
    cluster.script(
        PreTradeServiceGrpc.getWatchPreTradeMethod(),
        headers().then(preTrade(1)).then(preTrade(2)).then(BREAK),
        headers().then(preTrade(3)).then(END),
        headers().then(preTrade(4)));
    List<Long> accounts = new ArrayList<>();
    try (PreTradeFeed feed = cluster.client(settings("a:1", "b:1")).watchPreTrade("")) {
      while (!feed.cursor().equals("after-4")) {
        accounts.add(feed.next().getAccounts(0).getAccountId());
      }
    }
    assertEquals(List.of(1L, 2L, 3L, 4L), accounts);
    assertEquals(List.of("", "after-2", "after-3"), cluster.field("cursor"));
  }

  @Test
  public void closingAStreamWakesItsReader() {
    ResumableStream<WatchEventsReply> stream =
        cluster
            .client("a:1")
            .watch(EventServiceGrpc.getWatchEventsMethod(), WatchEventsRequest::getDefaultInstance);
    cluster.script(EventServiceGrpc.getWatchEventsMethod(), request -> stream.close());
    assertNull(stream.next());
  }

  private static Step results(long through, int count) {
    DeliverDayReply.Builder reply =
        DeliverDayReply.newBuilder().setTradeCount(3).setThroughSequence(through);
    Stream.generate(TradeResult::newBuilder).limit(count).forEach(reply::addResults);
    return headers().then(send(reply));
  }

  @Test
  public void deliveryResumesUntilTheLastResult() {
    cluster.script(
        SettlementServiceGrpc.getDeliverDayMethod(),
        results(1, 1).then(BREAK),
        results(2, 1).then(END),
        results(3, 1).then(END));
    List<Long> sequences = new ArrayList<>();
    assertEquals(
        3,
        cluster
            .client("a:1")
            .trades()
            .deliver(DATE, 0, it -> sequences.add(it.getThroughSequence())));
    assertEquals(List.of(1L, 2L, 3L), sequences);
    assertEquals(List.of(0L, 1L, 2L), cluster.field("after_sequence"));
  }

  @Test
  public void deliveryRefusesASkippedResult() {
    cluster.script(SettlementServiceGrpc.getDeliverDayMethod(), results(3, 2));
    assertThrows(
        InvalidResponseException.class,
        () -> cluster.client("a:1").trades().deliver(DATE, 0, it -> {}));
  }

  private static Step resultAfterFailover(long through, long failoverId) {
    DeliverDayReply.Builder reply =
        DeliverDayReply.newBuilder().setTradeCount(2).setThroughSequence(through);
    reply.getStampBuilder().setFailoverId(failoverId);
    return headers().then(send(reply.addResults(TradeResult.newBuilder())));
  }

  @Test
  public void deliveryDoesNotContinueOnARivalLedger() {
    cluster.script(
        SettlementServiceGrpc.getDeliverDayMethod(),
        resultAfterFailover(1, 7).then(BREAK),
        resultAfterFailover(2, 8).then(END));
    assertThrows(
        InvalidResponseException.class,
        () -> cluster.client("a:1").trades().deliver(DATE, 0, it -> {}));
  }

  private static Step settled(String id) {
    return send(
        SettleTradesReply.newBuilder().setRequestId(id).setSettled(SettleTradeReply.newBuilder()));
  }

  private static Refusal.Builder refusal(Status status, String reason, String... metadata) {
    return Refusal.newBuilder()
        .setCode(status.getCode().value())
        .setStatus(MockCluster.details(reason, metadata));
  }

  private static Step refused(String id, Refusal.Builder refusal) {
    return send(SettleTradesReply.newBuilder().setRequestId(id).setRefused(refusal));
  }

  private List<String> settle(String... ids) {
    List<SettleTradeRequest> trades =
        Stream.of(ids).map(id -> SettleTradeRequest.newBuilder().setRequestId(id).build()).toList();
    return cluster.client("a:1").trades().settle(trades).stream()
        .map(it -> it.error() == null ? "settled" : it.error().getClass().getSimpleName())
        .toList();
  }

  @Test
  public void unansweredTradesAreResentAndEachGetsItsOwnOutcome() {
    cluster.script(
        SettlementServiceGrpc.getSettleTradesMethod(),
        headers().then(settled("1")),
        SILENCE,
        SILENCE,
        BREAK,
        headers()
            .then(
                refused("2", refusal(Status.FAILED_PRECONDITION, "CASH_SHORT", "log_index", "7"))),
        refused("3", refusal(Status.PERMISSION_DENIED, "NOT_AUTHORISED")),
        settled("4"));
    assertEquals(
        List.of("settled", "RejectedException", "OutcomeUnknownException", "settled"),
        settle("1", "2", "3", "4"));
    assertEquals(List.of("1", "2", "3", "4", "2", "3", "4"), cluster.field("request_id"));
  }

  @Test
  public void tradesInFlightAreUnknownOnlyIfTheNodeAcceptedTheStream() {
    Step denied = refuse(Status.PERMISSION_DENIED, "NOT_AUTHORISED");
    cluster.script(SettlementServiceGrpc.getSettleTradesMethod(), SILENCE, denied);
    assertEquals(List.of("DeniedException", "DeniedException"), settle("1", "2"));
    cluster.script(
        SettlementServiceGrpc.getSettleTradesMethod(), headers().then(settled("1")), denied);
    assertEquals(List.of("settled", "OutcomeUnknownException"), settle("1", "2"));
    cluster.script(SettlementServiceGrpc.getSettleTradesMethod(), headers().then(settled("other")));
    assertEquals(List.of("OutcomeUnknownException"), settle("1"));
  }

  @Test
  public void verificationIsRepeatedAfterATemporaryRefusal() {
    VerifyPledgesReply.Builder item = VerifyPledgesReply.newBuilder().setPledgeId(7);
    cluster.script(
        PledgeServiceGrpc.getVerifyPledgesMethod(),
        headers().then(send(item.setRefused(refusal(Status.UNAVAILABLE, "NO_QUORUM")))),
        headers().then(send(item.setVerified(VerifyPledgeReply.newBuilder().setRecognised(true)))));
    VerifyPledgeRequest request = VerifyPledgeRequest.newBuilder().setPledgeId(7).build();
    assertTrue(
        cluster.client("a:1", "b:1").verifyPledges(List.of(request)).get(0).get().getRecognised());
  }

  /** Returns a part of the example in docs/formats.md, with the lines of these accounts. */
  private static GetPaymentInstructionsReply.Builder payments(long... accounts) {
    String hash = "aac56b234239feecaab460c8fbd57f0345dc35eafc550b7decdc072f3ce69a2a";
    GetPaymentInstructionsReply.Builder part =
        GetPaymentInstructionsReply.newBuilder()
            .setDate(DATE.toString())
            .setBankId(102)
            .setLineCount(3)
            .setReceivedYuan("4306.00")
            .setPaidYuan("12918.00")
            .setNetYuan("-8612.00")
            .setInterbankYuan("-8612.00")
            .setPaymentsSha256(ByteString.copyFrom(HexFormat.of().parseHex(hash)));
    for (long account : accounts) {
      String net = account == 1 ? "4306.00" : account == 2 ? "-8612.00" : "-4306.00";
      part.addLines(PaymentLine.newBuilder().setAccountId(account).setNetYuan(net));
    }
    return part;
  }

  @Test
  public void paymentInstructionsAreCompleteAndMatchTheirHashAndTotals() {
    cluster.script(
        CashServiceGrpc.getGetPaymentInstructionsMethod(),
        respond(payments(1, 2)),
        headers().then(send(payments(1, 2))).then(send(payments(3))).then(END),
        respond(payments(1, 2, 4)),
        respond(payments(1, 2, 3).setPaidYuan("1.00")));
    RegistryClient client = cluster.client("a:1");
    GetPaymentInstructionsRequest request = GetPaymentInstructionsRequest.getDefaultInstance();
    assertEquals(payments(1, 2, 3).build(), client.getPaymentInstructions(request));
    assertThrows(InvalidResponseException.class, () -> client.getPaymentInstructions(request));
    assertThrows(InvalidResponseException.class, () -> client.getPaymentInstructions(request));
  }
}
