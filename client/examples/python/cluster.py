"""A client for the cluster that follows the leader and retries temporary failures.

docs/integration/calling.md explains the rules. The classes are not thread-safe.
"""

import logging
import os
import signal
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path
from threading import Timer
from typing import Any, TypeVar

import grpc
from google.rpc.error_details_pb2 import ErrorInfo
from grpc_status import rpc_status

TRY_S = 5.0  # Timeout of one attempt at one node.
CALL_S = 30.0  # Timeout of a call, including its retries.
SILENCE_S = 15.0  # A stream that is silent for this long is treated as broken.

Answer = TypeVar("Answer")
log = logging.getLogger("cluster")


class Refused(Exception):
    """A failed call, with the node's reason code or else the gRPC status code."""

    def __init__(self, error: Any) -> None:
        status, info = rpc_status.from_call(error), ErrorInfo()
        for detail in status.details if status else ():
            detail.Unpack(info)  # Does nothing if the detail is not an ErrorInfo.
        self.reason = info.reason or error.code().name
        self.metadata = dict(info.metadata)
        self.is_malformed = error.code() == grpc.StatusCode.INVALID_ARGUMENT
        # A retry may succeed. Until then, the outcome of a write is unknown.
        self.is_temporary = info.reason == "OVERLOADED" or error.code() in (
            grpc.StatusCode.UNAVAILABLE,
            grpc.StatusCode.DEADLINE_EXCEEDED,
            grpc.StatusCode.CANCELLED,
            grpc.StatusCode.UNKNOWN,
        )
        super().__init__(f"{self.reason}: {error.details()}")


class OutcomeUnknown(Exception):
    """A write may or may not be applied. To find out, retry with the same request id."""

    def __init__(self, request_id: str, cause: str) -> None:
        self.request_id = request_id
        super().__init__(
            f"the outcome of request id {request_id} is unknown, "
            f"and the write may still be applied ({cause})"
        )


def interrupt_on_signals() -> None:
    """Makes SIGTERM and SIGHUP act like Ctrl-C, so that a write in flight is reported."""
    for name in ("SIGTERM", "SIGHUP"):
        number = getattr(signal, name, None)  # Windows has no SIGHUP.
        if number and signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)


class Cluster:
    """One caller's connection, to one node at a time."""

    def __init__(self, nodes: list[str], pki: Path, user: str) -> None:
        self._nodes = list(nodes)
        self._credentials = grpc.ssl_channel_credentials(
            (pki / "client-ca.pem").read_bytes(),
            (pki / "users" / f"{user}.key").read_bytes(),
            (pki / "users" / f"{user}.pem").read_bytes(),
        )
        self._connect(nodes[0])

    def call(
        self,
        method: Callable[[grpc.Channel], Callable[..., Answer]],
        request: Any,
        within_s: float = CALL_S,
    ) -> Answer:
        """Returns the response. Every attempt sends the same request id, if any."""
        patience = Patience(within_s)
        while True:
            try:
                return method(self._channel)(request, timeout=min(TRY_S, within_s))
            except grpc.RpcError as error:
                self._turn(Refused(error), patience)

    def write(
        self,
        ids: "RequestIds",
        what: str,
        method: Callable[[grpc.Channel], Callable[..., Answer]],
        request: Any,
    ) -> Answer:
        """Applies a write at most once, even across restarts of the program.

        `what` is the caller's key for this write. It must be unique and have no spaces.
        Raises `Refused` if this content was rejected, and `OutcomeUnknown` if an attempt
        may have been applied.
        """
        request.request_id = ids.of(what)
        try:
            return self.call(method, request)
        except KeyboardInterrupt:
            log.error("%s", OutcomeUnknown(request.request_id, "interrupted"))
            raise
        except Refused as refused:
            is_decided = "log_index" in refused.metadata
            if not is_decided and not refused.is_malformed:
                # `outcome: not_applied` describes the last attempt only. An earlier attempt,
                # also one before a restart of this program, may be waiting in a node's log.
                raise OutcomeUnknown(request.request_id, str(refused)) from refused
            # The ledger stores the rejection, so a corrected request needs a new id. After
            # REQUEST_ID_REUSED, keep the id: its first request may have been applied.
            if is_decided and refused.reason != "REQUEST_ID_REUSED":
                ids.forget(what)
            raise

    def stream(
        self,
        method: Callable[[grpc.Channel], Callable[..., Any]],
        request: Callable[[], Any],
        within_s: float = CALL_S,
    ) -> Iterator[Any]:
        """Yields messages until the node ends the stream.

        A broken or silent stream is reopened, possibly at another node. `request` is then
        called again, and must return a request that resumes after the last message.
        """
        patience = Patience(within_s)
        while True:
            try:
                for message in unless_silent(method(self._channel)(request())):
                    yield message
                    patience = Patience(within_s)
                return
            except grpc.RpcError as error:
                self._turn(Refused(error), patience)

    def _turn(self, refused: Refused, patience: "Patience") -> None:
        """Connects to the leader if the error names it, and otherwise to the next node.

        Raises the error if it is permanent or the deadline has passed.
        """
        if not refused.is_temporary or not patience.wait():
            raise refused
        node = self._nodes[(self._nodes.index(self._node) + 1) % len(self._nodes)]
        if refused.reason == "NOT_LEADER":
            node = refused.metadata.get("leader_address") or node
        if node not in self._nodes:
            self._nodes.append(node)
        log.warning("%s: %s; asking %s", self._node, refused, node)
        self._channel.close()
        self._connect(node)

    def _connect(self, node: str) -> None:
        self._node = node
        # Every node's TLS certificate has this name, regardless of the node's address.
        options = [("grpc.ssl_target_name_override", "carbon-registry")]
        self._channel = grpc.secure_channel(node, self._credentials, options)


class Patience:
    """A deadline for retries, with exponential backoff."""

    def __init__(self, within_s: float) -> None:
        self._until = time.monotonic() + within_s
        self._pause_s = 0.02

    def wait(self) -> bool:
        """Sleeps before a retry. Returns False if the deadline leaves no time for it."""
        if time.monotonic() + self._pause_s > self._until:
            return False
        time.sleep(self._pause_s)
        self._pause_s = min(2 * self._pause_s, 1.0)
        return True


def unless_silent(messages: Any) -> Iterator[Any]:
    """Yields a stream's messages, and cancels it after SILENCE_S without a message."""
    while True:
        silence = Timer(SILENCE_S, messages.cancel)
        silence.start()
        try:
            message = next(messages, None)
        finally:
            silence.cancel()
        if message is None:
            return
        yield message


class RequestIds:
    """Persists each request id before it is used, so that a restarted program retries
    its writes instead of booking them again."""

    def __init__(self, path: Path) -> None:
        self._path = path
        lines = path.read_text().splitlines() if path.exists() else []
        self._ids = dict(line.split() for line in lines)

    def of(self, what: str) -> str:
        if what not in self._ids:
            self._keep(self._ids | {what: uuid.uuid4().hex})
        return self._ids[what]

    def forget(self, what: str) -> None:
        self._keep({other: id for other, id in self._ids.items() if other != what})

    def _keep(self, ids: dict[str, str]) -> None:
        keep(self._path, "".join(f"{what} {id}\n" for what, id in ids.items()))
        self._ids = ids


def keep(path: Path, text: str) -> None:
    """Replaces a file atomically. A power failure leaves the old or the new content."""
    new = path.with_name(f"{path.name}.new")
    with new.open("w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    new.replace(path)
    folder = os.open(path.parent, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
