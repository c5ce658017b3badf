package registry.client;

import static java.util.Collections.emptyMap;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Metadata;
import io.grpc.Status;
import java.security.cert.CertificateException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import registry.v1.Settlement.Refusal;

/**
 * Why one attempt failed. No other class decides whether an attempt can be retried, or whether it
 * may have been applied.
 */
final class Failure {
  private static final String ERROR_DOMAIN = "carbon-registry";
  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** The ledger reports these rejections with a log index, but does not store them. */
  private static final Set<String> UNSTORED_REASONS =
      Immutable.set("SIGNATURE_NEEDED", "SIGNATURE_WRONG", "UNKNOWN_KEY", "NOT_BOOTSTRAPPED");

  /** grpc-java uses these words when it derives a status from a reset or from an HTTP response. */
  private static final Pattern TRANSPORT_STATUS =
      Pattern.compile("HTTP/2 error code|HTTP status code|invalid content-type");

  private static final Pattern PERMANENT_TLS_ALERT =
      Pattern.compile(
          "(?i)certificate|unknown.ca|handshake.failure|decrypt.error|protocol.version");

  private final Status status;
  private final String reason;
  private final Map<String, String> metadata;
  private final boolean wasSent;

  Failure(Status status, String reason, Map<String, String> metadata, boolean wasSent) {
    this.status = status;
    this.reason = reason;
    this.metadata = metadata;
    this.wasSent = wasSent;
  }

  Status status() {
    return status;
  }

  /** Returns the node's reason code, or an empty string if there is no {@code ErrorInfo}. */
  String reason() {
    return reason;
  }

  Map<String, String> metadata() {
    return metadata;
  }

  /** Returns whether the request was handed to a connection. */
  boolean wasSent() {
    return wasSent;
  }

  static Failure of(Status status, Metadata trailers, boolean wasSent) {
    byte[] details = trailers.get(DETAILS);
    return parse(
        status, details == null ? ByteString.EMPTY : ByteString.copyFrom(details), wasSent);
  }

  /** Returns the failure of one item of a stream. */
  static Failure of(Refusal refusal) {
    Status status = Status.fromCodeValue(refusal.getCode()).withDescription(refusal.getMessage());
    return parse(status, refusal.getStatus(), true);
  }

  static Failure broken(String why) {
    return new Failure(Status.UNAVAILABLE.withDescription(why), "", emptyMap(), true);
  }

  static Failure timedOut(boolean wasSent) {
    String why = wasSent ? "no response in time" : "no connection in time";
    return new Failure(Status.DEADLINE_EXCEEDED.withDescription(why), "", emptyMap(), wasSent);
  }

  // Older releases of Google's common protos have no class for ErrorInfo, and a copy in this jar
  // would conflict with newer releases. The three fields are therefore read by their numbers.
  private static Failure parse(Status status, ByteString details, boolean wasSent) {
    try {
      for (Any detail : com.google.rpc.Status.parseFrom(details).getDetailsList()) {
        if (!detail.getTypeUrl().endsWith("/google.rpc.ErrorInfo")) {
          continue;
        }
        UnknownFieldSet info = UnknownFieldSet.parseFrom(detail.getValue());
        if (text(info, 2).equals(ERROR_DOMAIN)) {
          Map<String, String> metadata = new HashMap<>();
          for (ByteString bytes : info.getField(3).getLengthDelimitedList()) {
            UnknownFieldSet entry = UnknownFieldSet.parseFrom(bytes);
            metadata.put(text(entry, 1), text(entry, 2));
          }
          return new Failure(status, text(info, 1), metadata, wasSent);
        }
      }
      return new Failure(status, "", emptyMap(), wasSent);
    } catch (InvalidProtocolBufferException damaged) {
      return new Failure(status.withCause(damaged), "", emptyMap(), wasSent);
    }
  }

  private static String text(UnknownFieldSet message, int field) {
    List<ByteString> values = message.getField(field).getLengthDelimitedList();
    return values.isEmpty() ? "" : values.get(values.size() - 1).toStringUtf8();
  }

  /** Returns whether the ledger gives this rejection to every attempt with the same request id. */
  static boolean isStored(String reason, Map<String, String> metadata) {
    return metadata.containsKey("log_index") && !UNSTORED_REASONS.contains(reason);
  }

  /** Returns whether a node refused the request, so that another attempt cannot help. */
  boolean isFinal() {
    switch (status.getCode()) {
      case RESOURCE_EXHAUSTED:
        // Without a reason code, this status comes from a GOAWAY frame or from a proxy.
        return !reason.isEmpty() && !reason.equals("OVERLOADED");
      case UNAUTHENTICATED:
      case PERMISSION_DENIED:
      case INVALID_ARGUMENT:
      case NOT_FOUND:
      case ALREADY_EXISTS:
      case FAILED_PRECONDITION:
      case OUT_OF_RANGE:
      case UNIMPLEMENTED:
        // A node's gRPC library gives no reason code for an unknown call or an oversized request.
        return !isFromTransport();
      default:
        return false;
    }
  }

  private boolean isFromTransport() {
    return reason.isEmpty()
        && (status.getCause() != null || TRANSPORT_STATUS.matcher(description()).find());
  }

  boolean mayBeApplied() {
    boolean isRefused =
        isFinal() || isOverloaded() || "not_applied".equals(metadata.get("outcome"));
    return wasSent && !isRefused;
  }

  /**
   * Returns whether this rejection proves that no earlier attempt with this content was applied.
   */
  boolean decidesEarlierAttempts() {
    boolean isMalformed =
        status.getCode() == Status.Code.INVALID_ARGUMENT
            && !reason.isEmpty()
            && !UNSTORED_REASONS.contains(reason)
            && !metadata.getOrDefault("field", "").startsWith("signature");
    return isFinal() && (isMalformed || isStored(reason, metadata));
  }

  boolean isOverloaded() {
    return status.getCode() == Status.Code.RESOURCE_EXHAUSTED && reason.equals("OVERLOADED");
  }

  boolean isTimeout() {
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED && reason.isEmpty();
  }

  /** Returns whether the node cannot act as the leader, even if other nodes still name it. */
  boolean cannotLead() {
    return !wasSent || isTimeout() || reason.equals("NO_QUORUM");
  }

  /** Returns whether the client or the node refused the other's TLS certificate. */
  boolean isCertificateRefused() {
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      boolean isAlert =
          cause instanceof SSLException
              && PERMANENT_TLS_ALERT.matcher(String.valueOf(cause.getMessage())).find();
      if (isAlert || cause instanceof CertificateException) {
        return !wasSent;
      }
    }
    return false;
  }

  String leaderAddress() {
    return metadata.getOrDefault("leader_address", "");
  }

  /** Returns the exception for a final failure. */
  RegistryException toException(String call, String requestId) {
    String message = call + ": " + this;
    Status.Code code = status.getCode();
    return code == Status.Code.UNAUTHENTICATED || code == Status.Code.PERMISSION_DENIED
        ? new DeniedException(message, reasonOrCode())
        : new RejectedException(message, reasonOrCode(), code, metadata, requestId);
  }

  private String reasonOrCode() {
    if (!reason.isEmpty()) {
      return reason;
    }
    Status.Code code = status.getCode();
    return code == Status.Code.OUT_OF_RANGE ? "MESSAGE_TOO_LARGE" : code.name();
  }

  private String description() {
    return status.getDescription() == null ? "" : status.getDescription();
  }

  @Override
  public String toString() {
    String first = description().split("\nChannel Pipeline", 2)[0];
    StringBuilder text = new StringBuilder(reasonOrCode() + ": " + first);
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      if (cause.getMessage() != null && text.indexOf(cause.getMessage()) < 0) {
        text.append(": ").append(cause.getMessage());
      }
    }
    return text.toString();
  }
}
