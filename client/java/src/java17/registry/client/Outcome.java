package registry.client;

/**
 * The result of one request among many that shared a stream. Exactly one of {@code response} and
 * {@code error} is null.
 *
 * @param <Q> the type of the request
 * @param <A> the type of the response
 * @param request the request as it was sent, with its request id
 * @param response the response if the request succeeded
 * @param error the exception that a single call would have thrown
 */
public record Outcome<Q, A>(Q request, A response, RegistryException error) {
  /** Returns the response, or throws the error. */
  public A get() {
    if (error != null) {
      throw error;
    }
    return response;
  }
}
