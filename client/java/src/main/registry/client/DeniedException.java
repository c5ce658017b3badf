package registry.client;

/** The caller's TLS certificate does not permit the call. No attempt of this call was applied. */
public final class DeniedException extends RegistryException {
  private static final long serialVersionUID = 1L;

  DeniedException(String message, String reason) {
    super(message, reason, null);
  }
}
