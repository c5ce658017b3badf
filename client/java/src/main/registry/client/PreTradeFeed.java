package registry.client;

import java.util.Objects;
import registry.v1.PreTrade.WatchPreTradeReply;
import registry.v1.PreTrade.WatchPreTradeRequest;
import registry.v1.PreTradeServiceGrpc;

/**
 * What each account may sell and spend: a snapshot, followed by every change, without a gap or a
 * duplicate, even if connections break.
 *
 * <p>One thread reads the feed. Any thread may close it.
 */
public final class PreTradeFeed implements AutoCloseable {
  private final ResumableStream<WatchPreTradeReply> stream;
  private volatile String cursor;

  PreTradeFeed(Calls calls, String after) {
    cursor = Objects.requireNonNull(after);
    stream =
        new ResumableStream<>(
            calls.retries(PreTradeServiceGrpc.getWatchPreTradeMethod(), Nodes.Route.ANY),
            () -> WatchPreTradeRequest.newBuilder().setCursor(cursor).build(),
            () -> false);
  }

  /**
   * Waits for the next message. If the message starts a snapshot, discard all accounts that you
   * received earlier. Returns null once the feed is closed.
   *
   * @throws UnavailableException if no node serves the feed within the call timeout. You may call
   *     this method again, and the feed then resumes.
   * @throws RejectedException with the reason {@code CURSOR_MISMATCH} if the cursor is damaged
   */
  public WatchPreTradeReply next() {
    WatchPreTradeReply message = stream.next();
    if (message != null) {
      cursor = message.getCursor();
    }
    return message;
  }

  /** Returns the cursor after the last message. Save it together with your copy of the figures. */
  public String cursor() {
    return cursor;
  }

  /** Ends the feed. A thread that waits in {@link #next} gets null. */
  @Override
  public void close() {
    stream.close();
  }
}
