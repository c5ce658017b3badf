package registry.client;

import java.util.Objects;

/**
 * A position in the journal. A restored registry and the other ledger of a split use the same event
 * numbers for other events, so a number is meaningful only together with its history.
 *
 * @param clusterId the registry that numbered the events, or an empty string if it is not known
 * @param event the number of the last event that was processed
 * @param history identifies the journal up to that event, or is empty if it is not known
 */
public record FeedPosition(String clusterId, long event, String history) {
  /** The position before the first event. */
  public static final FeedPosition START = new FeedPosition("", 0);

  /** Refuses a negative number, and a cluster id that cannot be sent as a header. */
  public FeedPosition {
    if (event < 0 || !clusterId.matches("[ -~]*")) {
      throw new IllegalArgumentException(
          "the event number must not be negative, and the cluster id must be printable ASCII");
    }
    Objects.requireNonNull(history);
  }

  /** Makes a position without a history. */
  public FeedPosition(String clusterId, long event) {
    this(clusterId, event, "");
  }
}
