package registry.client;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A stream of responses that is reopened at another node when it breaks or falls silent.
 *
 * <p>One thread reads the stream. Any thread may close it.
 *
 * @param <A> the type of the responses
 */
public final class ResumableStream<A> implements AutoCloseable {
  private final Reader<?, A> reader;

  /** {@code isComplete} says whether the stream may end after the responses received so far. */
  <Q> ResumableStream(Retries<Q, A> retries, Supplier<Q> request, BooleanSupplier isComplete) {
    reader = new Reader<>(retries, request, isComplete);
  }

  /**
   * Waits for the next response. Returns null once the stream is closed.
   *
   * @throws UnavailableException if no node serves the stream within the call timeout. You may call
   *     this method again, and the stream then resumes.
   * @throws RegistryException if a node refuses the stream
   */
  public A next() {
    return reader.next();
  }

  /** Ends the stream. A thread that waits in {@link #next} gets null. */
  @Override
  public void close() {
    reader.isClosed = true;
    reader.abandon();
  }

  private static final class Reader<Q, A> {
    private final Retries<Q, A> retries;
    private final Supplier<Q> request;
    private final BooleanSupplier isComplete;
    private volatile Attempt<Q, A> attempt;
    private volatile boolean isClosed;
    private boolean hasResponded;

    Reader(Retries<Q, A> retries, Supplier<Q> request, BooleanSupplier isComplete) {
      this.retries = retries;
      this.request = request;
      this.isComplete = isComplete;
    }

    A next() {
      // The time that the caller spent on the previous response does not count.
      retries.restart();
      try {
        while (!isClosed) {
          if (attempt == null) {
            Q resuming = request.get();
            attempt = retries.startStream(retries.nextNode());
            attempt.sendOnly(resuming, 1);
            hasResponded = false;
            continue;
          }
          A response = attempt.receive(retries.timeouts().streamStall());
          if (isClosed || (response == null && isFinished())) {
            break;
          }
          if (response != null) {
            hasResponded = true;
            retries.doubt();
            return response;
          }
          recordFailure();
        }
        abandon();
        return null;
      } catch (InterruptedException interrupt) {
        abandon();
        if (attempt != null && attempt.wasSent()) {
          retries.doubt();
        }
        attempt = null;
        throw retries.interrupted();
      }
    }

    private boolean isFinished() {
      return attempt.failure() == null && isComplete.getAsBoolean();
    }

    private void recordFailure() {
      Attempt<Q, A> ended = attempt;
      attempt = null;
      Failure failure =
          ended.failure() != null ? ended.failure() : Failure.broken("the node ended the stream");
      // An idle feed of the first release is silent, because it has no heartbeats.
      boolean isIdleFeed =
          retries.route() == Nodes.Route.ANY && failure.isTimeout() && ended.wasAccepted();
      if (hasResponded || isIdleFeed) {
        retries.restart();
      }
      retries.failed(ended, failure);
    }

    void abandon() {
      Attempt<Q, A> running = attempt;
      if (running != null) {
        running.close();
      }
    }
  }
}
