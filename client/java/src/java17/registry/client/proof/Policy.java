package registry.client.proof;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import registry.client.proof.ProofException.Reason;

/**
 * The public keys that must sign a log checkpoint (c2sp.org/tlog-policy).
 *
 * <p>Whoever supplies the policy can forge every proof certificate. Never take it from the holder
 * of a certificate. Compare its {@link #sha256()} with the hash that the registry has published.
 */
public final class Policy {
  private static final int BYTES_LIMIT = 16 << 10;
  private static final Pattern FOLLOWS_EVENT =
      Pattern.compile("# follows-event \\s*\\+?([0-9]+)\\s*");

  private record Group(int needs, List<String> members) {}

  private final String text;
  private final List<NamedKey> logKeys = new ArrayList<>();
  private final Map<String, NamedKey> witnesses = new LinkedHashMap<>();

  /** Each group comes after its members. */
  private final Map<String, Group> groups = new LinkedHashMap<>();

  private final Set<String> publicKeys = new HashSet<>();
  private final Set<String> groupedNames = new HashSet<>();
  private String quorum;
  private long followsEvent;

  private Policy(String text) {
    this.text = text;
  }

  /**
   * Parses a policy. A byte order mark and Windows line ends are ignored.
   *
   * @throws ProofException if the text is not a policy whose quorum needs at least one cosigner
   */
  public static Policy parse(String text) throws ProofException {
    Policy policy = new Policy(text.replaceFirst("^\uFEFF", "").replace("\r\n", "\n"));
    Syntax.require(
        Syntax.utf8(policy.text).length <= BYTES_LIMIT, "the policy is longer than 16 KiB");
    String[] lines = policy.text.split("\n");
    for (int index = 0; index < lines.length; index++) {
      try {
        policy.addLine(lines[index]);
      } catch (ProofException invalid) {
        throw Syntax.malformed("line " + (index + 1) + " of the policy: " + invalid.getMessage());
      }
    }
    Syntax.require(
        !policy.logKeys.isEmpty() && policy.quorum != null,
        "the policy needs a log line and a quorum line");
    return policy;
  }

  private void addLine(String line) throws ProofException {
    Matcher follows = FOLLOWS_EVENT.matcher(line);
    if (follows.matches()) {
      long event =
          Syntax.number(follows.group(1).replaceFirst("^0+(?=.)", ""), "the event's number");
      followsEvent = Long.compareUnsigned(event, followsEvent) > 0 ? event : followsEvent;
    }
    List<String> words =
        Pattern.compile("[ \t]").splitAsStream(line).filter(it -> !it.isEmpty()).toList();
    if (words.isEmpty() || words.get(0).startsWith("#")) {
      return;
    }
    String keyword = words.get(0);
    int count = words.size();
    if (keyword.equals("log") && (count == 2 || count == 3)) {
      logKeys.add(newKey(words.get(1), NamedKey.LOG));
      Syntax.require(
          logKeys.get(logKeys.size() - 1).name().equals(origin()), "a policy covers only one log");
    } else if (keyword.equals("witness") && (count == 3 || count == 4)) {
      witnesses.put(newName(words.get(1)), newKey(words.get(2), NamedKey.COSIGNER));
    } else if (keyword.equals("group") && count > 3) {
      addGroup(newName(words.get(1)), words.get(2), words.subList(3, count));
    } else if (keyword.equals("quorum") && count == 2) {
      Syntax.require(
          quorum == null && isDefined(words.get(1)),
          "there must be one quorum line, which names a witness or group defined above it");
      quorum = words.get(1);
    } else {
      throw Syntax.malformed("this is not a valid log, witness, group or quorum line");
    }
  }

  private void addGroup(String name, String threshold, List<String> members) throws ProofException {
    long needs =
        switch (threshold) {
          case "all" -> members.size();
          case "any" -> 1;
          default -> Syntax.number(threshold, "the group's threshold");
        };
    Syntax.require(
        needs >= 1 && needs <= members.size(),
        "a group's threshold must be from 1 to its member count");
    for (String member : members) {
      Syntax.require(isDefined(member), "a member of the group is not defined in an earlier line");
      Syntax.require(groupedNames.add(member), "a member of the group is already in a group");
    }
    groups.put(name, new Group((int) needs, members));
  }

  private boolean isDefined(String name) {
    return witnesses.containsKey(name) || groups.containsKey(name);
  }

  private String newName(String name) throws ProofException {
    Syntax.require(!name.equals("none") && !isDefined(name), "this name is already in use");
    return name;
  }

  /** Refuses a duplicate, so that one key holder cannot count twice. */
  private NamedKey newKey(String word, byte kind) throws ProofException {
    NamedKey key = NamedKey.parse(word, kind);
    Syntax.require(publicKeys.add(key.publicKey()), "this key is already in the policy");
    return key;
  }

  /** Returns the log's name. */
  public String origin() {
    return logKeys.get(0).name();
  }

  /** Returns the hash that {@code registryctl journal policy hash} prints. */
  public String sha256() {
    return HexFormat.of().formatHex(Syntax.sha256(Syntax.utf8(text)));
  }

  /** Returns whether a policy that this event sets is newer than this policy. */
  boolean precedes(long event) {
    return Long.compareUnsigned(followsEvent, event) < 0;
  }

  /** Checks that the log and a quorum have signed, and returns the cosigners. */
  List<ProofCertificate.Cosigner> check(Checkpoint checkpoint) throws ProofException {
    if (!checkpoint.origin().equals(origin())) {
      throw new ProofException(
          Reason.OTHER_LOG, "the log checkpoint does not belong to the policy's log " + origin());
    }
    boolean isSignedByLog = false;
    for (NamedKey key : logKeys) {
      isSignedByLog |= key.signedAt(checkpoint).isPresent();
    }
    if (!isSignedByLog) {
      throw new ProofException(
          Reason.OTHER_KEYS,
          "the log checkpoint is not signed with any log key that the policy lists");
    }
    List<ProofCertificate.Cosigner> cosigners = new ArrayList<>();
    for (Map.Entry<String, NamedKey> witness : witnesses.entrySet()) {
      witness
          .getValue()
          .signedAt(checkpoint)
          .ifPresent(
              seconds -> cosigners.add(new ProofCertificate.Cosigner(witness.getKey(), seconds)));
    }
    List<String> names = cosigners.stream().map(ProofCertificate.Cosigner::name).toList();
    Set<String> satisfied = new HashSet<>(names);
    groups.forEach(
        (name, group) -> {
          if (group.members().stream().filter(satisfied::contains).count() >= group.needs()) {
            satisfied.add(name);
          }
        });
    if (!satisfied.contains(quorum)) {
      throw new ProofException(
          Reason.TOO_FEW, "too few signatures: " + names + " do not form the quorum " + quorum);
    }
    return List.copyOf(cosigners);
  }
}
