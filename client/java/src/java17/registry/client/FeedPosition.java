package registry.client;

/**
 * A position in the journal. A restored registry reuses the numbers of the events that it lost, so
 * an event's number is meaningful only together with the cluster id.
 *
 * @param clusterId the registry that numbered the events, or an empty string if it is not known
 * @param event the number of the last event that was processed
 */
public record FeedPosition(String clusterId, long event) {
  /** The position before the first event. */
  public static final FeedPosition START = new FeedPosition("", 0);

  /** Refuses a negative number, and a cluster id that cannot be sent as a header. */
  public FeedPosition {
    if (event < 0 || !clusterId.matches("[ -~]*")) {
      throw new IllegalArgumentException(
          "the event number must not be negative, and the cluster id must be printable ASCII");
    }
  }
}
