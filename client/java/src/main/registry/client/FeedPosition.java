package registry.client;

import java.util.Objects;

/**
 * A position in the journal. A restored registry and the other ledger of a split use the same event
 * numbers for other events, so a number is meaningful only together with its history.
 *
 * <p>{@code clusterId} names the registry that numbered the events, and is empty if that registry
 * is not known. {@code event} is the number of the last event that was processed. {@code history}
 * identifies the journal up to that event, and is empty if it is not known.
 */
public final class FeedPosition {
  /** The position before the first event. */
  public static final FeedPosition START = new FeedPosition("", 0);

  private final String clusterId;
  private final long event;
  private final String history;

  /** Makes a position without a history. */
  public FeedPosition(String clusterId, long event) {
    this(clusterId, event, "");
  }

  /** Refuses a negative number, and a cluster id that cannot be sent as a header. */
  public FeedPosition(String clusterId, long event, String history) {
    if (event < 0 || !clusterId.matches("[ -~]*")) {
      throw new IllegalArgumentException(
          "the event number must not be negative, and the cluster id must be printable ASCII");
    }
    this.clusterId = clusterId;
    this.event = event;
    this.history = Objects.requireNonNull(history);
  }

  public String clusterId() {
    return clusterId;
  }

  public long event() {
    return event;
  }

  public String history() {
    return history;
  }

  @Override
  public boolean equals(Object other) {
    if (!(other instanceof FeedPosition)) {
      return false;
    }
    FeedPosition that = (FeedPosition) other;
    return clusterId.equals(that.clusterId) && event == that.event && history.equals(that.history);
  }

  @Override
  public int hashCode() {
    return Objects.hash(clusterId, event, history);
  }

  @Override
  public String toString() {
    return "FeedPosition[clusterId=" + clusterId + ", event=" + event + ", history=" + history + "]";
  }
}
