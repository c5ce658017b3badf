package registry.client;

import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import registry.client.Nodes.Route;
import registry.v1.Cash.GetPaymentInstructionsReply;
import registry.v1.Cash.GetPaymentInstructionsRequest;
import registry.v1.EventOuterClass.EventFilter;
import registry.v1.EventOuterClass.WatchEventsRequest;
import registry.v1.EventServiceGrpc;
import registry.v1.PledgeOuterClass.VerifyPledgeReply;
import registry.v1.PledgeOuterClass.VerifyPledgeRequest;
import registry.v1.PledgeOuterClass.VerifyPledgesReply;
import registry.v1.PledgeOuterClass.WatchPledgesRequest;
import registry.v1.PledgeServiceGrpc;

/**
 * One caller's connections to a registry. A client is thread-safe, so a program needs only one.
 *
 * <p>Methods such as {@link #cash()} and {@link #pledge()} lead to the calls of each gRPC service.
 * A call blocks until it has a result. It finds the leader, and retries temporary failures until
 * the call timeout. It fails with a {@link RegistryException}.
 *
 * <pre>{@code
 * Identity identity = Identity.fromPki(Path.of("pki"), "bank-102");
 * RequestIds ids = new RequestIds(Path.of("request-ids"));
 * try (RegistryClient client = RegistryClient.connect(List.of("127.0.0.1:7111"), identity)) {
 *   client.cash().deposit(request, ids, "deposit/17");
 * }
 * }</pre>
 */
public final class RegistryClient extends Services implements AutoCloseable {
  private final String serverName;

  private RegistryClient(Calls calls, String serverName) {
    super(calls);
    this.serverName = serverName;
  }

  /**
   * Creates a client with the default settings. It connects at its first call.
   *
   * @param endpoints the addresses of all nodes as {@code host:port}, with the nearest first
   * @throws SetupException if an address or the identity cannot be used
   */
  public static RegistryClient connect(List<String> endpoints, Identity identity) {
    return builder(endpoints, identity).build();
  }

  /** Starts to configure a client. The arguments are those of {@link #connect}. */
  public static Builder builder(List<String> endpoints, Identity identity) {
    return new Builder(endpoints, identity);
  }

  /** Returns a client with another call timeout. It shares, and closes, the same connections. */
  public RegistryClient withCallTimeout(Duration timeout) {
    return new RegistryClient(new Calls(calls, timeout), serverName);
  }

  /** Returns the exchange's calls that submit, deliver and settle streams of trades. */
  public TradeStreams trades() {
    return new TradeStreams(calls);
  }

  /**
   * Settles a day with the exchange's identity. The list must have all of the day's trades,
   * including those that were settled immediately. After any exception or a crash, it is safe to
   * call this method again.
   *
   * @return the day, which is {@code FINAL}, or {@code DELIVERED} with held trades. The ledger then
   *     delivers each held trade when its top-up arrives, and finalizes the day by itself.
   * @throws RejectedException with the reason {@code MANIFEST_MISMATCH} if the registry has other
   *     trades. Nothing is delivered in that case.
   */
  public registry.v1.Settlement.Day settleDay(TradingDay day) {
    return WholeDay.settle(this, day);
  }

  /** Follows the events after a position. The filter's default instance selects all events. */
  public Feed watchEvents(EventFilter filter, FeedPosition after) {
    boolean hasAllEvents = filter.equals(EventFilter.getDefaultInstance());
    WatchEventsRequest.Builder request = WatchEventsRequest.newBuilder();
    if (!hasAllEvents) {
      request.setFilter(filter);
    }
    return new Feed(
        calls,
        EventServiceGrpc.getWatchEventsMethod(),
        at -> request.setAfterEvent(at.event()).setHistory(at.history()).build(),
        after,
        hasAllEvents);
  }

  /** Follows the events of one bank's pledges after a position. */
  public Feed watchPledges(int bank, FeedPosition after) {
    WatchPledgesRequest.Builder request = WatchPledgesRequest.newBuilder().setPledgeeBank(bank);
    return new Feed(
        calls,
        PledgeServiceGrpc.getWatchPledgesMethod(),
        at -> request.setAfterEvent(at.event()).setHistory(at.history()).build(),
        after,
        false);
  }

  /** Follows the pre-trade data after a cursor. An empty cursor starts with a snapshot. */
  public PreTradeFeed watchPreTrade(String cursor) {
    return new PreTradeFeed(calls, cursor);
  }

  /**
   * Follows any endless stream whose call is named {@code Watch...}. Each time the stream is
   * opened, {@code request} must return a request that resumes after the last response that you
   * received.
   */
  public <Q, A> ResumableStream<A> watch(MethodDescriptor<Q, A> method, Supplier<Q> request) {
    if (method.getType() != MethodDescriptor.MethodType.SERVER_STREAMING
        || !method.getBareMethodName().startsWith("Watch")) {
      throw new IllegalArgumentException(method.getFullMethodName() + " is not a feed");
    }
    return new ResumableStream<>(calls.retries(method, Route.ANY), request, () -> false);
  }

  /** Verifies many pledges over one stream, and returns their outcomes in the same order. */
  public List<Outcome<VerifyPledgeRequest, VerifyPledgeReply>> verifyPledges(
      List<VerifyPledgeRequest> requests) {
    return new Pipeline<>(
            calls.retries(PledgeServiceGrpc.getVerifyPledgesMethod(), Route.ANY),
            Immutable.list(requests),
            RegistryClient::unpack,
            request -> null)
        .run();
  }

  private static Pipeline.Item<VerifyPledgeReply> unpack(
      VerifyPledgeRequest request, VerifyPledgesReply item) {
    boolean matches = item.getPledgeId() == request.getPledgeId();
    return new Pipeline.Item<>(
        matches && item.hasVerified() ? item.getVerified() : null,
        matches && item.hasRefused() ? item.getRefused() : null);
  }

  /**
   * Returns a bank's payment instructions for a day, with all lines in one message.
   *
   * @throws InvalidResponseException if the lines do not match the totals or the hash
   */
  public GetPaymentInstructionsReply getPaymentInstructions(GetPaymentInstructionsRequest request) {
    return PaymentInstructions.read(calls, request);
  }

  /**
   * Switches to a renewed identity. Running calls finish on their old connections. The old
   * identity's revocation lists stay in force until later editions replace them.
   *
   * @throws SetupException if the identity cannot be used. The old identity then stays in use.
   */
  public void renew(Identity identity) {
    synchronized (calls.identity) {
      Identity renewed = identity.succeeding(calls.identity.get());
      calls.nodes.redial(Nodes.dialler(renewed, serverName));
      calls.identity.set(renewed);
    }
  }

  /** Returns the registry's cluster id, or an empty string if no node has responded yet. */
  public String clusterId() {
    return calls.nodes.clusterId();
  }

  /** Returns the highest recovery epoch that a node has reported. It is 0 before any failover. */
  public long recoveryEpoch() {
    return calls.nodes.recoveryEpoch();
  }

  /**
   * Returns the request ids of the writes that have no result yet. A shutdown hook can report them,
   * because their outcome is unknown if the program ends now.
   */
  public List<String> writesInFlight() {
    return calls.writesInFlight();
  }

  /** Closes the connections. A write that is in flight fails with an unknown outcome. */
  @Override
  public void close() {
    calls.nodes.close();
  }

  /** The settings of a client. */
  public static final class Builder {
    private final List<String> endpoints;
    private final Identity identity;
    private String clusterId = "";
    private String serverName = "carbon-registry";
    private boolean learnsNodes = true;
    private Duration callTimeout = Duration.ofSeconds(30);
    private Duration attemptTimeout = Duration.ofSeconds(5);
    private Duration connectTimeout = Duration.ofSeconds(2);
    private Duration streamStallTimeout = Duration.ofSeconds(10);

    private Builder(List<String> endpoints, Identity identity) {
      this.endpoints = Immutable.list(endpoints);
      this.identity = Objects.requireNonNull(identity);
    }

    /**
     * Names the intended registry, so that any other registry refuses every call. By default, the
     * client adopts the cluster id of the first response.
     */
    public Builder clusterId(String id) {
      if (!id.matches("[ -~]+")) {
        throw new IllegalArgumentException("the cluster id must be printable ASCII, and not empty");
      }
      clusterId = id;
      return this;
    }

    /** Sets the name that the nodes' TLS certificates must have. Default: carbon-registry. */
    public Builder serverName(String name) {
      serverName = Objects.requireNonNull(name);
      return this;
    }

    /** Sets whether to follow a leader whose address is not among the endpoints. Default: true. */
    public Builder learnsNodes(boolean learns) {
      learnsNodes = learns;
      return this;
    }

    /** Sets the timeout of a call with all its attempts. Default: 30 s. */
    public Builder callTimeout(Duration timeout) {
      callTimeout = timeout;
      return this;
    }

    /** Sets how long one node may take to respond before another node is tried. Default: 5 s. */
    public Builder attemptTimeout(Duration timeout) {
      attemptTimeout = timeout;
      return this;
    }

    /** Sets how long to wait for a connection before another node is tried. Default: 2 s. */
    public Builder connectTimeout(Duration timeout) {
      connectTimeout = timeout;
      return this;
    }

    /** Sets how long a stream may be silent before it is reopened. Default: 10 s. */
    public Builder streamStallTimeout(Duration timeout) {
      streamStallTimeout = timeout;
      return this;
    }

    /**
     * Creates the client. It connects at its first call.
     *
     * @throws SetupException if an address or the identity cannot be used
     */
    public RegistryClient build() {
      return build(Nodes.dialler(identity, serverName));
    }

    RegistryClient build(Function<String, ManagedChannel> dialler) {
      Timeouts timeouts =
          new Timeouts(callTimeout, attemptTimeout, connectTimeout, streamStallTimeout);
      Nodes nodes = new Nodes(endpoints, learnsNodes, clusterId, dialler);
      return new RegistryClient(new Calls(nodes, timeouts, identity), serverName);
    }
  }
}
