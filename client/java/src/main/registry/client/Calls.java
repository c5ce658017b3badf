package registry.client;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import registry.client.Nodes.Route;
import registry.v1.Common.Consistency;
import registry.v1.Proof.ListPoliciesRequest;
import registry.v1.ProofServiceGrpc;

/** Performs calls that have one request: reads and writes. The service clients delegate to it. */
final class Calls {
  /** How long a read waits for one node before it is also sent to a second node. */
  private static final Duration HEDGE_DELAY = Duration.ofMillis(300);

  /** When all nodes are slow, doubling every read would slow them further. */
  private static final int CONCURRENT_HEDGES_LIMIT = 16;

  private static final Set<String> LEADER_READS = Immutable.set("GetProof", "GetCheckpoint");
  private static final Metadata.Key<byte[]> SIGNATURE =
      Metadata.Key.of("signature-bin", Metadata.BINARY_BYTE_MARSHALLER);

  final Nodes nodes;
  final Timeouts timeouts;
  final AtomicReference<Identity> identity;
  private final Semaphore hedges;

  /** The request id and the thread of each write in flight. Two calls can have the same id. */
  private final Set<Map.Entry<String, Thread>> writes;

  Calls(Nodes nodes, Timeouts timeouts, Identity identity) {
    this.nodes = nodes;
    this.timeouts = timeouts;
    this.identity = new AtomicReference<>(identity);
    this.hedges = new Semaphore(CONCURRENT_HEDGES_LIMIT);
    this.writes = ConcurrentHashMap.newKeySet();
  }

  /** Shares everything with {@code other} except the call timeout. */
  Calls(Calls other, Duration callTimeout) {
    Timeouts old = other.timeouts;
    this.nodes = other.nodes;
    this.timeouts = new Timeouts(callTimeout, old.attempt(), old.connect(), old.streamStall());
    this.identity = other.identity;
    this.hedges = other.hedges;
    this.writes = other.writes;
  }

  <Q, A> Retries<Q, A> retries(MethodDescriptor<Q, A> method, Route route) {
    return new Retries<>(nodes, timeouts, identity::get, method, route);
  }

  <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
    Route route = LEADER_READS.contains(method.getBareMethodName()) ? Route.LEADER : Route.ANY;
    return single(retries(method, route), request);
  }

  /** Sends a write under the request's own id. Only a write with a natural key may have no id. */
  <Q extends Message, A> A write(MethodDescriptor<Q, A> method, Q request, boolean hasNaturalKey) {
    if (!hasNaturalKey && requestId(request).isEmpty()) {
      throw new IllegalArgumentException(
          method.getBareMethodName()
              + " was not sent, because it has no request_id, and repeating it would book it "
              + "again. Pass a RequestIds object and your own key for this operation, or set an "
              + "id that you have stored");
    }
    return signAndWrite(method, identified(request), false);
  }

  /** Sends a write under the id that {@code ids} stores for {@code key}. */
  <Q extends Message, A> A write(
      MethodDescriptor<Q, A> method, Q request, RequestIds ids, String key) {
    if (!requestId(request).isEmpty()) {
      throw new IllegalArgumentException(
          "the request has a request id, so it cannot also use the stored id of " + key);
    }
    RequestIds.Id id = ids.acquire(key);
    return signAndWrite(method, withRequestId(request, id.value()), !id.isNew());
  }

  private <Q extends Message, A> A signAndWrite(
      MethodDescriptor<Q, A> method, Q request, boolean wasUsed) {
    Metadata headers = new Metadata();
    Integer operation = RequestSigner.OPERATIONS.get(method.getFullMethodName());
    RequestSigner signer = identity.get().signer();
    String id = requestId(request);
    if (operation != null && signer != null) {
      byte[] bytes = request.toByteArray();
      headers.put(SIGNATURE, sign(signer, method, operation, bytes, id, wasUsed));
    }
    return send(method, request, id, wasUsed, headers);
  }

  /** Returns the public key and the signature. Asks a node for the cluster id if it is unknown. */
  byte[] sign(
      RequestSigner signer,
      MethodDescriptor<?, ?> method,
      int operation,
      byte[] request,
      String id,
      boolean wasUsed) {
    try {
      if (nodes.clusterId().isEmpty()) {
        read(
            ProofServiceGrpc.getListPoliciesMethod(),
            ListPoliciesRequest.newBuilder()
                .setConsistency(Consistency.CONSISTENCY_STALE_OK)
                .build());
      }
      if (nodes.clusterId().isEmpty()) {
        throw new InvalidResponseException("cannot sign: the node did not report its cluster id");
      }
      return signer.sign(nodes.clusterId(), operation, request);
    } catch (RegistryException unsigned) {
      if (wasUsed) {
        throw new OutcomeUnknownException(
            method.getBareMethodName(), id, unsigned.getMessage(), unsigned.reason());
      }
      throw unsigned;
    }
  }

  /** Sends a finished write to the leader, and lists it as in flight meanwhile. */
  <Q, A> A send(
      MethodDescriptor<Q, A> method, Q request, String id, boolean wasUsed, Metadata headers) {
    track(id);
    try {
      return single(
          retries(method, Route.LEADER).asWrite(id, wasUsed).withHeaders(headers), request);
    } finally {
      untrack(id);
    }
  }

  void track(String requestId) {
    writes.add(new SimpleImmutableEntry<>(requestId, Thread.currentThread()));
  }

  void untrack(String requestId) {
    writes.remove(new SimpleImmutableEntry<>(requestId, Thread.currentThread()));
  }

  List<String> writesInFlight() {
    return writes.stream().map(Map.Entry::getKey).distinct().collect(Collectors.toList());
  }

  private <Q, A> A single(Retries<Q, A> retries, Q request) {
    return collect(retries, request, responses -> responses.size() == 1).get(0);
  }

  /** Retries a call until one attempt returns all its responses. */
  <Q, A> List<A> collect(Retries<Q, A> retries, Q request, Predicate<List<A>> isComplete) {
    List<Attempt<Q, A>> running = new ArrayList<>();
    boolean isHedged = false;
    try {
      while (true) {
        if (running.isEmpty()) {
          running.add(start(retries, retries.nextNode(), request));
          String second = retries.route() == Route.ANY ? hedgeNode(retries, running) : null;
          if (second != null && (isHedged || hedges.tryAcquire())) {
            isHedged = true;
            running.add(start(retries, second, request));
          }
        }
        Attempt<Q, A> ended = Attempt.awaitEnd(running, Long.MAX_VALUE);
        boolean hasOvertaken = running.indexOf(ended) > 0;
        running.remove(ended);
        Failure failure = ended.failure();
        if (failure == null && isComplete.test(ended.responses())) {
          nodes.setSlow(ended.node(), false);
          if (hasOvertaken) {
            nodes.setSlow(running.get(0).node(), true);
          }
          return ended.responses();
        }
        retries.failed(ended, failure != null ? failure : Failure.broken("incomplete response"));
      }
    } catch (InterruptedException interrupt) {
      running.forEach(Attempt::close);
      if (running.stream().anyMatch(Attempt::wasSent)) {
        retries.doubt();
      }
      throw retries.interrupted();
    } finally {
      running.forEach(Attempt::close);
      if (isHedged) {
        hedges.release();
      }
    }
  }

  private static <Q, A> Attempt<Q, A> start(Retries<Q, A> retries, String node, Q request) {
    Attempt<Q, A> attempt = retries.startTimed(node);
    attempt.sendOnly(request, Integer.MAX_VALUE);
    return attempt;
  }

  /** Waits briefly for a read. Returns a second node to ask if the read is slow, or else null. */
  private <Q, A> String hedgeNode(Retries<Q, A> retries, List<Attempt<Q, A>> running)
      throws InterruptedException {
    if (Attempt.awaitEnd(running, HEDGE_DELAY.toNanos()) != null || !retries.hasTimeLeft()) {
      return null;
    }
    String first = running.get(0).node();
    String second = nodes.after(first);
    return second.equals(first) ? null : second;
  }

  static <Q extends Message> Q identified(Q request) {
    return requestId(request).isEmpty()
        ? withRequestId(request, UUID.randomUUID().toString())
        : request;
  }

  private static String requestId(Message request) {
    return (String) request.getField(requestIdField(request));
  }

  @SuppressWarnings("unchecked") // A message's builder builds the same class.
  private static <Q extends Message> Q withRequestId(Q request, String id) {
    return (Q) request.toBuilder().setField(requestIdField(request), id).build();
  }

  private static FieldDescriptor requestIdField(Message request) {
    return request.getDescriptorForType().findFieldByName("request_id");
  }
}
