package registry.client;

import com.google.protobuf.ByteString;
import java.time.LocalDate;
import java.util.List;
import java.util.Objects;
import registry.v1.Settlement.SubmitManifestRequest;
import registry.v1.Settlement.Trade;

/**
 * A day's trades, from which the exchange computes its own totals and hashes.
 *
 * <p>{@code date} is the trading day, in Beijing time. {@code trades} has the trades in the order
 * in which they are submitted.
 */
public final class TradingDay {
  private final LocalDate date;
  private final List<Trade> trades;

  public TradingDay(LocalDate date, List<Trade> trades) {
    this.date = date;
    this.trades = Immutable.list(trades);
  }

  public LocalDate date() {
    return date;
  }

  public List<Trade> trades() {
    return trades;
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

  @Override
  public boolean equals(Object other) {
    if (!(other instanceof TradingDay)) {
      return false;
    }
    TradingDay that = (TradingDay) other;
    return Objects.equals(date, that.date) && Objects.equals(trades, that.trades);
  }

  @Override
  public int hashCode() {
    return Objects.hash(date, trades);
  }

  @Override
  public String toString() {
    return "TradingDay[date=" + date + ", trades=" + trades + "]";
  }
}
