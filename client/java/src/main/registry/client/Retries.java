package registry.client;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import registry.client.Nodes.Route;

/** The state of one call across its attempts: the deadline, the backoff and the doubt. */
final class Retries<Q, A> {
  private static final long FIRST_BACKOFF_DELAY = Duration.ofMillis(20).toNanos();
  private static final long LONGEST_BACKOFF_DELAY = Duration.ofMillis(200).toNanos();

  /** A shorter attempt would probably time out, and turn a refused write into an unknown one. */
  private static final long SHORTEST_ATTEMPT_TIMEOUT = Duration.ofMillis(100).toNanos();

  /** How long other nodes are not believed if they name a leader that has just failed. */
  private static final long LEADER_HINT_DISTRUST_INTERVAL = Duration.ofSeconds(1).toNanos();

  private static final class FailedAttempt {
    private final Failure failure;
    private final long atNanos;

    FailedAttempt(Failure failure, long atNanos) {
      this.failure = failure;
      this.atNanos = atNanos;
    }

    Failure failure() {
      return failure;
    }

    long atNanos() {
      return atNanos;
    }
  }

  private final Nodes nodes;
  private final Timeouts timeouts;
  private final Supplier<Identity> identity;
  private final MethodDescriptor<Q, A> method;
  private final Route route;
  private final Object lock = new Object();
  private final Map<String, FailedAttempt> failures = new HashMap<>();
  private Metadata extraHeaders = new Metadata();

  /** The id of a write, which is empty if the write needs no id. It is null for a read. */
  private String requestId;

  private boolean isInDoubt;
  private String lastReason = "";
  private long deadline;
  private long backoff;
  private long delay;
  private boolean followedHint;

  Retries(
      Nodes nodes,
      Timeouts timeouts,
      Supplier<Identity> identity,
      MethodDescriptor<Q, A> method,
      Route route) {
    this.nodes = nodes;
    this.timeouts = timeouts;
    this.identity = identity;
    this.method = method;
    this.route = route;
    restart();
  }

  /** Marks the call as a write. If {@code wasUsed}, an earlier call may have applied it. */
  Retries<Q, A> asWrite(String id, boolean wasUsed) {
    requestId = id;
    isInDoubt = wasUsed;
    return this;
  }

  /** Adds headers to every attempt. A cluster id among them replaces the client's. */
  Retries<Q, A> withHeaders(Metadata headers) {
    extraHeaders = headers;
    return this;
  }

  String name() {
    return method.getBareMethodName();
  }

  Route route() {
    return route;
  }

  Timeouts timeouts() {
    return timeouts;
  }

  /** Starts the call's deadline again, because a stream has made progress. */
  void restart() {
    deadline = System.nanoTime() + timeouts.call().toNanos();
    backoff = FIRST_BACKOFF_DELAY;
    delay = 0;
    followedHint = false;
    failures.clear();
  }

  /** Waits for the backoff delay, and returns the node to try. Throws at the deadline. */
  String nextNode() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    TimeUnit.NANOSECONDS.sleep(Math.min(delay, nanosLeft()));
    if (!failures.isEmpty() && !hasTimeLeft()) {
      throw giveUp(describeFailures());
    }
    return nodes.pick(route);
  }

  boolean hasTimeLeft() {
    return nanosLeft() > SHORTEST_ATTEMPT_TIMEOUT;
  }

  private long nanosLeft() {
    return deadline - System.nanoTime();
  }

  /** Starts an attempt with a deadline, which the node is told so that it can stop working. */
  Attempt<Q, A> startTimed(String node) {
    long nanos = Math.min(nanosLeft(), timeouts.attempt().toNanos());
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(nanos, TimeUnit.NANOSECONDS);
    return start(node, options, Duration.ofNanos(nanos));
  }

  /** Starts an attempt that lasts for as long as responses keep arriving. */
  Attempt<Q, A> startStream(String node) {
    return start(node, CallOptions.DEFAULT, timeouts.streamStall());
  }

  private Attempt<Q, A> start(String node, CallOptions options, Duration timeout) {
    ManagedChannel channel = nodes.channel(node);
    if (channel == null) {
      throw giveUp("the client is closed");
    }
    Metadata headers = nodes.headers();
    if (extraHeaders.containsKey(Nodes.CLUSTER_ID)) {
      headers.discardAll(Nodes.CLUSTER_ID);
    }
    headers.merge(extraHeaders);
    Attempt<Q, A> attempt = new Attempt<>(nodes, node, channel, lock);
    attempt.start(method, options, headers, timeouts.connect(), timeout);
    return attempt;
  }

  /** Records that an attempt may have been applied. */
  void doubt() {
    isInDoubt = true;
  }

  /** Records a failed attempt and chooses the next node. Throws if no retry can help. */
  void failed(Attempt<Q, A> attempt, Failure failure) {
    String node = attempt.node();
    Log.debug(() -> name() + " failed at " + node + ": " + failure);
    isInDoubt |= failure.mayBeApplied();
    lastReason = failure.reason().isEmpty() ? lastReason : failure.reason();
    failures.put(node, new FailedAttempt(failure, System.nanoTime()));
    nodes.setSlow(node, failure.isTimeout());
    if (failure.isTimeout() && failure.wasSent()) {
      attempt.discardConnection();
    }
    if (failure.isFinal()) {
      throw isUnknown() && !failure.decidesEarlierAttempts()
          ? giveUp(describeFailures())
          : failure.toException(name(), requestId);
    }
    nodes.readmitIfNeeded(it -> failures.containsKey(it) && !failures.get(it).failure().wasSent());
    String leader = isDistrusted(failure.leaderAddress()) ? "" : failure.leaderAddress();
    boolean isHinted = !failure.isOverloaded() && nodes.leave(route, node, leader);
    // The second hint in a row waits, in case two nodes name each other.
    followedHint = isHinted && !followedHint;
    delay = followedHint ? 0 : backoff;
    backoff = followedHint ? backoff : Math.min(2 * backoff, LONGEST_BACKOFF_DELAY);
    stopIfHopeless();
  }

  private boolean isDistrusted(String leader) {
    FailedAttempt last = failures.get(leader);
    return last != null
        && last.failure().cannotLead()
        && System.nanoTime() - last.atNanos() < LEADER_HINT_DISTRUST_INTERVAL;
  }

  private void stopIfHopeless() {
    if (!failures.keySet().containsAll(nodes.addresses())) {
      return;
    }
    // A node that was only slow to connect may still accept the TLS certificate.
    boolean noneConnects =
        !anyFailure(it -> it.wasSent() || it.isTimeout() || !it.reason().isEmpty());
    if (noneConnects && anyFailure(Failure::isCertificateRefused)) {
      String why =
          "no node can be reached with "
              + identity.get()
              + ", because a TLS certificate was refused. Check that these files belong to this "
              + "registry: "
              + describeFailures();
      throw isUnknown() ? giveUp(why) : new SetupException(name() + ": " + why);
    }
    // A caller that accepts stale reads does not want to wait for a quorum.
    Predicate<Failure> isMissing = it -> it.reason().equals("NOT_KNOWN_HERE");
    if (anyFailure(isMissing) && !anyFailure(isMissing.or(Failure::cannotLead).negate())) {
      lastReason = "NOT_KNOWN_HERE";
      throw giveUp(describeFailures());
    }
  }

  private boolean anyFailure(Predicate<Failure> test) {
    return failures.values().stream().map(FailedAttempt::failure).anyMatch(test);
  }

  private boolean isUnknown() {
    return requestId != null && isInDoubt;
  }

  /** Returns the exception for an interrupted call, and restores the thread's interrupt flag. */
  RegistryException interrupted() {
    Thread.currentThread().interrupt();
    return giveUp("the thread was interrupted");
  }

  /** Returns the exception for a call that ends without a decision. */
  RegistryException giveUp(String why) {
    if (isUnknown()) {
      return new OutcomeUnknownException(name(), requestId, why, lastReason);
    }
    String advice =
        requestId == null || requestId.isEmpty()
            ? "try again later"
            : "this call was not applied, so retry with the same request id " + requestId;
    return new UnavailableException(
        name() + ": no node could process the call; " + advice + " (" + why + ")", lastReason);
  }

  /** Lists each node's last failure, and groups the nodes that failed in the same way. */
  private String describeFailures() {
    Map<String, String> nodesByFailure = new LinkedHashMap<>();
    for (String node : nodes.addresses()) {
      FailedAttempt last = failures.get(node);
      String why = last == null ? "not tried" : last.failure().toString();
      nodesByFailure.merge(why, node, (earlier, next) -> earlier + ", " + next);
    }
    return identity.get().validityProblem().map(problem -> problem + "; ").orElse("")
        + nodesByFailure.entrySet().stream()
            .map(group -> group.getValue() + ": " + group.getKey())
            .collect(Collectors.joining("; "));
  }
}
