package registry.client;

import io.grpc.Status;
import java.util.Map;

/** The registry refused the request. No attempt of this call was applied, or will be applied. */
public final class RejectedException extends RegistryException {
  private static final long serialVersionUID = 1L;

  /** The gRPC status code. */
  private final Status.Code code;

  /** The metadata of the node's {@code ErrorInfo}. */
  @SuppressWarnings("serial") // The copy is a serializable map.
  private final Map<String, String> metadata;

  /** The id of the rejected write, or null for a read. */
  private final String requestId;

  RejectedException(
      String message,
      String reason,
      Status.Code code,
      Map<String, String> metadata,
      String requestId) {
    super(message, reason, null);
    this.code = code;
    this.metadata = Immutable.map(metadata);
    this.requestId = requestId;
  }

  String requestId() {
    return requestId;
  }

  /** Returns the gRPC status code. */
  public Status.Code code() {
    return code;
  }

  /** Returns the details that the node attached, such as {@code field} and {@code log_index}. */
  public Map<String, String> metadata() {
    return metadata;
  }

  /** Returns the name of the request's field that is at fault, or an empty string. */
  public String field() {
    return metadata.getOrDefault("field", "");
  }

  /**
   * Returns whether the ledger stored this rejection under the request id. Only then does a
   * corrected request need a new id. After every other rejection, keep the id.
   */
  public boolean needsNewRequestId() {
    return Failure.isStored(reason(), metadata) && !reason().equals("REQUEST_ID_REUSED");
  }
}
