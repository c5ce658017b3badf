import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import registry.client.Identity;
import registry.client.RegistryClient;
import registry.client.RegistryException;
import registry.client.RejectedException;
import registry.client.RequestIds;
import registry.client.TradingDay;
import registry.v1.Settlement.ConfirmClearingRequest;
import registry.v1.Settlement.DayReply;
import registry.v1.Settlement.DayRequest;
import registry.v1.Settlement.DayState;
import registry.v1.Settlement.OpenDayRequest;
import registry.v1.Settlement.TradeResult;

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
  public static void main(String[] args) throws IOException {
    TradingDay day = new TradingDay(LocalDate.parse(args[2]), TradeFile.read(Path.of(args[3])));
    RequestIds ids = new RequestIds(Path.of(args[4]));
    try (RegistryClient exchange = connect(args, "exchange-sh");
        RegistryClient registry = connect(args, "registry-officer-1")) {
      settle(exchange, registry, ids, day);
      deliver(exchange, day.date());
    } catch (RegistryException error) {
      if (error instanceof RejectedException rejection) {
        // The next run must try this step again, but its old id would return the same rejection.
        ids.renew(rejection);
      }
      System.err.println(error.getMessage());
      System.err.println("Start again with the same arguments: nothing is done twice.");
      System.exit(1);
    }
  }

  private static RegistryClient connect(String[] args, String user) {
    RegistryClient client =
        RegistryClient.connect(
            List.of(args[0].split(",")), Identity.fromPki(Path.of(args[1]), user));
    // Ctrl-C, SIGTERM and SIGHUP run the shutdown hooks.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> reportUnknownWrites(client)));
    return client;
  }

  private static void reportUnknownWrites(RegistryClient client) {
    for (String id : client.writesInFlight()) {
      System.err.printf(
          "the outcome of request id %s is unknown, and the write may still be applied%n", id);
    }
  }

  private static void settle(
      RegistryClient exchange, RegistryClient registry, RequestIds ids, TradingDay day) {
    String date = day.date().toString();
    registry
        .settlement()
        .openDay(OpenDayRequest.newBuilder().setDate(date).build(), ids, date + "/open");
    exchange.trades().submit(day, ids);
    exchange.settlement().submitManifest(day.manifest(), ids, date + "/manifest");
    registry
        .settlement()
        .clearDay(DayRequest.newBuilder().setDate(date).build(), ids, date + "/clear");
    ConfirmClearingRequest confirmation =
        ConfirmClearingRequest.newBuilder()
            .setDate(date)
            .setClearingSha256(day.clearingSha256())
            .build();
    DayReply confirmed =
        exchange.settlement().confirmClearing(confirmation, ids, date + "/confirm");
    if (confirmed.getDay().getState() != DayState.DAY_STATE_CONFIRMED) {
      throw new IllegalStateException(
          date + " is disputed: find the trades that differ, and amend them");
    }
  }

  /** Delivers the day. No request id is needed, because the ledger tracks the progress. */
  private static void deliver(RegistryClient exchange, LocalDate date) {
    AtomicLong delivered = new AtomicLong();
    long trades =
        exchange
            .trades()
            .deliver(date, 0, reply -> reply.getResultsList().forEach(it -> count(it, delivered)));
    System.out.printf("%s: %d of %d trades delivered%n", date, delivered.get(), trades);
  }

  private static void count(TradeResult result, AtomicLong delivered) {
    switch (result.getStatus()) {
      case TRADE_STATUS_DELIVERED, TRADE_STATUS_RESERVE_COVERED -> delivered.incrementAndGet();
      default ->
          System.out.printf(
              "trade %d is not delivered: %s%n", result.getTradeNumber(), result.getReason());
    }
  }
}
