package registry.client.proof;

/** A proof certificate proves nothing under the given policy. Do not rely on its content. */
public final class ProofException extends Exception {
  private static final long serialVersionUID = 1L;

  /** Why a file was refused. */
  public enum Reason {
    /** The text is not a proof certificate or a policy, or it is damaged. */
    MALFORMED,
    /** The file has text that nobody signed. */
    UNSIGNED_TEXT,
    /** The event is not in the tree that was signed. */
    NOT_IN_TREE,
    /** The log checkpoint belongs to another log. */
    OTHER_LOG,
    /** A signature names a key of the policy, but does not match. */
    BAD_SIGNATURE,
    /** None of the policy's log keys signed the log checkpoint. */
    OTHER_KEYS,
    /** The cosigners do not form the policy's quorum. */
    TOO_FEW,
    /** The event is genuine, but is not of a kind that certifies a fact. */
    NOT_A_CERTIFICATE,
    /** The event sets a policy that is not newer than the trusted policy. */
    OLDER_POLICY,
    /** The certificate is genuine, but too old to show the current state. */
    TOO_OLD
  }

  /** Why the file was refused. */
  private final Reason reason;

  ProofException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /** Returns why the file was refused. */
  public Reason reason() {
    return reason;
  }
}
