package registry.client;

import com.google.protobuf.ByteString;
import java.time.LocalDate;
import java.util.List;
import registry.v1.Settlement.SubmitManifestRequest;
import registry.v1.Settlement.Trade;

/**
 * A day's trades, from which the exchange computes its own totals and hashes.
 *
 * @param date the trading day, in Beijing time
 * @param trades the trades, in the order in which they are submitted
 */
public record TradingDay(LocalDate date, List<Trade> trades) {
  /** Copies the list of trades. */
  public TradingDay {
    trades = List.copyOf(trades);
  }

  /** Returns the manifest, without a request id. It must cover only trades sent in chunks. */
  public SubmitManifestRequest manifest() {
    return DayHashes.manifest(date, trades);
  }

  /**
   * Returns the hash with which the exchange confirms the clearing. For this hash, the list must
   * also contain the day's trades that were settled immediately.
   */
  public ByteString clearingSha256() {
    return DayHashes.clearingSha256(date, trades);
  }
}
