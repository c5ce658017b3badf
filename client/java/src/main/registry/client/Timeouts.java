package registry.client;

import java.time.Duration;

/** A client's timeouts. {@link RegistryClient.Builder} describes each timeout. */
final class Timeouts {
  private static final Duration LONGEST_TIMEOUT = Duration.ofDays(36_500);

  private final Duration call;
  private final Duration attempt;
  private final Duration connect;
  private final Duration streamStall;

  Timeouts(Duration call, Duration attempt, Duration connect, Duration streamStall) {
    this.call = checked("call", call);
    this.attempt = checked("attempt", attempt);
    this.connect = checked("connect", connect);
    this.streamStall = checked("stream stall", streamStall);
  }

  Duration call() {
    return call;
  }

  Duration attempt() {
    return attempt;
  }

  Duration connect() {
    return connect;
  }

  Duration streamStall() {
    return streamStall;
  }

  /** Limits a timeout to 100 years, so that sums of nanoseconds cannot overflow. */
  private static Duration checked(String name, Duration timeout) {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("the " + name + " timeout must be positive: " + timeout);
    }
    return timeout.compareTo(LONGEST_TIMEOUT) > 0 ? LONGEST_TIMEOUT : timeout;
  }
}
