package registry.client;

import java.time.Duration;

/** A client's timeouts. {@link RegistryClient.Builder} describes each timeout. */
record Timeouts(Duration call, Duration attempt, Duration connect, Duration streamStall) {
  private static final Duration LONGEST_TIMEOUT = Duration.ofDays(36_500);

  Timeouts {
    call = checked("call", call);
    attempt = checked("attempt", attempt);
    connect = checked("connect", connect);
    streamStall = checked("stream stall", streamStall);
  }

  /** Limits a timeout to 100 years, so that sums of nanoseconds cannot overflow. */
  private static Duration checked(String name, Duration timeout) {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("the " + name + " timeout must be positive: " + timeout);
    }
    return timeout.compareTo(LONGEST_TIMEOUT) > 0 ? LONGEST_TIMEOUT : timeout;
  }
}
