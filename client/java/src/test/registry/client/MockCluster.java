package registry.client;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.rules.ExternalResource;

/** Mock nodes that perform one scripted step for each request, and record the requests. */
final class MockCluster extends ExternalResource {
  static final Path PKI = Path.of(System.getProperty("pki"));

  /** Longer than any test, so that a busy machine causes no timeout. */
  static final Duration LONG_TIMEOUT = Duration.ofMinutes(5);

  record Request(
      String node, Message message, Metadata headers, ServerCall<Message, Message> call) {}

  interface Step extends Consumer<Request> {
    default Step then(Step next) {
      return request -> andThen(next).accept(request);
    }
  }

  static final Step SILENCE = request -> {};
  static final Step END = request -> request.call().close(Status.OK, new Metadata());
  static final Step BREAK = status(Status.UNAVAILABLE.withDescription("connection reset"));

  final List<Request> requests = new CopyOnWriteArrayList<>();
  private final Queue<Step> steps = new ConcurrentLinkedQueue<>();
  private final Map<String, MethodDescriptor<?, ?>> methods = new ConcurrentHashMap<>();
  private final String prefix = UUID.randomUUID().toString();
  private final List<Server> servers = new ArrayList<>();
  private final List<RegistryClient> clients = new ArrayList<>();

  /** Starts the nodes a:1, b:1 and c:1. Any other address is unreachable. */
  @Override
  protected void before() {
    for (String node : List.of("a:1", "b:1", "c:1")) {
      start(node, InProcessServerBuilder.forName(prefix + node));
    }
  }

  @Override
  protected void after() {
    clients.forEach(RegistryClient::close);
    servers.forEach(Server::shutdownNow);
  }

  Server start(String node, ServerBuilder<?> builder) {
    HandlerRegistry registry =
        new HandlerRegistry() {
          @Override
          public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
            return methods.containsKey(name) ? handler(node, methods.get(name)) : null;
          }
        };
    try {
      servers.add(builder.fallbackHandlerRegistry(registry).build().start());
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    return servers.get(servers.size() - 1);
  }

  @SuppressWarnings("unchecked") // Every request and response is a message.
  private ServerMethodDefinition<?, ?> handler(String node, MethodDescriptor<?, ?> method) {
    return ServerMethodDefinition.create(
        (MethodDescriptor<Message, Message>) method,
        (ServerCall<Message, Message> call, Metadata headers) -> {
          call.request(1_000);
          return new ServerCall.Listener<Message>() {
            @Override
            public void onMessage(Message message) {
              Request request = new Request(node, message, headers, call);
              requests.add(request);
              Step step = steps.poll();
              (step == null
                      ? refuse(Status.FAILED_PRECONDITION, "UNSCRIPTED", "log_index", "1")
                      : step)
                  .accept(request);
            }
          };
        });
  }

  /** Serves a call, and appends steps to the script that all nodes and calls share. */
  void script(MethodDescriptor<?, ?> method, Step... next) {
    methods.put(method.getFullMethodName(), method);
    steps.addAll(List.of(next));
  }

  static Identity identity(String user) {
    return Identity.fromFiles(
        PKI.resolve("ca.pem"), PKI.resolve(user + ".pem"), PKI.resolve(user + ".key"));
  }

  static RegistryClient.Builder settings(Identity identity, String... nodes) {
    return RegistryClient.builder(List.of(nodes), identity)
        .callTimeout(LONG_TIMEOUT)
        .attemptTimeout(LONG_TIMEOUT)
        .connectTimeout(LONG_TIMEOUT)
        .streamStallTimeout(LONG_TIMEOUT);
  }

  static RegistryClient.Builder settings(String... nodes) {
    return settings(identity("user"), nodes);
  }

  RegistryClient client(String... nodes) {
    return client(settings(nodes));
  }

  RegistryClient client(RegistryClient.Builder settings) {
    clients.add(
        settings.build(
            node -> InProcessChannelBuilder.forName(prefix + node).disableRetry().build()));
    return clients.get(clients.size() - 1);
  }

  <T> List<T> seen(Function<Request, T> part) {
    return requests.stream().map(part).toList();
  }

  /** Returns one field of every request so far. */
  List<Object> field(String name) {
    return seen(
        it -> it.message().getField(it.message().getDescriptorForType().findFieldByName(name)));
  }

  static Step headers(String... pairs) {
    return request -> request.call().sendHeaders(metadata(pairs));
  }

  static Step send(Message.Builder response) {
    Message built = response.build();
    return request -> request.call().sendMessage(built);
  }

  static Step respond(Message.Builder response, String... headers) {
    return headers(headers).then(send(response)).then(END);
  }

  /** Ends the call without an ErrorInfo, as a transport does. */
  static Step status(Status status) {
    return request -> request.call().close(status, new Metadata());
  }

  /** Ends the call as a node does. */
  static Step refuse(Status status, String reason, String... metadata) {
    return refuse(new Metadata(), status, reason, metadata);
  }

  static Step refuse(Metadata headers, Status status, String reason, String... metadata) {
    return request -> {
      Metadata trailers = new Metadata();
      trailers.merge(headers);
      trailers.put(
          Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER),
          details(reason, metadata).toByteArray());
      request.call().close(status, trailers);
    };
  }

  static Metadata metadata(String... pairs) {
    Metadata metadata = new Metadata();
    for (int at = 0; at < pairs.length; at += 2) {
      metadata.put(Metadata.Key.of(pairs[at], Metadata.ASCII_STRING_MARSHALLER), pairs[at + 1]);
    }
    return metadata;
  }

  /** Encodes a google.rpc.Status with an ErrorInfo. */
  static ByteString details(String reason, String... metadata) {
    ByteString info = texts(reason, "carbon-registry");
    for (int at = 0; at < metadata.length; at += 2) {
      info = info.concat(field(3, texts(metadata[at], metadata[at + 1])));
    }
    Any.Builder detail = Any.newBuilder().setTypeUrl("type.googleapis.com/google.rpc.ErrorInfo");
    return com.google.rpc.Status.newBuilder()
        .addDetails(detail.setValue(info))
        .build()
        .toByteString();
  }

  private static ByteString texts(String first, String second) {
    return field(1, ByteString.copyFromUtf8(first))
        .concat(field(2, ByteString.copyFromUtf8(second)));
  }

  private static ByteString field(int number, ByteString value) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(number, value)
        .build()
        .toByteString();
  }
}
