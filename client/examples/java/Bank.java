import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import registry.client.Feed;
import registry.client.Identity;
import registry.client.PositionFile;
import registry.client.RegistryClient;
import registry.client.RejectedException;
import registry.client.UnavailableException;
import registry.v1.Common.Consistency;
import registry.v1.EventOuterClass.Event;
import registry.v1.PledgeOuterClass.VerifyPledgeReply;
import registry.v1.PledgeOuterClass.VerifyPledgeRequest;

/**
 * Example of a bank that verifies pledges and follows the events of its own pledges.
 *
 * <pre>
 * java Bank NODES PKI BANK verify PLEDGE...
 * java Bank NODES PKI BANK follow FILE      // FILE stores the position in the feed
 * </pre>
 */
final class Bank {
  /** How long to wait for a quorum before falling back to a stale read. */
  private static final Duration VERIFY_TIMEOUT = Duration.ofSeconds(8);

  public static void main(String[] args) {
    Identity identity = Identity.fromPki(Path.of(args[1]), "bank-" + args[2]);
    try (RegistryClient client = RegistryClient.connect(List.of(args[0].split(",")), identity)) {
      if (args[3].equals("follow")) {
        follow(client, Integer.parseInt(args[2]), new PositionFile(Path.of(args[4])));
        return;
      }
      for (String pledge : List.of(args).subList(4, args.length)) {
        String status = verify(client.withCallTimeout(VERIFY_TIMEOUT), Long.parseLong(pledge));
        System.out.println("pledge " + pledge + ": " + status);
      }
    }
  }

  /**
   * Describes a pledge's status. Without a quorum, falls back to a stale read, and says that the
   * result must not be relied on.
   */
  private static String verify(RegistryClient client, long pledge) {
    for (Consistency consistency :
        List.of(Consistency.CONSISTENCY_LINEARIZABLE, Consistency.CONSISTENCY_STALE_OK)) {
      VerifyPledgeRequest request =
          VerifyPledgeRequest.newBuilder().setPledgeId(pledge).setConsistency(consistency).build();
      try {
        return describe(client.pledge().verifyPledge(request));
      } catch (RejectedException rejected) {
        if (!rejected.reason().equals("UNKNOWN_PLEDGE")) {
          throw rejected;
        }
        return "there is no such pledge";
      } catch (UnavailableException unavailable) {
        System.err.println(unavailable.getMessage());
      }
    }
    return "nobody can tell now whether there is such a pledge";
  }

  private static String describe(VerifyPledgeReply reply) {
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
   * <p>OTHER_CLUSTER or POSITION_AHEAD ends the feed: the registry no longer has events that were
   * printed. A person must then reconcile those events and correct the position.
   */
  private static void follow(RegistryClient client, int bank, PositionFile position) {
    try (Feed feed = client.watchPledges(bank, position.load())) {
      while (true) {
        try {
          for (Event event : feed.next().getEventsList()) {
            String what = event.getWhatCase().name().toLowerCase(Locale.ROOT);
            System.out.println(event.getEvent() + " " + what);
          }
          position.save(feed.position());
        } catch (UnavailableException unavailable) {
          System.err.println(unavailable.getMessage());
        }
      }
    }
  }
}
