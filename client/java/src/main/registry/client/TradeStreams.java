package registry.client;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.LocalDate;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import registry.client.Nodes.Route;
import registry.v1.Common.Stamp;
import registry.v1.Settlement.Day;
import registry.v1.Settlement.DeliverDayReply;
import registry.v1.Settlement.DeliverDayRequest;
import registry.v1.Settlement.SettleTradeReply;
import registry.v1.Settlement.SettleTradeRequest;
import registry.v1.Settlement.SettleTradesReply;
import registry.v1.Settlement.SignedTrades;
import registry.v1.Settlement.SubmitTradesReply;
import registry.v1.Settlement.SubmitTradesRequest;
import registry.v1.Settlement.Trade;
import registry.v1.Settlement.TradeChunk;
import registry.v1.SettlementServiceGrpc;

/** The exchange's streaming calls. {@link RegistryClient#trades} returns an instance. */
public final class TradeStreams {
  /** A chunk of this many trades fits into a request of 1 MiB. */
  private static final int CHUNK_TRADES = 4096;

  private final Calls calls;

  TradeStreams(Calls calls) {
    this.calls = calls;
  }

  /**
   * Submits a day's trades in chunks of 4,096, and returns the number of trades that the registry
   * has accepted for the day. The chunks are signed if the identity has a signing key.
   *
   * <p>After an exception or a restart, call this method again with the same trades. The chunks'
   * request ids are stored under the keys {@code DATE/chunk-NUMBER}. After a rejection, call {@link
   * RequestIds#renew} first.
   */
  public long submit(TradingDay day, RequestIds ids) {
    List<Trade> trades = day.trades();
    long accepted = 0;
    for (int first = 0; first < trades.size(); first += CHUNK_TRADES) {
      TradeChunk chunk =
          TradeChunk.newBuilder()
              .setDate(day.date().toString())
              .setChunkNumber(first / CHUNK_TRADES + 1)
              .addAllTrades(trades.subList(first, Math.min(first + CHUNK_TRADES, trades.size())))
              .build();
      String key = day.date() + "/chunk-" + chunk.getChunkNumber();
      accepted = submitChunk(chunk, ids, key).getTradesAccepted();
    }
    return accepted;
  }

  /**
   * Submits one chunk under the request id that is stored for {@code key}. Wait for the response
   * before you submit the next chunk, which could otherwise overtake this chunk.
   */
  public SubmitTradesReply submitChunk(TradeChunk chunk, RequestIds ids, String key) {
    RequestIds.Id id = ids.acquire(key);
    return send(chunk.toByteString(), id.value(), !id.isNew());
  }

  /** Submits trades after a day's last chunk. A trade's number keeps it from being accepted twice. */
  void submitAfter(Day day, List<Trade> trades) {
    for (int first = 0; first < trades.size(); first += CHUNK_TRADES) {
      TradeChunk chunk =
          TradeChunk.newBuilder()
              .setDate(day.getDate())
              .setChunkNumber(day.getChunkCount() + first / CHUNK_TRADES + 1)
              .addAllTrades(trades.subList(first, Math.min(first + CHUNK_TRADES, trades.size())))
              .build();
      send(chunk.toByteString(), UUID.randomUUID().toString(), false);
    }
  }

  private SubmitTradesReply send(ByteString chunk, String id, boolean wasUsed) {
    SubmitTradesRequest request =
        SubmitTradesRequest.newBuilder().setRequestId(id).setChunk(chunk).build();
    RequestSigner signer = calls.identity.get().signer();
    if (signer == null) {
      return calls.send(
          SettlementServiceGrpc.getSubmitTradesMethod(), request, id, wasUsed, new Metadata());
    }
    MethodDescriptor<SignedTrades, SubmitTradesReply> method =
        SettlementServiceGrpc.getSubmitSignedTradesMethod();
    byte[] signature =
        calls.sign(signer, method, RequestSigner.SUBMIT_TRADES, chunk.toByteArray(), id, wasUsed);
    SignedTrades signed =
        SignedTrades.newBuilder()
            .setRequest(request)
            .setSignature(ByteString.copyFrom(signature))
            .build();
    return calls.send(method, signed, id, wasUsed, new Metadata());
  }

  /**
   * Delivers a confirmed day, and passes each trade's result to {@code onResults} exactly once.
   * Returns the day's number of trades. It is safe to call this method again: the ledger never
   * delivers a trade twice.
   *
   * @param afterSequence the last {@code through_sequence} that you have processed, or 0
   */
  public long deliver(LocalDate date, long afterSequence, Consumer<DeliverDayReply> onResults) {
    AtomicReference<DeliverDayReply> last = new AtomicReference<>();
    DeliverDayRequest.Builder request =
        DeliverDayRequest.newBuilder().setDate(date.toString()).setAfterSequence(afterSequence);
    try (ResumableStream<DeliverDayReply> stream =
        new ResumableStream<>(
            calls
                .retries(SettlementServiceGrpc.getDeliverDayMethod(), Route.LEADER)
                .asWrite("", false),
            request::build,
            () -> last.get() != null && request.getAfterSequence() >= last.get().getTradeCount())) {
      for (DeliverDayReply reply = stream.next(); reply != null; reply = stream.next()) {
        if (reply.getThroughSequence() != request.getAfterSequence() + reply.getResultsCount()) {
          throw new InvalidResponseException(
              String.format(
                  "DeliverDay: %d results that end at sequence %d cannot follow sequence %d",
                  reply.getResultsCount(), reply.getThroughSequence(), request.getAfterSequence()));
        }
        if (last.get() != null && areRivals(last.get().getStamp(), reply.getStamp())) {
          throw new InvalidResponseException(
              "DeliverDay: the ledger has split, and the earlier results are from its other side");
        }
        request.setAfterSequence(reply.getThroughSequence());
        last.set(reply);
        onResults.accept(reply);
      }
    }
    return last.get().getTradeCount();
  }

  /** A node of release 1.0.0 sends the failover id 0, which matches either side of a split. */
  private static boolean areRivals(Stamp one, Stamp other) {
    return one.getRecoveryEpoch() == other.getRecoveryEpoch()
        && one.getFailoverId() != other.getFailoverId()
        && one.getFailoverId() != 0
        && other.getFailoverId() != 0;
  }

  /**
   * Settles many trades immediately over one stream, and returns their outcomes in the same order.
   * Each trade succeeds or fails independently, so check every outcome. A retried trade can be
   * settled after a later trade of the list.
   *
   * <p>A request with an empty id gets a random id, because the ledger settles each trade number
   * once. Set ids that you have stored if a rejected trade must stay rejected when it is repeated.
   */
  public List<Outcome<SettleTradeRequest, SettleTradeReply>> settle(
      List<SettleTradeRequest> trades) {
    List<SettleTradeRequest> requests =
        trades.stream().map(Calls::identified).collect(Collectors.toList());
    requests.forEach(request -> calls.track(request.getRequestId()));
    try {
      return new Pipeline<>(
              calls.retries(SettlementServiceGrpc.getSettleTradesMethod(), Route.LEADER),
              requests,
              TradeStreams::unpack,
              SettleTradeRequest::getRequestId)
          .run();
    } finally {
      requests.forEach(request -> calls.untrack(request.getRequestId()));
    }
  }

  private static Pipeline.Item<SettleTradeReply> unpack(
      SettleTradeRequest request, SettleTradesReply item) {
    boolean matches = item.getRequestId().equals(request.getRequestId());
    return new Pipeline.Item<>(
        matches && item.hasSettled() ? item.getSettled() : null,
        matches && item.hasRefused() ? item.getRefused() : null);
  }
}
