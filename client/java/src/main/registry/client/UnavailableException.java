package registry.client;

/**
 * No node could process the call in time. No attempt of this call was applied. An earlier call with
 * the same request id may have been applied, so keep the id when you retry.
 */
public final class UnavailableException extends RegistryException {
  private static final long serialVersionUID = 1L;

  UnavailableException(String message, String reason) {
    super(message, reason, null);
  }
}
