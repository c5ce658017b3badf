import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.io.File;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import registry.v1.PledgeOuterClass.VerifyPledgeRequest;
import registry.v1.PledgeOuterClass.VerifyPledgesReply;
import registry.v1.PledgeServiceGrpc;

/**
 * Sends many verifications with plain gRPC before it reads any response, and prints the number of
 * responses. client/examples/tests/test_small_messages.py runs it against a real node.
 *
 * <pre>java SmallMessages NODE CA KEY CERTIFICATE COUNT</pre>
 */
final class SmallMessages
    implements ClientResponseObserver<VerifyPledgeRequest, VerifyPledgesReply> {
  private final CompletableFuture<Integer> result = new CompletableFuture<>();
  private ClientCallStreamObserver<VerifyPledgeRequest> requests;
  private int responses;

  public static void main(String[] args) throws IOException, InterruptedException {
    ChannelCredentials credentials =
        TlsChannelCredentials.newBuilder()
            .trustManager(new File(args[1]))
            .keyManager(new File(args[3]), new File(args[2]))
            .build();
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(args[0], credentials)
            .overrideAuthority("carbon-registry")
            .flowControlWindow(1024)
            .build();
    SmallMessages call = new SmallMessages();
    PledgeServiceGrpc.newStub(channel).withDeadlineAfter(2, TimeUnit.MINUTES).verifyPledges(call);
    while (!call.requests.isReady() && !call.result.isDone()) {
      Thread.sleep(10);
    }
    for (int left = Integer.parseInt(args[4]); left > 0; left--) {
      call.requests.onNext(VerifyPledgeRequest.newBuilder().setPledgeId(1).build());
      // Without a pause, Netty joins the messages into large frames.
      Thread.sleep(1);
    }
    call.requests.onCompleted();
    call.requests.request(Integer.MAX_VALUE);
    System.out.println(call.result.join());
    channel.shutdownNow();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<VerifyPledgeRequest> stream) {
    requests = stream;
    stream.disableAutoRequestWithInitial(0);
  }

  @Override
  public void onNext(VerifyPledgesReply response) {
    responses++;
  }

  @Override
  public void onError(Throwable error) {
    result.completeExceptionally(error);
  }

  @Override
  public void onCompleted() {
    result.complete(responses);
  }
}
