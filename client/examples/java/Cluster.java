import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Calls to a cluster of nodes: follows the leader, and asks until there is an answer.
 * docs/integration/calling.md has the rules behind it. One caller's connection, to one node at a time, not
 * to be shared by threads.
 */
final class Cluster implements AutoCloseable {
  /** All nodes together have so long for an answer. */
  static final Duration CALL = Duration.ofSeconds(30);

  static final Duration FOR_EVER = Duration.ofDays(36_500);

  /** One node has so long. */
  private static final Duration TRY = Duration.ofSeconds(5);

  /** A stream that says nothing for so long is dead. */
  private static final Duration SILENCE = Duration.ofSeconds(15);

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          work -> {
            Thread thread = new Thread(work, "silence");
            thread.setDaemon(true);
            return thread;
          });
  private final List<String> nodes;
  private final ChannelCredentials credentials;
  private String node;
  private ManagedChannel channel;

  Cluster(List<String> nodes, Path pki, String user) throws IOException {
    this.nodes = new ArrayList<>(nodes);
    this.credentials =
        TlsChannelCredentials.newBuilder()
            .trustManager(pki.resolve("client-ca.pem").toFile())
            .keyManager(
                pki.resolve("users/" + user + ".pem").toFile(),
                pki.resolve("users/" + user + ".key").toFile())
            .build();
    connect(nodes.get(0));
  }

  /** Why there is no answer: a node's reason, or what broke on the way. */
  static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final Set<Status.Code> TEMPORARY =
        Set.of(
            Status.Code.UNAVAILABLE,
            Status.Code.DEADLINE_EXCEEDED,
            Status.Code.CANCELLED,
            Status.Code.UNKNOWN);

    final String reason;

    /** Another try may help. Until one is answered, a write may be carried out or not. */
    final boolean isTemporary;

    private final boolean isMalformed;
    private final transient Map<String, String> metadata;

    Refused(StatusRuntimeException error) {
      this(error.getStatus(), info(error));
    }

    private Refused(Status status, ErrorInfo info) {
      super(reason(status, info) + ": " + status.getDescription());
      reason = reason(status, info);
      metadata = info.getMetadataMap();
      isMalformed = status.getCode() == Status.Code.INVALID_ARGUMENT;
      isTemporary = reason.equals("OVERLOADED") || TEMPORARY.contains(status.getCode());
    }

    private static String reason(Status status, ErrorInfo info) {
      return info.getReason().isEmpty() ? status.getCode().name() : info.getReason();
    }

    private static ErrorInfo info(StatusRuntimeException error) {
      var status = StatusProto.fromThrowable(error);
      try {
        for (var detail : status == null ? List.<Any>of() : status.getDetailsList()) {
          if (detail.is(ErrorInfo.class)) {
            return detail.unpack(ErrorInfo.class);
          }
        }
      } catch (InvalidProtocolBufferException broken) {
        throw new IllegalStateException("a node's error details cannot be read", broken);
      }
      return ErrorInfo.getDefaultInstance();
    }
  }

  /** A write may or may not be applied. Only a retry with the same request id can tell. */
  static final class OutcomeUnknown extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final String requestId;

    OutcomeUnknown(String requestId, String cause) {
      super(
          "the outcome of request id %s is unknown, and the write may still be applied (%s)"
              .formatted(requestId, cause));
      this.requestId = requestId;
    }
  }

  /** The answer. A write is the same write at every try: its request id says so. */
  <Q, A> A call(MethodDescriptor<Q, A> method, Q request, Duration within) {
    Patience patience = new Patience(within);
    while (true) {
      var options =
          CallOptions.DEFAULT.withDeadlineAfter(TRY.toMillis(), TimeUnit.MILLISECONDS);
      try {
        return ClientCalls.blockingUnaryCall(channel, method, options, request);
      } catch (StatusRuntimeException error) {
        turn(new Refused(error), patience);
      }
    }
  }

  /**
   * Carries out a write once, however often it is asked for. {@code what} is a word of the
   * caller's for it, never used for another one; {@code request} gets its id. Throws
   * {@link Refused} if no attempt was applied, and otherwise {@link OutcomeUnknown}.
   */
  <Q, A> A write(
      RequestIds ids, String what, MethodDescriptor<Q, A> method, Function<String, Q> request)
      throws IOException {
    String id = ids.of(what);
    // Ctrl-C, SIGTERM and SIGHUP run the shutdown hooks.
    Thread report =
        new Thread(() -> System.err.println(new OutcomeUnknown(id, "interrupted").getMessage()));
    Runtime.getRuntime().addShutdownHook(report);
    try {
      return call(method, request.apply(id), CALL);
    } catch (Refused refused) {
      boolean isDecided = refused.metadata.containsKey("log_index");
      if (!isDecided && !refused.isMalformed) {
        // "outcome: not_applied" describes the last attempt only. An earlier attempt, also one
        // before a restart of this program, may be waiting in a node's log.
        throw new OutcomeUnknown(id, refused.getMessage());
      }
      // The log said no, and would say it again under this id. One that belongs to another
      // request may stand for something that was carried out: it stays.
      if (isDecided && !refused.reason.equals("REQUEST_ID_REUSED")) {
        ids.forget(what);
      }
      throw refused;
    } finally {
      Runtime.getRuntime().removeShutdownHook(report);
    }
  }

  /**
   * Hands over messages until the node ends the stream. One that breaks or falls silent is
   * opened anew, maybe elsewhere: {@code request} is called again and has to ask for what
   * follows the last message.
   */
  <Q, A> void stream(
      MethodDescriptor<Q, A> method, Supplier<Q> request, Duration within, Consumer<A> take) {
    Patience patience = new Patience(within);
    while (true) {
      ClientCall<Q, A> call = channel.newCall(method, CallOptions.DEFAULT);
      try {
        Iterator<A> messages = ClientCalls.blockingServerStreamingCall(call, request.get());
        while (comes(messages, call)) {
          take.accept(messages.next());
          patience = new Patience(within);
        }
        return;
      } catch (StatusRuntimeException error) {
        turn(new Refused(error), patience);
      }
    }
  }

  /** Whether there is another message; the call is cancelled when it takes too long. */
  private boolean comes(Iterator<?> messages, ClientCall<?, ?> call) {
    var silence =
        timer.schedule(
            () -> call.cancel("silent for too long", null),
            SILENCE.toMillis(),
            TimeUnit.MILLISECONDS);
    try {
      return messages.hasNext();
    } finally {
      silence.cancel(false);
    }
  }

  /** Goes to the leader if the node named it, else to the next node. */
  private void turn(Refused refused, Patience patience) {
    if (!refused.isTemporary || !patience.await()) {
      throw refused;
    }
    String next = nodes.get((nodes.indexOf(node) + 1) % nodes.size());
    String leader = refused.metadata.getOrDefault("leader_address", "");
    if (refused.reason.equals("NOT_LEADER") && !leader.isEmpty()) {
      next = leader;
    }
    if (!nodes.contains(next)) {
      nodes.add(next);
    }
    System.err.printf("%s: %s; asking %s%n", node, refused.getMessage(), next);
    channel.shutdownNow();
    connect(next);
  }

  private void connect(String address) {
    node = address;
    // Every node's certificate has this name, whatever its address.
    channel =
        Grpc.newChannelBuilder(address, credentials).overrideAuthority("carbon-registry").build();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    timer.shutdownNow();
  }

  /** How long to go on, with pauses that grow. */
  private static final class Patience {
    private final long until;
    private long pauseMs = 20;

    Patience(Duration within) {
      until = System.nanoTime() + within.toNanos();
    }

    /** Whether there is time for another try, once it is time for it. */
    boolean await() {
      if (System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMs) - until > 0) {
        return false;
      }
      try {
        Thread.sleep(pauseMs);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        return false;
      }
      pauseMs = Math.min(2 * pauseMs, 1_000);
      return true;
    }
  }
}
