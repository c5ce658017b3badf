package registry.client;

import java.util.Objects;

/**
 * The result of one request among many that shared a stream. Exactly one of {@code response} and
 * {@code error} is null.
 *
 * @param <Q> the type of the request
 * @param <A> the type of the response
 */
public final class Outcome<Q, A> {
  private final Q request;
  private final A response;
  private final RegistryException error;

  public Outcome(Q request, A response, RegistryException error) {
    this.request = request;
    this.response = response;
    this.error = error;
  }

  public Q request() {
    return request;
  }

  public A response() {
    return response;
  }

  public RegistryException error() {
    return error;
  }

  /** Returns the response, or throws the error. */
  public A get() {
    if (error != null) {
      throw error;
    }
    return response;
  }

  @Override
  public boolean equals(Object other) {
    if (!(other instanceof Outcome)) {
      return false;
    }
    Outcome<?, ?> that = (Outcome<?, ?>) other;
    return Objects.equals(request, that.request)
        && Objects.equals(response, that.response)
        && Objects.equals(error, that.error);
  }

  @Override
  public int hashCode() {
    return Objects.hash(request, response, error);
  }

  @Override
  public String toString() {
    return "Outcome[request=" + request + ", response=" + response + ", error=" + error + "]";
  }
}
