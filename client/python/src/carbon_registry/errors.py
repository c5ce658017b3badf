"""The errors of the library. Each class says what is known about the outcome of a write."""

from collections.abc import Mapping, Sequence

import grpc

# The ledger decides these rejections in its log, but does not store them under the request id.
_UNSTORED_REASONS = {
    "NOT_BOOTSTRAPPED",
    "REQUEST_ID_REUSED",
    "SIGNATURE_NEEDED",
    "SIGNATURE_WRONG",
    "UNKNOWN_KEY",
}


class RegistryError(Exception):
    """The base class of the library's errors."""


class SetupError(RegistryError):
    """An address, a file, a TLS certificate or a key cannot be used. Nothing was sent."""


class ProtocolError(RegistryError):
    """A node's response violates the protocol."""


class RejectedError(RegistryError):
    """A node refused the request, and no attempt of this call was applied.

    Unless `is_stored` is true, an earlier call with the same request id may have been applied.
    """

    def __init__(
        self,
        reason: str,
        message: str,
        code: grpc.StatusCode,
        metadata: Mapping[str, str],
        request_id: str = "",
    ) -> None:
        super().__init__(reason, message, code, metadata, request_id)
        self.reason = reason
        """The stable reason code, such as `PRICE_LIMIT`."""
        self.message = message
        self.code = code
        self.metadata = metadata
        self.request_id = request_id
        """The id of the rejected write. Empty for a read."""

    @property
    def field(self) -> str:
        """The request's field that caused the rejection. Empty if no single field did."""
        return self.metadata.get("field", "")

    @property
    def is_stored(self) -> bool:
        """Whether the ledger stored this rejection under the request id.

        The id was then never applied, and a corrected request needs a new id.
        """
        is_decided = bool(self.request_id) and "log_index" in self.metadata
        return is_decided and self.reason not in _UNSTORED_REASONS

    def __str__(self) -> str:
        field = f" ({self.field})" if self.field else ""
        text = f"{self.reason}{field}: {self.message}"
        if not self.request_id or self.is_stored or self._is_id_malformed:
            return text
        if self.reason == "REQUEST_ID_REUSED":
            return (
                f"{text}; repeat the original request to get its outcome. If that is a stored "
                "rejection, pass it to RequestIds.renew before you send the corrected request"
            )
        return (
            f"{text}; keep request id {self.request_id}, because an earlier call with that id "
            "may have been applied"
        )

    @property
    def _is_id_malformed(self) -> bool:
        return self.code == grpc.StatusCode.INVALID_ARGUMENT and self.field == "request_id"


class DeniedError(RejectedError):
    """The caller's TLS certificate does not authorize the call."""


class UnavailableError(RegistryError):
    """No node completed the call before its deadline.

    If the call was a write, it was not applied. An earlier call with the same request id may
    still take effect, so retry with the same id.
    """

    def __init__(self, message: str, reasons: frozenset[str] = frozenset()) -> None:
        super().__init__(message)
        self.reasons = reasons
        """The reason codes of the nodes' last responses, such as `NOT_KNOWN_HERE`."""


class OutcomeUnknownError(RegistryError):
    """A write may or may not be applied. Sending it under a new request id can book it twice."""

    def __init__(self, message: str, request_ids: Sequence[str] = ()) -> None:
        super().__init__(message)
        self.request_ids = tuple(request_ids)
        """The ids in doubt. A stream of trades can have several, and some calls have none."""

    @property
    def request_id(self) -> str:
        """The first id in doubt. Empty if the call has no request id."""
        return self.request_ids[0] if self.request_ids else ""
