package registry.client;

/** A failed call. The subclass says whether a write may have been applied. */
public abstract class RegistryException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The last reason code that the call received. */
  private final String reason;

  RegistryException(String message, String reason, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /**
   * Returns the last reason code that the call received, such as {@code UNKNOWN_ACCOUNT}, or an
   * empty string. Programs should depend on this code and not on the message.
   */
  public String reason() {
    return reason;
  }
}
