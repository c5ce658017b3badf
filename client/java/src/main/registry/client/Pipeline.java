package registry.client;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import registry.v1.Settlement.Refusal;

/**
 * Sends independent requests over one stream, and resends those that a broken stream left without a
 * response.
 *
 * @param <I> the stream's item, which contains a response or a refusal
 */
final class Pipeline<Q, I, A> {
  private static final int REQUESTS_IN_FLIGHT_LIMIT = 256;

  /** The content of a stream's item. Both parts are null if it does not belong to the request. */
  static final class Item<A> {
    private final A response;
    private final Refusal refusal;

    Item(A response, Refusal refusal) {
      this.response = response;
      this.refusal = refusal;
    }

    A response() {
      return response;
    }

    Refusal refusal() {
      return refusal;
    }
  }

  private final Retries<Q, I> retries;
  private final List<Q> requests;
  private final BiFunction<Q, I, Item<A>> unpack;

  /** Returns the id of a write, or null for a read. */
  private final Function<Q, String> requestId;

  private final List<Outcome<Q, A>> outcomes = new ArrayList<>();

  /** The requests before this index may have been applied through an earlier stream. */
  private int doubtEnd;

  Pipeline(
      Retries<Q, I> retries,
      List<Q> requests,
      BiFunction<Q, I, Item<A>> unpack,
      Function<Q, String> requestId) {
    this.retries = retries;
    this.requests = requests;
    this.unpack = unpack;
    this.requestId = requestId;
  }

  List<Outcome<Q, A>> run() {
    try {
      while (outcomes.size() < requests.size()) {
        Attempt<Q, I> attempt = retries.startStream(retries.nextNode());
        Failure failure = exchange(attempt);
        if (failure != null) {
          retries.failed(attempt, failure);
        }
      }
    } catch (InterruptedException interrupt) {
      failRemaining(retries.interrupted());
    } catch (RegistryException error) {
      failRemaining(error);
    }
    return Immutable.list(outcomes);
  }

  /** Uses one stream until every request has an outcome, or else returns the failure. */
  private Failure exchange(Attempt<Q, I> attempt) throws InterruptedException {
    int sent = outcomes.size();
    boolean isRefusedUnread = false;
    try {
      while (outcomes.size() < requests.size()) {
        while (sent < Math.min(requests.size(), outcomes.size() + REQUESTS_IN_FLIGHT_LIMIT)) {
          attempt.send(requests.get(sent++));
        }
        I item = attempt.receive(retries.timeouts().attempt());
        if (item == null) {
          Failure failure = attempt.failure();
          isRefusedUnread = failure != null && !failure.mayBeApplied() && !attempt.wasAccepted();
          return failure != null ? failure : Failure.broken("the node ended the stream early");
        }
        Failure failure = accept(item);
        if (failure != null) {
          return failure;
        }
        retries.restart();
      }
      return null;
    } finally {
      attempt.close();
      if (attempt.wasSent() && !isRefusedUnread) {
        doubtEnd = Math.max(doubtEnd, sent);
      }
    }
  }

  /** Records the next request's outcome, or returns a failure that a retry may overcome. */
  private Failure accept(I received) {
    Q request = requests.get(outcomes.size());
    Item<A> item = unpack.apply(request, received);
    if (item.response() != null) {
      outcomes.add(new Outcome<>(request, item.response(), null));
      return null;
    }
    if (item.refusal() == null) {
      throw new InvalidResponseException(
          retries.name() + ": a response does not match its request");
    }
    Failure failure = Failure.of(item.refusal());
    if (!failure.isFinal()) {
      return failure;
    }
    String id = requestId.apply(requests.get(outcomes.size()));
    fail(failure.toException(retries.name(), id), failure.decidesEarlierAttempts());
    return null;
  }

  private void failRemaining(RegistryException error) {
    while (outcomes.size() < requests.size()) {
      fail(error, false);
    }
  }

  private void fail(RegistryException error, boolean isDecided) {
    Q request = requests.get(outcomes.size());
    String id = requestId.apply(request);
    RegistryException reported =
        id != null && outcomes.size() < doubtEnd && !isDecided
            ? new OutcomeUnknownException(retries.name(), id, error.getMessage(), error.reason())
            : error;
    outcomes.add(new Outcome<>(request, null, reported));
  }
}
