"""Calls to a cluster of nodes: follows the leader, and asks until there is an answer.

docs/integration/calling.md has the rules behind it. Not to be shared by threads.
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

TRY_S = 5.0  # One node has so long for an answer.
CALL_S = 30.0  # All of them together.
SILENCE_S = 15.0  # A stream that says nothing for so long is dead.

Answer = TypeVar("Answer")
log = logging.getLogger("cluster")


class Refused(Exception):
    """Why there is no answer: a node's reason, or what broke on the way."""

    def __init__(self, error: Any) -> None:
        status, info = rpc_status.from_call(error), ErrorInfo()
        for detail in status.details if status else ():
            detail.Unpack(info)  # Leaves it alone if the detail is something else.
        self.reason = info.reason or error.code().name
        self.metadata = dict(info.metadata)
        self.is_malformed = error.code() == grpc.StatusCode.INVALID_ARGUMENT
        # Another try may help. Until one is answered, a write may be carried out or not.
        self.is_temporary = info.reason == "OVERLOADED" or error.code() in (
            grpc.StatusCode.UNAVAILABLE,
            grpc.StatusCode.DEADLINE_EXCEEDED,
            grpc.StatusCode.CANCELLED,
            grpc.StatusCode.UNKNOWN,
        )
        super().__init__(f"{self.reason}: {error.details()}")


class OutcomeUnknown(Exception):
    """A write may or may not be applied. Only a retry with the same request id can tell."""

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
        """The answer. A write is the same write at every try: its request id says so."""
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
        """Carries out a write once, however often it is asked for. `what` is a word of the
        caller's for it, never used for another one.

        Raises `Refused` if no attempt was applied, and otherwise `OutcomeUnknown`.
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
            # The log said no, and would say it again under this id. One that belongs to
            # another request may stand for something that was carried out: it stays.
            if is_decided and refused.reason != "REQUEST_ID_REUSED":
                ids.forget(what)
            raise

    def stream(
        self,
        method: Callable[[grpc.Channel], Callable[..., Any]],
        request: Callable[[], Any],
        within_s: float = CALL_S,
    ) -> Iterator[Any]:
        """Messages until the node ends the stream.

        One that breaks or falls silent is opened anew, maybe elsewhere: `request` is
        called again and has to ask for what follows the last message.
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
        """Goes to the leader if the node named it, else to the next node."""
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
        # Every node's certificate has this name, whatever its address.
        options = [("grpc.ssl_target_name_override", "carbon-registry")]
        self._channel = grpc.secure_channel(node, self._credentials, options)


class Patience:
    """How long to go on, with pauses that grow."""

    def __init__(self, within_s: float) -> None:
        self._until = time.monotonic() + within_s
        self._pause_s = 0.02

    def wait(self) -> bool:
        """Whether there is time for another try, once it is time for it."""
        if time.monotonic() + self._pause_s > self._until:
            return False
        time.sleep(self._pause_s)
        self._pause_s = min(2 * self._pause_s, 1.0)
        return True


def unless_silent(messages: Any) -> Iterator[Any]:
    """A stream's messages; it is cancelled when none comes for too long."""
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
    """Ids of writes, on the disk before they are used: a program that starts again asks
    for the same writes, not for others like them."""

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
    """Writes a file that is whole, the old or the new one, whenever the power fails."""
    new = path.with_name(f"{path.name}.new")
    with new.open("w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    new.replace(path)
    folder = os.open(path.parent, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)
