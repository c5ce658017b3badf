package registry.client;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.Function;
import registry.v1.EventOuterClass.Event;
import registry.v1.EventOuterClass.WatchEventsReply;

/**
 * The journal's events as they happen, without a gap or a duplicate, even if connections break.
 *
 * <p>One thread reads the feed. Any thread may close it.
 */
public final class Feed implements AutoCloseable {
  private final Nodes nodes;
  private final ResumableStream<WatchEventsReply> stream;
  private final boolean hasAllEvents;
  private volatile FeedPosition position;

  <Q> Feed(
      Calls calls,
      MethodDescriptor<Q, WatchEventsReply> method,
      Function<FeedPosition, Q> requestAfter,
      FeedPosition after,
      boolean hasAllEvents) {
    this.nodes = calls.nodes;
    this.position = after;
    this.hasAllEvents = hasAllEvents;
    Metadata headers = new Metadata();
    if (!after.clusterId().isEmpty()) {
      headers.put(Nodes.CLUSTER_ID, after.clusterId());
    }
    Retries<Q, WatchEventsReply> retries =
        calls.retries(method, Nodes.Route.ANY).withHeaders(headers);
    stream = new ResumableStream<>(retries, () -> requestAfter.apply(position), () -> false);
  }

  /**
   * Waits for the next message. A message without events is a heartbeat, which can also advance the
   * position. Returns null once the feed is closed.
   *
   * @throws UnavailableException if no node serves the feed within the call timeout. You may call
   *     this method again, and the feed then resumes.
   * @throws RejectedException with the reason {@code OTHER_CLUSTER} or {@code POSITION_AHEAD} if
   *     the registry no longer has events that you received. A person must then reconcile them.
   * @throws InvalidResponseException if a node skipped or repeated an event. The feed is closed.
   */
  public WatchEventsReply next() {
    WatchEventsReply message = stream.next();
    if (message == null) {
      return null;
    }
    try {
      check(message);
    } catch (InvalidResponseException invalid) {
      stream.close();
      throw invalid;
    }
    String clusterId = position.clusterId().isEmpty() ? nodes.clusterId() : position.clusterId();
    String history = message.getHistory().isEmpty() ? position.history() : message.getHistory();
    position = new FeedPosition(clusterId, message.getThroughEvent(), history);
    return message;
  }

  private void check(WatchEventsReply message) {
    long after = position.event();
    long through = message.getThroughEvent();
    long last = lastInOrder(message.getEventsList(), after);
    if (through < last || (hasAllEvents && through != after + message.getEventsCount())) {
      throw new InvalidResponseException(
          String.format(
              "the feed is inconsistent: %d events that end at event %d cannot follow event %d",
              message.getEventsCount(), through, after));
    }
  }

  /** Checks that the numbers ascend after {@code after}, and returns the last number. */
  static long lastInOrder(List<Event> events, long after) {
    long last = after;
    for (Event event : events) {
      if (event.getEvent() <= last) {
        throw new InvalidResponseException(
            "event " + event.getEvent() + " arrived out of order, after event " + last);
      }
      last = event.getEvent();
    }
    return last;
  }

  /** Returns the position after the last message. Save it once you have processed that message. */
  public FeedPosition position() {
    return position;
  }

  /** Ends the feed. A thread that waits in {@link #next} gets null. */
  @Override
  public void close() {
    stream.close();
  }
}
