package registry.client;

import java.util.Objects;

/**
 * A position in the journal. A restored registry reuses the numbers of the events that it lost, so
 * an event's number is meaningful only together with the cluster id.
 *
 * <p>{@code clusterId} names the registry that numbered the events, and is empty if that registry
 * is not known. {@code event} is the number of the last event that was processed.
 */
public final class FeedPosition {
  /** The position before the first event. */
  public static final FeedPosition START = new FeedPosition("", 0);

  private final String clusterId;
  private final long event;

  /** Refuses a negative number, and a cluster id that cannot be sent as a header. */
  public FeedPosition(String clusterId, long event) {
    if (event < 0 || !clusterId.matches("[ -~]*")) {
      throw new IllegalArgumentException(
          "the event number must not be negative, and the cluster id must be printable ASCII");
    }
    this.clusterId = clusterId;
    this.event = event;
  }

  public String clusterId() {
    return clusterId;
  }

  public long event() {
    return event;
  }

  @Override
  public boolean equals(Object other) {
    if (!(other instanceof FeedPosition)) {
      return false;
    }
    FeedPosition that = (FeedPosition) other;
    return Objects.equals(clusterId, that.clusterId) && event == that.event;
  }

  @Override
  public int hashCode() {
    return Objects.hash(clusterId, event);
  }

  @Override
  public String toString() {
    return "FeedPosition[clusterId=" + clusterId + ", event=" + event + "]";
  }
}
