package registry.client;

/**
 * A file, key, TLS certificate or address cannot be used, so a retry cannot help. This call sent
 * nothing. An earlier call with the same request id may have been applied.
 */
public final class SetupException extends RegistryException {
  private static final long serialVersionUID = 1L;

  SetupException(String message) {
    this(message, null);
  }

  SetupException(String message, Throwable cause) {
    super(message, "", cause);
  }
}
