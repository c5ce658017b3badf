import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import registry.client.Identity;
import registry.client.Outcome;
import registry.client.PreTradeFeed;
import registry.client.RegistryClient;
import registry.client.RequestIds;
import registry.client.TradingDay;
import registry.v1.Cash.GetPaymentInstructionsRequest;
import registry.v1.PledgeOuterClass.VerifyPledgeRequest;
import registry.v1.PreTrade.PreTradeAccount;
import registry.v1.PreTrade.ReserveRequest;
import registry.v1.PreTrade.WatchPreTradeReply;
import registry.v1.Settlement.ListTradesReply;
import registry.v1.Settlement.ListTradesRequest;
import registry.v1.Settlement.OpenDayRequest;
import registry.v1.Settlement.SettleTradeRequest;
import registry.v1.Settlement.Trade;

/**
 * Makes the calls that neither the examples nor the conformance suite make, and prints the results.
 * client/examples/tests/test_java_library.py runs it against real nodes.
 *
 * <pre>java RealNodes NODES PKI DATE TRADES IDS PLEDGE</pre>
 */
final class RealNodes {
  /** More trades than one stream has in flight. */
  private static final int IMMEDIATE_TRADES = 300;

  public static void main(String[] args) throws IOException {
    TradingDay day = new TradingDay(LocalDate.parse(args[2]), TradeFile.read(Path.of(args[3])));
    String date = args[2];
    RequestIds ids = RequestIds.permanent(Path.of(args[4]));
    try (RegistryClient exchange = connect(args, "exchange-sh");
        RegistryClient officer = connect(args, "registry-officer-1");
        RegistryClient bank = connect(args, "bank-102")) {
      officer.settlement().openDay(OpenDayRequest.newBuilder().setDate(date).build());
      System.out.println("reserved " + reserveAndWatch(exchange, date, day.trades().get(0)));
      List<Trade> immediate = new ArrayList<>(day.trades().subList(0, IMMEDIATE_TRADES));
      immediate.add(
          1, immediate.get(0).toBuilder().setTradeNumber(999_999).setBuyerAccount(999_999).build());
      List<SettleTradeRequest> requests =
          immediate.stream()
              .map(it -> SettleTradeRequest.newBuilder().setDate(date).setTrade(it).build())
              .toList();
      System.out.println("settled " + count(exchange.trades().settle(requests)));

      // The day already has some of the other trades, as after a crash.
      List<Trade> first = day.trades().subList(IMMEDIATE_TRADES, IMMEDIATE_TRADES + 50);
      exchange.trades().submit(new TradingDay(day.date(), first), ids);
      System.out.println(exchange.settleDay(day).getState());

      ListTradesRequest list = ListTradesRequest.newBuilder().setDate(date).setPageSize(70).build();
      System.out.println(
          "listed "
              + officer
                  .settlement()
                  .listTradesPages(list)
                  .items(ListTradesReply::getTradesList)
                  .count());
      GetPaymentInstructionsRequest payments =
          GetPaymentInstructionsRequest.newBuilder().setDate(date).setBankId(102).build();
      System.out.println("net " + bank.getPaymentInstructions(payments).getNetYuan());
      List<VerifyPledgeRequest> pledges =
          Stream.of(Long.parseLong(args[5]), 999L)
              .map(id -> VerifyPledgeRequest.newBuilder().setPledgeId(id).build())
              .toList();
      System.out.println("verified " + count(bank.verifyPledges(pledges)));
    }
  }

  /** Reserves the allowances of a sale. Returns the reservation that the pre-trade feed shows. */
  private static long reserveAndWatch(RegistryClient exchange, String date, Trade sale) {
    ReserveRequest order =
        ReserveRequest.newBuilder()
            .setRequestId(date + ":order-" + sale.getTradeNumber())
            .setDate(date)
            .setAccountId(sale.getSellerAccount())
            .setInstrument(sale.getInstrument())
            .setQuantityTco2E(sale.getQuantityTco2E())
            .build();
    long event = exchange.preTrade().reserve(order).getEvent();
    Map<Long, PreTradeAccount> accounts = new TreeMap<>();
    try (PreTradeFeed feed = exchange.watchPreTrade("")) {
      WatchPreTradeReply message;
      do {
        message = feed.next();
        message.getAccountsList().forEach(it -> accounts.put(it.getAccountId(), it));
      } while (!message.getConsistent() || message.getThroughEvent() < event);
    }
    return accounts.get(sale.getSellerAccount()).getAllowances(0).getReservedTco2E();
  }

  private static RegistryClient connect(String[] args, String user) {
    return RegistryClient.connect(
        List.of(args[0].split(",")), Identity.fromPki(Path.of(args[1]), user));
  }

  private static Map<String, Integer> count(List<? extends Outcome<?, ?>> outcomes) {
    Map<String, Integer> counts = new TreeMap<>();
    outcomes.forEach(
        it -> counts.merge(it.error() == null ? "ok" : it.error().reason(), 1, Integer::sum));
    return counts;
  }
}
