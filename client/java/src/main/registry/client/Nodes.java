package registry.client;

import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/** What all calls of one client share: the channels, the presumed leader and the two headers. */
final class Nodes {
  /** Which node a call needs. */
  enum Route {
    LEADER,
    ANY
  }

  static final Metadata.Key<String> CLUSTER_ID =
      Metadata.Key.of("cluster-id", Metadata.ASCII_STRING_MARSHALLER);
  static final Metadata.Key<String> RECOVERY_EPOCH =
      Metadata.Key.of("recovery-epoch", Metadata.ASCII_STRING_MARSHALLER);

  private static final int NODES_LIMIT = 64;

  /** A statement is one message, and can exceed gRPC's default limit of 4 MiB. */
  private static final int RESPONSE_BYTES_LIMIT = 256 << 20;

  /** grpc-java does not allow a shorter interval. */
  private static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(10);

  private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(3);

  /** How long a node is tried last after it was slow. */
  private static final Duration SLOW_NODE_PENALTY_INTERVAL = Duration.ofSeconds(10);

  private final List<String> addresses;
  private final boolean learnsNodes;
  private final Map<String, ManagedChannel> channels = new HashMap<>();

  /** Replaced channels, on which calls may still be running. */
  private final List<ManagedChannel> draining = new ArrayList<>();

  private final Map<String, Long> slowSince = new HashMap<>();
  private final Map<Route, String> current = new EnumMap<>(Route.class);
  private Function<String, ManagedChannel> dialler;
  private String clusterId;
  private long recoveryEpoch;
  private boolean isClosed;

  Nodes(
      List<String> endpoints,
      boolean learnsNodes,
      String clusterId,
      Function<String, ManagedChannel> dialler) {
    if (endpoints.isEmpty()) {
      throw new SetupException("no node address (endpoint) was given");
    }
    for (String endpoint : endpoints) {
      if (!isAddress(endpoint)) {
        throw new SetupException("endpoint \"" + endpoint + "\" must have the form host:port");
      }
    }
    this.addresses = new ArrayList<>(new LinkedHashSet<>(endpoints));
    this.learnsNodes = learnsNodes;
    this.clusterId = clusterId;
    this.dialler = dialler;
    String first = addresses.get(0);
    current.put(Route.LEADER, first);
    current.put(Route.ANY, first);
    // This reports unusable keys now, and loads gRPC's classes before any deadline starts.
    channels.put(first, dialler.apply(first));
  }

  /** Returns a function that creates a channel with mutual TLS to an address. */
  static Function<String, ManagedChannel> dialler(Identity identity, String serverName) {
    return address -> {
      URI uri = URI.create("//" + address);
      try {
        return Grpc.newChannelBuilderForAddress(
                uri.getHost(), uri.getPort(), identity.credentials())
            .overrideAuthority(serverName)
            .disableRetry()
            .keepAliveTime(KEEPALIVE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(KEEPALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveWithoutCalls(true)
            .maxInboundMessageSize(RESPONSE_BYTES_LIMIT)
            .build();
      } catch (RuntimeException error) {
        throw new SetupException(
            "cannot prepare a TLS connection with " + identity + ": " + error.getMessage(), error);
      }
    };
  }

  private static boolean isAddress(String address) {
    try {
      URI uri = new URI("//" + address);
      return uri.getPort() > 0
          && uri.getPort() <= 0xffff
          && address.equals(uri.getHost() + ":" + uri.getPort());
    } catch (URISyntaxException invalid) {
      return false;
    }
  }

  synchronized List<String> addresses() {
    return Immutable.list(addresses);
  }

  /** Returns the node for the next attempt. */
  synchronized String pick(Route route) {
    // A slow leader stays the choice for writes, because no other node accepts them.
    if (route == Route.ANY && isSlow(current.get(route))) {
      current.put(route, after(current.get(route)));
    }
    return current.get(route);
  }

  /** Returns the next node that is not slow, or simply the next node if all others are slow. */
  synchronized String after(String node) {
    int index = addresses.indexOf(node);
    for (int step = 1; step < addresses.size(); step++) {
      String other = addresses.get((index + step) % addresses.size());
      if (!isSlow(other)) {
        return other;
      }
    }
    return addresses.get((index + 1) % addresses.size());
  }

  /**
   * Leaves a failed node for the named leader, or else for the next node. Returns whether the named
   * leader was chosen.
   */
  synchronized boolean leave(Route route, String failed, String leader) {
    boolean canLearn = learnsNodes && addresses.size() < NODES_LIMIT;
    if (canLearn && !addresses.contains(leader) && isAddress(leader)) {
      addresses.add(leader);
    }
    boolean isNamed = addresses.contains(leader) && !leader.equals(failed);
    // Another call may have moved on already. Moving again would skip a node.
    current.replace(route, failed, isNamed ? leader : after(failed));
    return isNamed;
  }

  synchronized void setSlow(String node, boolean isSlow) {
    if (isSlow) {
      slowSince.put(node, System.nanoTime());
    } else {
      slowSince.remove(node);
    }
  }

  /**
   * Clears the oldest mark of slowness if every node is slow or unreachable. A call would otherwise
   * try only the unreachable nodes until a mark expires.
   */
  synchronized void readmitIfNeeded(Predicate<String> isUnreachable) {
    if (addresses.stream().allMatch(isUnreachable.or(this::isSlow))) {
      long now = System.nanoTime();
      addresses.stream()
          .filter(this::isSlow)
          .max(Comparator.comparingLong(node -> now - slowSince.get(node)))
          .ifPresent(slowSince::remove);
    }
  }

  synchronized boolean isSlow(String node) {
    Long since = slowSince.get(node);
    return since != null && System.nanoTime() - since < SLOW_NODE_PENALTY_INTERVAL.toNanos();
  }

  /** Returns the channel to a node, or null if the client is closed. */
  synchronized ManagedChannel channel(String node) {
    if (isClosed) {
      return null;
    }
    ManagedChannel channel = channels.get(node);
    // A failed channel waits up to two minutes before it reconnects. A new channel does not wait.
    if (channel != null && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      discard(node, channel);
    }
    return channels.computeIfAbsent(node, dialler);
  }

  /** Makes later attempts use a new connection. Running calls finish on the old connection. */
  synchronized void discard(String node, ManagedChannel channel) {
    if (channels.remove(node, channel)) {
      draining.removeIf(ManagedChannel::isTerminated);
      draining.add(channel.shutdown());
    }
  }

  /** Opens all later connections with another dialler. Changes nothing if that dialler fails. */
  synchronized void redial(Function<String, ManagedChannel> renewed) {
    renewed.apply(addresses.get(0)).shutdownNow();
    dialler = renewed;
    Immutable.map(channels).forEach(this::discard);
  }

  /** Returns the headers that make a node of another cluster or of an older epoch refuse a call. */
  synchronized Metadata headers() {
    Metadata headers = new Metadata();
    if (!clusterId.isEmpty()) {
      headers.put(CLUSTER_ID, clusterId);
    }
    if (recoveryEpoch > 0) {
      headers.put(RECOVERY_EPOCH, Long.toString(recoveryEpoch));
    }
    return headers;
  }

  /** Adopts the first cluster id and the highest recovery epoch that responses report. */
  synchronized void learn(Metadata response) {
    String id = response.get(CLUSTER_ID);
    if (id != null && clusterId.isEmpty()) {
      clusterId = id;
    }
    String epoch = response.get(RECOVERY_EPOCH);
    if (epoch != null && epoch.matches("[0-9]{1,18}")) {
      recoveryEpoch = Math.max(recoveryEpoch, Long.parseLong(epoch));
    }
  }

  synchronized String clusterId() {
    return clusterId;
  }

  synchronized long recoveryEpoch() {
    return recoveryEpoch;
  }

  synchronized void close() {
    isClosed = true;
    channels.values().forEach(ManagedChannel::shutdownNow);
    draining.forEach(ManagedChannel::shutdownNow);
  }
}
