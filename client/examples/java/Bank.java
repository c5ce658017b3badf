import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import registry.v1.Common.Consistency;
import registry.v1.EventOuterClass.Event;
import registry.v1.PledgeOuterClass.VerifyPledgeReply;
import registry.v1.PledgeOuterClass.VerifyPledgeRequest;
import registry.v1.PledgeOuterClass.WatchPledgesRequest;
import registry.v1.PledgeServiceGrpc;

/**
 * A bank verifies pledges, and follows what happens to those that it holds.
 *
 * <pre>
 * java Bank NODES PKI BANK verify PLEDGE...
 * java Bank NODES PKI BANK follow FILE      // FILE keeps the place in the feed
 * </pre>
 */
final class Bank {
  private final Cluster cluster;

  private Bank(Cluster cluster) {
    this.cluster = cluster;
  }

  public static void main(String[] args) throws IOException {
    List<String> nodes = List.of(args[0].split(","));
    try (Cluster cluster = new Cluster(nodes, Path.of(args[1]), "bank-" + args[2])) {
      Bank bank = new Bank(cluster);
      if (args[3].equals("follow")) {
        bank.follow(Integer.parseInt(args[2]), Path.of(args[4]));
        return;
      }
      for (String pledge : List.of(args).subList(4, args.length)) {
        System.out.println("pledge " + pledge + ": " + bank.verify(Long.parseLong(pledge)));
      }
    }
  }

  /**
   * What a bank may rely on. While the cities cannot agree on an answer, each node can still say
   * what it knew.
   */
  private String verify(long pledge) {
    for (Consistency consistency :
        List.of(Consistency.CONSISTENCY_LINEARIZABLE, Consistency.CONSISTENCY_STALE_OK)) {
      try {
        return told(ask(pledge, consistency));
      } catch (Cluster.Refused refused) {
        if (refused.reason.equals("UNKNOWN_PLEDGE")) {
          return "there is no such pledge";
        }
        if (!refused.isTemporary) {
          throw refused;
        }
      }
    }
    return "nobody can tell now whether there is such a pledge";
  }

  private VerifyPledgeReply ask(long pledge, Consistency consistency) {
    VerifyPledgeRequest request =
        VerifyPledgeRequest.newBuilder().setPledgeId(pledge).setConsistency(consistency).build();
    return cluster.call(PledgeServiceGrpc.getVerifyPledgeMethod(), request, Duration.ofSeconds(4));
  }

  private static String told(VerifyPledgeReply reply) {
    String what =
        "%d t of %s, %s"
            .formatted(
                reply.getPledge().getQuantityTco2E(),
                reply.getPledge().getInstrument(),
                reply.getRecognised() ? "recognised" : "not recognised");
    // It may have been released since: no reason to lend, nor to give up the claim.
    return reply.getStamp().getStale()
        ? what + " when the node last heard of it; ask again before you rely on it"
        : what;
  }

  /**
   * Prints every event once, whatever breaks. Only what came just before the program was stopped
   * may come again once it is started: an event's number tells.
   *
   * <p>POSITION_AHEAD ends it: the registry was restored to a state before the saved position. A
   * person must then reconcile the lost events and correct the file.
   */
  private void follow(int bank, Path place) throws IOException {
    AtomicLong after =
        new AtomicLong(Files.exists(place) ? Long.parseLong(Files.readString(place)) : 0);
    cluster.stream(
        PledgeServiceGrpc.getWatchPledgesMethod(),
        () ->
            WatchPledgesRequest.newBuilder()
                .setPledgeeBank(bank)
                .setAfterEvent(after.get())
                .build(),
        Cluster.FOR_EVER,
        message -> {
          for (Event event : message.getEventsList()) {
            String what = event.getWhatCase().name().toLowerCase(Locale.ROOT);
            System.out.println(event.getEvent() + " " + what);
          }
          // Without events it is a sign of life: nothing has happened up to here.
          after.set(message.getThroughEvent());
          try {
            RequestIds.keep(place, after.toString());
          } catch (IOException error) {
            throw new UncheckedIOException(error);
          }
        });
  }
}
