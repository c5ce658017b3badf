package registry.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import registry.v1.Settlement.ConfirmClearingRequest;
import registry.v1.Settlement.Day;
import registry.v1.Settlement.DayRequest;
import registry.v1.Settlement.DayState;
import registry.v1.Settlement.ListTradesReply;
import registry.v1.Settlement.ListTradesRequest;
import registry.v1.Settlement.Trade;
import registry.v1.Settlement.TradeRecord;
import registry.v1.Settlement.TradeStatus;

/** Settles a day. Each step follows from the day's state, so an interrupted call can be repeated. */
final class WholeDay {
  private WholeDay() {}

  static Day settle(RegistryClient exchange, TradingDay trades) {
    String date = trades.date().toString();
    ConfirmClearingRequest confirmation =
        ConfirmClearingRequest.newBuilder()
            .setDate(date)
            .setClearingSha256(trades.clearingSha256())
            .build();
    Day day =
        exchange.settlement().openNextDay(DayRequest.newBuilder().setDate(date).build()).getDay();
    if (day.getState() == DayState.DAY_STATE_OPEN
        || day.getState() == DayState.DAY_STATE_DISPUTED) {
      close(exchange, day, trades);
    }
    do {
      day = exchange.settlement().settleDay(confirmation).getDay();
    } while (day.getState() != DayState.DAY_STATE_FINAL
        && !(day.getState() == DayState.DAY_STATE_DELIVERED && day.getHeldCount() > 0));
    return day;
  }

  /** Sends the trades that the day does not have yet, and then the manifest. */
  private static void close(RegistryClient exchange, Day day, TradingDay trades) {
    Map<Long, TradeRecord> known = new HashMap<>();
    ListTradesRequest list =
        ListTradesRequest.newBuilder().setDate(day.getDate()).setPageSize(1000).build();
    exchange
        .settlement()
        .listTradesPages(list)
        .items(ListTradesReply::getTradesList)
        .forEach(record -> known.put(record.getTrade().getTradeNumber(), record));
    List<Trade> stream = new ArrayList<>();
    List<Trade> missing = new ArrayList<>();
    for (Trade trade : trades.trades()) {
      TradeRecord record = known.get(trade.getTradeNumber());
      if (record == null) {
        missing.add(trade);
      } else if (record.getStatus() != TradeStatus.TRADE_STATUS_DELIVERED) {
        stream.add(trade);
      }
    }
    exchange.trades().submitAfter(day, missing);
    // The manifest has the registry's order, and omits the trades that were settled immediately.
    stream.sort(Comparator.comparingLong(it -> known.get(it.getTradeNumber()).getSequence()));
    stream.addAll(missing);
    exchange.settlement().submitManifest(DayHashes.manifest(trades.date(), stream));
  }
}
