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
 * A client for the cluster that follows the leader and retries temporary failures.
 * docs/integration/calling.md explains the rules. An instance is one caller's connection to one
 * node at a time, and is not thread-safe.
 */
final class Cluster implements AutoCloseable {
  /** Timeout of a call, including its retries. */
  static final Duration CALL = Duration.ofSeconds(30);

  static final Duration FOR_EVER = Duration.ofDays(36_500);

  /** Timeout of one attempt at one node. */
  private static final Duration TRY = Duration.ofSeconds(5);

  /** A stream that is silent for this long is treated as broken. */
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

  /** A failed call, with the node's reason code or else the gRPC status code. */
  static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final Set<Status.Code> TEMPORARY =
        Set.of(
            Status.Code.UNAVAILABLE,
            Status.Code.DEADLINE_EXCEEDED,
            Status.Code.CANCELLED,
            Status.Code.UNKNOWN);

    final String reason;

    /** Whether a retry may succeed. Until then, the outcome of a write is unknown. */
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

  /** A write may or may not be applied. To find out, retry with the same request id. */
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

  /** Returns the response. Every attempt sends the same request id, if any. */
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
   * Applies a write at most once, even across restarts of the program.
   *
   * <p>{@code what} is the caller's key for this write. It must be unique and have no spaces.
   * {@code request} builds the request from its id. Throws {@link Refused} if this content was
   * rejected, and {@link OutcomeUnknown} if an attempt may have been applied.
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
      // The ledger stores the rejection, so a corrected request needs a new id. After
      // REQUEST_ID_REUSED, keep the id: its first request may have been applied.
      if (isDecided && !refused.reason.equals("REQUEST_ID_REUSED")) {
        ids.forget(what);
      }
      throw refused;
    } finally {
      Runtime.getRuntime().removeShutdownHook(report);
    }
  }

  /**
   * Passes each message to {@code take} until the node ends the stream. A broken or silent stream
   * is reopened, possibly at another node. {@code request} is then called again, and must return a
   * request that resumes after the last message.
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

  /** Waits for a message, and returns false at the stream's end. Cancels a silent stream. */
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

  /**
   * Connects to the leader if the error names it, and otherwise to the next node. Throws the error
   * if it is permanent or the deadline has passed.
   */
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
    // Every node's TLS certificate has this name, regardless of the node's address.
    channel =
        Grpc.newChannelBuilder(address, credentials).overrideAuthority("carbon-registry").build();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    timer.shutdownNow();
  }

  /** A deadline for retries, with exponential backoff. */
  private static final class Patience {
    private final long until;
    private long pauseMs = 20;

    Patience(Duration within) {
      until = System.nanoTime() + within.toNanos();
    }

    /** Sleeps before a retry. Returns false if the deadline leaves no time for it. */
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
