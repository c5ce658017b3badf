import com.google.protobuf.ByteString;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import registry.v1.Settlement.ConfirmClearingRequest;
import registry.v1.Settlement.DayRequest;
import registry.v1.Settlement.DayState;
import registry.v1.Settlement.DeliverDayRequest;
import registry.v1.Settlement.OpenDayRequest;
import registry.v1.Settlement.SubmitManifestRequest;
import registry.v1.Settlement.SubmitTradesRequest;
import registry.v1.Settlement.Trade;
import registry.v1.Settlement.TradeChunk;
import registry.v1.Settlement.TradeResult;
import registry.v1.SettlementServiceGrpc;

/**
 * Example of an exchange that settles a day, even if requests or responses are lost.
 *
 * <pre>java Exchange NODES PKI DATE TRADES IDS</pre>
 *
 * TRADES is a CSV file with the English columns of {@code registryctl day submit}. The program
 * stores its request ids in the file IDS. If the program is stopped, start it again with the same
 * arguments, and no step is applied twice. Opening and clearing the day are the registry's tasks,
 * so the example performs them with an officer's TLS certificate.
 */
final class Exchange {
  /** Trades per chunk. A request may have at most 1 MiB. */
  private static final int CHUNK = 4096;

  public static void main(String[] args) throws IOException {
    List<String> nodes = List.of(args[0].split(","));
    Path pki = Path.of(args[1]);
    RequestIds ids = new RequestIds(Path.of(args[4]));
    try (Cluster exchange = new Cluster(nodes, pki, "exchange-sh");
        Cluster registry = new Cluster(nodes, pki, "registry-officer-1")) {
      settle(exchange, registry, ids, new Day(args[2], Day.read(Path.of(args[3]))));
    } catch (Cluster.Refused | Cluster.OutcomeUnknown error) {
      System.err.println(error.getMessage());
      System.err.println("Start again with the same arguments: nothing is done twice.");
      System.exit(1);
    }
  }

  private static void settle(Cluster exchange, Cluster registry, RequestIds ids, Day day)
      throws IOException {
    String date = day.date();
    registry.write(
        ids,
        date + "/open",
        SettlementServiceGrpc.getOpenDayMethod(),
        id -> OpenDayRequest.newBuilder().setRequestId(id).setDate(date).build());
    List<Trade> trades = day.trades();
    for (int first = 0; first < trades.size(); first += CHUNK) {
      int number = first / CHUNK + 1;
      TradeChunk chunk =
          TradeChunk.newBuilder()
              .setDate(date)
              .setChunkNumber(number)
              .addAllTrades(trades.subList(first, Math.min(first + CHUNK, trades.size())))
              .build();
      // Send one chunk at a time. With several chunks in flight, a chunk could overtake its
      // predecessor and be rejected with CHUNK_GAP.
      exchange.write(
          ids,
          date + "/chunk-" + number,
          SettlementServiceGrpc.getSubmitTradesMethod(),
          id ->
              SubmitTradesRequest.newBuilder()
                  .setRequestId(id)
                  .setChunk(chunk.toByteString())
                  .build());
    }
    exchange.write(
        ids,
        date + "/manifest",
        SettlementServiceGrpc.getSubmitManifestMethod(),
        id ->
            SubmitManifestRequest.newBuilder()
                .setRequestId(id)
                .setDate(date)
                .setTradeCount(trades.size())
                .setQuantityTco2E(trades.stream().mapToLong(Trade::getQuantityTco2E).sum())
                .setAmountYuan(
                    BigDecimal.valueOf(trades.stream().mapToLong(Day::amountFen).sum(), 2)
                        .toPlainString())
                .setTradesSha256(ByteString.copyFrom(day.tradesSha256()))
                .build());
    registry.write(
        ids,
        date + "/clear",
        SettlementServiceGrpc.getClearDayMethod(),
        id -> DayRequest.newBuilder().setRequestId(id).setDate(date).build());
    var confirmed =
        exchange.write(
            ids,
            date + "/confirm",
            SettlementServiceGrpc.getConfirmClearingMethod(),
            id ->
                ConfirmClearingRequest.newBuilder()
                    .setRequestId(id)
                    .setDate(date)
                    .setClearingSha256(ByteString.copyFrom(day.clearingSha256()))
                    .build());
    if (confirmed.getDay().getState() != DayState.DAY_STATE_CONFIRMED) {
      throw new IllegalStateException(
          date + " is disputed: find the trades that differ, and amend them");
    }
    deliver(exchange, date);
  }

  /** Delivers the day. No request id is needed, because the ledger tracks the progress. */
  private static void deliver(Cluster exchange, String date) {
    AtomicLong after = new AtomicLong();
    AtomicLong delivered = new AtomicLong();
    exchange.stream(
        SettlementServiceGrpc.getDeliverDayMethod(),
        () -> DeliverDayRequest.newBuilder().setDate(date).setAfterSequence(after.get()).build(),
        Cluster.CALL,
        reply -> {
          after.set(reply.getThroughSequence());
          for (TradeResult result : reply.getResultsList()) {
            switch (result.getStatus()) {
              case TRADE_STATUS_DELIVERED, TRADE_STATUS_RESERVE_COVERED ->
                  delivered.incrementAndGet();
              default ->
                  System.out.printf(
                      "trade %d is not delivered: %s%n",
                      result.getTradeNumber(), result.getReason());
            }
          }
        });
    System.out.printf("%s: %d of %d trades delivered%n", date, delivered.get(), after.get());
  }
}
