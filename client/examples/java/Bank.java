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
 * Example of a bank that verifies pledges and follows the events of its own pledges.
 *
 * <pre>
 * java Bank NODES PKI BANK verify PLEDGE...
 * java Bank NODES PKI BANK follow FILE      // FILE stores the position in the feed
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
   * Describes a pledge's status. Without a quorum, falls back to a stale read, and says that the
   * result must not be relied on.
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
    // The pledge may have changed since a stale read, so the bank must not act on that result.
    return reply.getStamp().getStale()
        ? what + " when the node last heard of it; ask again before you rely on it"
        : what;
  }

  /**
   * Prints each event once, even if connections break. After a restart, the last events may be
   * printed again. Their numbers identify them as duplicates.
   *
   * <p>POSITION_AHEAD ends the feed: the registry was restored to a state before the saved
   * position. A person must then reconcile the lost events and correct the file.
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
          // A message without events is a heartbeat, and can also advance the position.
          after.set(message.getThroughEvent());
          try {
            RequestIds.keep(place, after.toString());
          } catch (IOException error) {
            throw new UncheckedIOException(error);
          }
        });
  }
}
