package registry.client.proof;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import registry.client.proof.ProofException.Reason;

/**
 * A verified proof certificate (c2sp.org/tlog-proof). It proves that its claim was true at the time
 * {@link #certifiedAt()}, and not that the claim is still true.
 */
public final class ProofCertificate {
  private static final String FIRST_LINE = "c2sp.org/tlog-proof@v1";
  private static final int FILE_BYTES_LIMIT = 1 << 20;
  private static final Duration CURRENT_STATE_MAX_AGE = Duration.ofHours(24);
  private static final int HEAD_LINES = 3;
  private static final int CHECKPOINT_LINES = 3;

  /** A node or witness that signed, with the time by its own clock in Unix seconds. */
  public record Cosigner(String name, long signedAtSeconds) {}

  private final EventReader.Event event;
  private final List<Cosigner> cosigners;

  private ProofCertificate(EventReader.Event event, List<Cosigner> cosigners) {
    this.event = event;
    this.cosigners = cosigners;
  }

  /**
   * Verifies the text of a proof certificate, such as that of {@code GetProofReply}.
   *
   * @throws ProofException if the text proves nothing under this policy
   */
  public static ProofCertificate verify(String text, Policy policy) throws ProofException {
    return verify(Syntax.utf8(text), policy);
  }

  /**
   * Verifies a file with a proof certificate. The file may have been quoted or wrapped in an email,
   * or saved as UTF-16 or GB18030. Check afterwards that the claim is the claim that you expect.
   * A pledge certificate or a search report is refused after 24 hours, because its facts can change
   * at any time.
   *
   * @throws ProofException if the file proves nothing under this policy
   */
  public static ProofCertificate verify(byte[] file, Policy policy) throws ProofException {
    ProofCertificate proof = authenticate(file, policy);
    boolean showsCurrentState =
        proof.claim() instanceof Claim.Pledge || proof.claim() instanceof Claim.Encumbrances;
    return showsCurrentState ? proof.noOlderThan(CURRENT_STATE_MAX_AGE) : proof;
  }

  /**
   * Verifies a file with a proof certificate of any kind that is at most {@code maxAge} old.
   *
   * @throws ProofException if the file proves nothing under this policy, or is too old
   */
  public static ProofCertificate verify(byte[] file, Policy policy, Duration maxAge)
      throws ProofException {
    return authenticate(file, policy).noOlderThan(maxAge);
  }

  private ProofCertificate noOlderThan(Duration maxAge) throws ProofException {
    if (Duration.between(certifiedAt(), Instant.now()).compareTo(maxAge) > 0) {
      throw new ProofException(
          Reason.TOO_OLD, "the certificate is too old: ask for a new certificate");
    }
    return this;
  }

  private static ProofCertificate authenticate(byte[] file, Policy policy) throws ProofException {
    Syntax.require(
        file.length <= FILE_BYTES_LIMIT, "the file is too large for a proof certificate");
    List<String> lines = CertificateText.lines(file);
    int signatures = firstSignature(lines);
    int pathEnd = signatures - CHECKPOINT_LINES;
    byte[] encoded = Syntax.base64(value(lines.get(1), "extra "), "the event");
    long index = Syntax.number(value(lines.get(2), "index "), "the index");
    List<byte[]> path = new ArrayList<>();
    for (String line : lines.subList(HEAD_LINES, pathEnd)) {
      path.add(Syntax.hash(line, "a hash line of the proof certificate"));
    }
    Checkpoint checkpoint =
        Checkpoint.parse(
            lines.subList(pathEnd, signatures), lines.subList(signatures, lines.size()));
    if (!checkpoint.includes(encoded, index, path)) {
      throw new ProofException(
          Reason.NOT_IN_TREE, "the event is not in the tree that was signed: the text was changed");
    }
    List<Cosigner> cosigners = policy.check(checkpoint);
    EventReader.Event event = EventReader.read(encoded, index + 1);
    if (event.claim() instanceof Claim.NextPolicy && !policy.precedes(event.number())) {
      throw new ProofException(
          Reason.OLDER_POLICY,
          "the certified policy is older than your policy, so keep your policy");
    }
    return new ProofCertificate(event, cosigners);
  }

  /**
   * Returns the index of the first signature line. Refuses text before or after the certificate.
   */
  private static int firstSignature(List<String> lines) throws ProofException {
    int start = lines.indexOf(FIRST_LINE);
    Syntax.require(
        start >= 0, "the text is not a proof certificate, which begins with " + FIRST_LINE);
    int first = 0;
    while (first < lines.size() && !isSignature(lines.get(first))) {
      first++;
    }
    if (start > 0 || !lines.stream().skip(first).allMatch(ProofCertificate::isSignature)) {
      throw new ProofException(
          Reason.UNSIGNED_TEXT, "the file has text that nobody signed: ask for the original file");
    }
    Syntax.require(
        first >= HEAD_LINES + CHECKPOINT_LINES && first < lines.size(),
        "the proof certificate is incomplete");
    return first;
  }

  private static boolean isSignature(String line) {
    return line.startsWith(CertificateText.SIGNATURE_PREFIX);
  }

  private static String value(String line, String prefix) throws ProofException {
    Syntax.require(line.startsWith(prefix), "the proof certificate has no line " + prefix.strip());
    return line.substring(prefix.length());
  }

  /** Returns the certified fact. */
  public Claim claim() {
    return event.claim();
  }

  /** Returns the ledger's time at which the claim was true. */
  public Instant certifiedAt() {
    return event.time();
  }

  /** Returns the number of the certifying event in the journal. */
  public long event() {
    return event.number();
  }

  /** Returns the Raft log entry that produced the event. */
  public long logIndex() {
    return event.logIndex();
  }

  /** Returns the policy's nodes and witnesses that signed the log checkpoint. */
  public List<Cosigner> cosigners() {
    return cosigners;
  }
}
