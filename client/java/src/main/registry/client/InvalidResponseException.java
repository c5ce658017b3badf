package registry.client;

/**
 * A node's response broke the protocol, for example by skipping an event. Report it to the
 * registry's operators.
 */
public final class InvalidResponseException extends RegistryException {
  private static final long serialVersionUID = 1L;

  InvalidResponseException(String message) {
    super(message, "", null);
  }
}
