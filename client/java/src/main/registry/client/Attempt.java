package registry.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * One gRPC call at one node.
 *
 * <p>A gRPC status does not say whether the request left this machine. An attempt therefore holds
 * its requests back until the connection is ready. If it fails before that, nothing was applied.
 */
final class Attempt<Q, A> implements AutoCloseable {
  private final Nodes nodes;
  private final String node;
  private final ManagedChannel channel;

  /** Guards the fields below. Two attempts share a lock when a thread waits for either. */
  private final Object lock;

  private final Queue<Q> outbox = new ArrayDeque<>();
  private final Queue<A> inbox = new ArrayDeque<>();
  private ClientCall<Q, A> call;
  private long connectDeadline;
  private long deadline;
  private boolean isConnected;
  private boolean hasLastRequest;
  private boolean hasHeaders;
  private boolean hasEnded;
  private Failure failure;

  Attempt(Nodes nodes, String node, ManagedChannel channel, Object lock) {
    this.nodes = nodes;
    this.node = node;
    this.channel = channel;
    this.lock = lock;
  }

  /** Starts the call. It ends at the {@code timeout}, unless {@link #receive} extends that. */
  void start(
      MethodDescriptor<Q, A> method,
      CallOptions options,
      Metadata headers,
      Duration connectTimeout,
      Duration timeout) {
    // gRPC reports a ready connection only to streaming calls. On the wire, all calls are alike.
    MethodDescriptor<Q, A> streaming =
        method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();
    // Inside a gRPC server, the call would otherwise inherit the served call's deadline.
    Context outer = Context.ROOT.attach();
    try {
      synchronized (lock) {
        connectDeadline = System.nanoTime() + connectTimeout.toNanos();
        deadline = System.nanoTime() + timeout.toNanos();
        call = channel.newCall(streaming, options);
        call.start(new Listener(), headers);
      }
    } finally {
      Context.ROOT.detach(outer);
    }
  }

  String node() {
    return node;
  }

  void send(Q request) {
    synchronized (lock) {
      outbox.add(request);
      flush();
    }
  }

  /** Sends the only request, and asks for this many responses in advance. */
  void sendOnly(Q request, int responses) {
    synchronized (lock) {
      call.request(responses);
      hasLastRequest = true;
      send(request);
    }
  }

  private void flush() {
    if (!isConnected || hasEnded) {
      return;
    }
    while (!outbox.isEmpty()) {
      call.sendMessage(outbox.remove());
    }
    if (hasLastRequest) {
      call.halfClose();
    }
  }

  /** Returns the next response, or null if the attempt has ended or is silent for too long. */
  A receive(Duration timeout) throws InterruptedException {
    synchronized (lock) {
      deadline = System.nanoTime() + timeout.toNanos();
      if (inbox.isEmpty() && !hasEnded) {
        call.request(1);
      }
      while (inbox.isEmpty() && !hasEnded()) {
        TimeUnit.NANOSECONDS.timedWait(lock, nanosLeft());
      }
      return inbox.poll();
    }
  }

  /**
   * Returns an attempt that has ended, or null if none ends within {@code nanos}. The attempts must
   * share their lock.
   */
  static <Q, A> Attempt<Q, A> awaitEnd(List<Attempt<Q, A>> attempts, long nanos)
      throws InterruptedException {
    Object lock = attempts.get(0).lock;
    long start = System.nanoTime();
    synchronized (lock) {
      while (true) {
        long limit = nanos - (System.nanoTime() - start);
        long wait = limit;
        for (Attempt<Q, A> attempt : attempts) {
          if (attempt.hasEnded()) {
            return attempt;
          }
          wait = Math.min(wait, attempt.nanosLeft());
        }
        if (limit <= 0) {
          return null;
        }
        TimeUnit.NANOSECONDS.timedWait(lock, wait);
      }
    }
  }

  private long nanosLeft() {
    long now = System.nanoTime();
    return isConnected ? deadline - now : Math.min(deadline - now, connectDeadline - now);
  }

  private boolean hasEnded() {
    if (!hasEnded && nanosLeft() <= 0) {
      abandon(Failure.timedOut(isConnected));
    }
    return hasEnded;
  }

  /** Returns the responses that {@link #receive} has not returned. */
  List<A> responses() {
    synchronized (lock) {
      return Immutable.list(inbox);
    }
  }

  /** Returns why the attempt ended, or null if the node ended it with the status OK. */
  Failure failure() {
    synchronized (lock) {
      return failure;
    }
  }

  /** Returns whether the requests were handed to a connection. */
  boolean wasSent() {
    synchronized (lock) {
      return isConnected;
    }
  }

  /** Returns whether the node began to serve the call. */
  boolean wasAccepted() {
    synchronized (lock) {
      return hasHeaders;
    }
  }

  /** Stops later attempts from using this connection, which may have died without notice. */
  void discardConnection() {
    nodes.discard(node, channel);
  }

  private void abandon(Failure why) {
    hasEnded = true;
    failure = why;
    call.cancel("the client abandoned this attempt", null);
    lock.notifyAll();
  }

  /** Ends the attempt. Afterwards, {@link #wasSent} no longer changes. */
  @Override
  public void close() {
    synchronized (lock) {
      if (!hasEnded) {
        abandon(Failure.of(Status.CANCELLED, new Metadata(), isConnected));
      }
    }
  }

  private final class Listener extends ClientCall.Listener<A> {
    @Override
    public void onReady() {
      synchronized (lock) {
        if (!isConnected && !hasEnded) {
          isConnected = true;
          flush();
        }
      }
    }

    @Override
    public void onHeaders(Metadata headers) {
      nodes.learn(headers);
      synchronized (lock) {
        hasHeaders = true;
      }
    }

    @Override
    public void onMessage(A response) {
      synchronized (lock) {
        if (!hasEnded) {
          inbox.add(response);
          lock.notifyAll();
        }
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      nodes.learn(trailers);
      synchronized (lock) {
        if (!hasEnded) {
          hasEnded = true;
          failure = status.isOk() ? null : Failure.of(status, trailers, isConnected);
          lock.notifyAll();
        }
      }
    }
  }
}
