"""Decides whether a failed attempt can be retried, and whether it may have been applied."""

from dataclasses import dataclass, field
from typing import Any, Self

import grpc
from google.protobuf.message import DecodeError
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status
from grpc import StatusCode

from carbon_registry.errors import DeniedError, RejectedError
from carbon_registry.transport.io import as_headers
from carbon_registry.v1.settlement_pb2 import Refusal

_UNCHECKED = "failed to check the node's TLS certificate"
_DETAILS = "grpc-status-details-bin"
_CODES = {code.value[0]: code for code in StatusCode}
_DENIALS = {StatusCode.UNAUTHENTICATED, StatusCode.PERMISSION_DENIED}
_REJECTIONS = _DENIALS | {
    StatusCode.INVALID_ARGUMENT,
    StatusCode.NOT_FOUND,
    StatusCode.ALREADY_EXISTS,
    StatusCode.FAILED_PRECONDITION,
    StatusCode.OUT_OF_RANGE,
    StatusCode.RESOURCE_EXHAUSTED,
    StatusCode.UNIMPLEMENTED,
}
# The node's gRPC library sends these refusals itself, without a reason code.
_LIBRARY_REASONS = {
    StatusCode.OUT_OF_RANGE: "MESSAGE_TOO_LARGE",
    StatusCode.UNIMPLEMENTED: "UNIMPLEMENTED",
}
# gRPC reveals the following facts only in its messages. If their wording changes, the client
# merely retries for longer, and reports an outcome as unknown that it could have known.
_NOT_CONNECTED = ("failed to connect to all addresses", "errors resolving", "DNS resolution failed")
_UNTRUSTED_NODE = ("CERTIFICATE_VERIFY_FAILED", "BAD_SIGNATURE")
_BAD_CERTIFICATE = (*_UNTRUSTED_NODE, "Hostname Verification", "_ALERT_", " is revoked")
# In TLS 1.3, a node checks the caller's certificate after the caller has finished its handshake.
# gRPC reports the node's alert as corrupt data.
_ALERT_AFTER_HANDSHAKE = "TSI_DATA_CORRUPTED"
# The end of the connection can overtake that alert, but it has other causes too.
_CLOSED_EARLY = ("Socket closed", "Connection reset", "Broken pipe", "End of TCP stream")
_RESET = ("RST_STREAM", "GOAWAY", "Stream removed")


class StreamEnded(grpc.RpcError):
    """A node ended a stream without an error before the last expected message."""


class StreamStalled(grpc.RpcError):
    """A stream delivered no message in time."""


class ChannelClosed(grpc.RpcError):
    """The client was closed during an attempt."""


class NodeUnchecked(grpc.RpcError):
    """Nothing was sent to a node, because its TLS certificate has not passed the client's check."""

    def __init__(self, cause: str, *, is_slow: bool = False) -> None:
        self.cause = cause
        self.is_slow = is_slow


class RequestRefused(grpc.RpcError):
    """A node refused one request of a stream, in a way that requires a new attempt."""

    def __init__(self, failure: "Failure") -> None:
        self.failure = failure


@dataclass(frozen=True)
class Failure:
    """The status of a failed attempt."""

    code: StatusCode
    message: str
    reason: str = ""
    """The node's reason code. If it is empty, the status was made by gRPC or by a proxy."""
    metadata: dict[str, str] = field(default_factory=dict)

    @classmethod
    def of_error(cls, error: grpc.RpcError) -> "Failure":
        if isinstance(error, RequestRefused):
            return error.failure
        if isinstance(error, NodeUnchecked):
            return cls(StatusCode.UNAVAILABLE, f"{_UNCHECKED}: {error.cause}")
        if isinstance(error, StreamEnded):
            return cls(StatusCode.UNAVAILABLE, "the node ended the stream early")
        if isinstance(error, StreamStalled):
            return cls(StatusCode.DEADLINE_EXCEEDED, "the stream delivered nothing in time")
        if isinstance(error, ChannelClosed):
            return cls(StatusCode.CANCELLED, "the client was closed")
        details: Any = dict(as_headers(error.trailing_metadata())).get(_DETAILS, b"")
        return cls._with_details(error.code(), error.details() or "", details)

    @classmethod
    def of_refusal(cls, refusal: Refusal) -> Self:
        code = _CODES.get(refusal.code, StatusCode.UNKNOWN)
        return cls._with_details(code, refusal.message, refusal.status)

    @classmethod
    def _with_details(cls, code: StatusCode, message: str, details: bytes) -> Self:
        info = ErrorInfo()
        try:
            for detail in Status.FromString(details).details:
                if detail.Unpack(info) and info.domain == "carbon-registry":
                    return cls(code, message, info.reason, dict(info.metadata))
        except DecodeError:
            return cls(code, message)
        return cls(code, message, _LIBRARY_REASONS.get(code, ""))

    @property
    def is_final(self) -> bool:
        """Whether a retry cannot help."""
        if self.reason:
            return self.code in _REJECTIONS and not self.is_overloaded
        # A proxy's denial lasts, but gRPC also derives this code from a reset of the stream.
        return self.code in _DENIALS and not any(text in self.message for text in _RESET)

    @property
    def is_overloaded(self) -> bool:
        return self.code == StatusCode.RESOURCE_EXHAUSTED and self.reason == "OVERLOADED"

    @property
    def is_timeout(self) -> bool:
        # A node reports the end of the caller's deadline as CANCELLED.
        codes = StatusCode.DEADLINE_EXCEEDED, StatusCode.CANCELLED
        return not self.reason and self.code in codes

    @property
    def was_not_sent(self) -> bool:
        """Whether there was no connection on which the request could have been sent."""
        is_transport = not self.reason and self.code == StatusCode.UNAVAILABLE
        return is_transport and self.message.startswith((*_NOT_CONNECTED, _UNCHECKED))

    @property
    def is_certificate_error(self) -> bool:
        return self._failed_to_connect_with(*_BAD_CERTIFICATE, _ALERT_AFTER_HANDSHAKE)

    @property
    def is_untrusted_by_grpc(self) -> bool:
        """Whether gRPC found no trusted certificate for the node's TLS certificate."""
        is_from_grpc = self.message.startswith(_NOT_CONNECTED)
        return is_from_grpc and self._failed_to_connect_with(*_UNTRUSTED_NODE)

    def _failed_to_connect_with(self, *texts: str) -> bool:
        return self.was_not_sent and any(text in self.message for text in texts)

    @property
    def may_be_applied(self) -> bool:
        """Whether this attempt may have been applied, or may still be applied."""
        if not self.reason:
            return not self.was_not_sent
        return self.code not in _REJECTIONS and self.metadata.get("outcome") != "not_applied"

    @property
    def cannot_lead(self) -> bool:
        """Whether the node is unreachable or has no quorum, even if others name it as leader."""
        return self.was_not_sent or self.is_timeout or self.reason == "NO_QUORUM"

    def rejection(self, request_id: str) -> RejectedError:
        error = DeniedError if self.code in _DENIALS else RejectedError
        reason = self.reason or self.code.name
        return error(reason, self.message, self.code, self.metadata, request_id)

    def decides(self, request_id: str) -> bool:
        """Whether this rejection proves that earlier attempts with the same bytes failed too."""
        is_malformed = self.code == StatusCode.INVALID_ARGUMENT and "log_index" not in self.metadata
        is_reused = self.reason == "REQUEST_ID_REUSED"
        return is_malformed or is_reused or self.rejection(request_id).is_stored

    def __str__(self) -> str:
        text = f"{self.reason or self.code.name}: {self.message}"
        if self._failed_to_connect_with(_ALERT_AFTER_HANDSHAKE):
            return f"the node refused your TLS certificate ({text})"
        if self._failed_to_connect_with(*_CLOSED_EARLY):
            return f"{text} (the node is restarting, or it refused your TLS certificate)"
        return text
