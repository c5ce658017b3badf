package registry.client;

/**
 * A write may have been applied, or may still take effect. Send it again with the same request id
 * and the same content. A new id could book it twice.
 */
public final class OutcomeUnknownException extends RegistryException {
  private static final long serialVersionUID = 1L;

  /** The id with which the write must be repeated. */
  private final String requestId;

  OutcomeUnknownException(String call, String requestId, String why, String reason) {
    super(describe(call, requestId, why), reason, null);
    this.requestId = requestId;
  }

  private static String describe(String call, String requestId, String why) {
    if (requestId.isEmpty()) {
      return call + ": the outcome is unknown, and it is safe to call again (" + why + ")";
    }
    return String.format(
        "%s: the outcome of request id %s is unknown, and the write may still be applied; "
            + "retry with the same id and the same content (%s)",
        call, requestId, why);
  }

  /** Returns the id with which to repeat the write. It is empty for the delivery of a day. */
  public String requestId() {
    return requestId;
  }
}
