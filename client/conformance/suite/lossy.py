"""Proxies in front of real nodes that lose responses. A node executes each request, but
the caller may never learn the result."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from enum import Enum, auto
from pathlib import Path
from threading import Event, Lock
from typing import Any, NoReturn, Self

import grpc
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

DETAILS = "grpc-status-details-bin"
CLUSTER_ID, RECOVERY_EPOCH = "cluster-id", "recovery-epoch"
FORWARDED_HEADERS = (CLUSTER_ID, RECOVERY_EPOCH, "signature-bin", DETAILS)
CHANNEL_OPTIONS = [
    ("grpc.ssl_target_name_override", "carbon-registry"),
    ("grpc.enable_http_proxy", 0),
    ("grpc.initial_reconnect_backoff_ms", 200),
    ("grpc.max_reconnect_backoff_ms", 200),
]


class Fault(Enum):
    """What the caller receives in place of one response message."""

    PASS = auto()  # The message itself.
    BREAK = auto()  # UNAVAILABLE, as from a broken connection.
    SILENCE = auto()  # Nothing more, although the connection stays open.
    END = auto()  # The regular end of the stream.
    SHUTDOWN = auto()  # The connection breaks, and all proxies refuse new connections.
    CANCEL = auto()
    INTERNAL = auto()
    DENY = auto()  # The refusal of a revoked TLS certificate.
    NO_QUORUM = auto()  # A refusal that says `outcome: not_applied`.
    OVERLOADED = auto()
    OUTCOME_UNKNOWN = auto()


# The status code, the reason code and the `outcome` of each fault that is an error.
ERRORS = {
    Fault.BREAK: (grpc.StatusCode.UNAVAILABLE, "", ""),
    Fault.CANCEL: (grpc.StatusCode.CANCELLED, "", ""),
    Fault.INTERNAL: (grpc.StatusCode.INTERNAL, "", ""),
    Fault.DENY: (grpc.StatusCode.PERMISSION_DENIED, "", ""),
    Fault.NO_QUORUM: (grpc.StatusCode.UNAVAILABLE, "NO_QUORUM", "not_applied"),
    Fault.OVERLOADED: (grpc.StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", "not_applied"),
    Fault.OUTCOME_UNKNOWN: (grpc.StatusCode.UNAVAILABLE, "OUTCOME_UNKNOWN", "unknown"),
}


def always(fault: Fault) -> list[Fault]:
    """Returns more faults than a client can use up."""
    return [fault] * 100_000


@dataclass
class Call:
    method: str
    headers: dict[str, Any]


class LossyNodes:
    """One proxy for each node, for one program.

    `faults` lists, by method name, what happens to the next response messages of any
    proxy. Messages after the end of the list arrive. The proxies present `certificate`,
    or a node's own TLS certificate by default.
    """

    def __init__(
        self,
        nodes: list[str],
        pki: Path,
        faults: dict[str, list[Fault]] | None = None,
        certificate: bytes | None = None,
    ) -> None:
        self.faults = {} if faults is None else faults
        self.injected: list[Fault] = []  # The faults so far, other than PASS.
        self.calls: list[Call] = []
        self.silent = Event()  # Set when a response has been replaced by silence.
        self.redirect: str | None = (
            None  # A node that gets all new calls, without faults.
        )
        self.epoch_offset = 0  # Callers see the nodes' recovery epoch plus this number.
        self.request_suffix: dict[str, bytes] = {}  # Appended to a method's requests.
        self._lock = Lock()
        self._pki = pki
        self._servers = []
        self._channels: dict[tuple[str, str], grpc.Channel] = {}
        self._proxy_of: dict[str, str] = {}
        own = node_certificate(pki)
        pair = (own.with_suffix(".key").read_bytes(), certificate or own.read_bytes())
        credentials = grpc.ssl_server_credentials(
            [pair], (pki / "client-ca.pem").read_bytes(), require_client_auth=True
        )
        # Like a node, a proxy allows pings every two seconds.
        pings = [
            ("grpc.http2.max_ping_strikes", 0),
            ("grpc.keepalive_permit_without_calls", 1),
        ]
        for node in nodes:
            server = grpc.server(
                ThreadPoolExecutor(16), [Relay(self, node)], options=pings
            )
            port = server.add_secure_port("127.0.0.1:0", credentials)
            server.start()
            self._servers.append(server)
            self._proxy_of[node] = f"127.0.0.1:{port}"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def addresses(self) -> list[str]:
        return list(self._proxy_of.values())

    def close(self) -> None:
        for stopped in self.stop_listening():
            stopped.wait()
        with self._lock:
            for channel in self._channels.values():
                channel.close()

    def stop_listening(self) -> list[Event]:
        return [server.stop(grace=0) for server in self._servers]

    def next_fault(self, method: str) -> Fault:
        with self._lock:
            remaining = self.faults.get(method)
            fault = remaining.pop(0) if remaining else Fault.PASS
            if fault is not Fault.PASS:
                self.injected.append(fault)
            return fault

    def channel(self, node: str, user: str) -> grpc.Channel:
        """Returns a channel to a node, with the TLS certificate of a user."""
        key = (node, user)
        with self._lock:
            if key not in self._channels:
                credentials = grpc.ssl_channel_credentials(
                    (self._pki / "client-ca.pem").read_bytes(),
                    (self._pki / "users" / f"{user}.key").read_bytes(),
                    (self._pki / "users" / f"{user}.pem").read_bytes(),
                )
                channel = grpc.secure_channel(key[0], credentials, CHANNEL_OPTIONS)
                self._channels[key] = channel
            return self._channels[key]

    def translate(self, metadata: Any, to_caller: bool) -> tuple[tuple[str, Any], ...]:
        """Returns the headers to forward to a caller or to a node."""
        headers = {k: v for k, v in metadata or () if k in FORWARDED_HEADERS}
        if self.epoch_offset and RECOVERY_EPOCH in headers:
            offset = self.epoch_offset if to_caller else -self.epoch_offset
            headers[RECOVERY_EPOCH] = str(int(headers[RECOVERY_EPOCH]) + offset)
        if DETAILS in headers:
            headers[DETAILS] = self._translate_details(headers[DETAILS])
        return tuple(headers.items())

    def _translate_details(self, details: bytes) -> bytes:
        status, info = Status.FromString(details), ErrorInfo()
        for detail in status.details:
            if not detail.Unpack(info):
                continue
            if leader := info.metadata.get("leader_address"):
                info.metadata["leader_address"] = self._proxy_of.get(leader, "")
            if epoch := info.metadata.get("recovery_epoch"):
                info.metadata["recovery_epoch"] = str(int(epoch) + self.epoch_offset)
            detail.Pack(info)
        return status.SerializeToString()


class Relay(grpc.GenericRpcHandler):
    """Forwards every call to one node as the same caller, without decoding messages."""

    def __init__(self, nodes: LossyNodes, node: str) -> None:
        self._nodes = nodes
        self._node = node

    def service(
        self, call: grpc.HandlerCallDetails
    ) -> "grpc.RpcMethodHandler[Any, Any]":
        # On the wire, a single message is a stream of one message.
        return grpc.stream_stream_rpc_method_handler(
            lambda requests, context: self._responses(call.method, requests, context)
        )

    def _responses(
        self, path: str, requests: Iterator[bytes], context: grpc.ServicerContext
    ) -> Iterator[bytes]:
        nodes, method = self._nodes, path.rsplit("/")[-1]
        nodes.calls.append(Call(method, dict(context.invocation_metadata())))
        suffix = nodes.request_suffix.get(method, b"")
        redirect = nodes.redirect
        channel = nodes.channel(redirect or self._node, caller(context))
        forward: Any = channel.stream_stream(path, None, None)
        call = forward(
            (request + suffix for request in requests),
            metadata=nodes.translate(context.invocation_metadata(), to_caller=False),
        )
        abandoned = Event()
        if not (
            context.add_callback(abandoned.set) and context.add_callback(call.cancel)
        ):
            call.cancel()
            return
        try:
            if headers := nodes.translate(call.initial_metadata(), to_caller=True):
                context.send_initial_metadata(headers)
            for response in call:
                fault = Fault.PASS if redirect else nodes.next_fault(method)
                if fault in ERRORS:
                    abort(context, *ERRORS[fault])
                if fault is Fault.SHUTDOWN:
                    nodes.stop_listening()
                    abandoned.wait()
                if fault is Fault.SILENCE:
                    nodes.silent.set()
                    abandoned.wait()
                if fault is not Fault.PASS:
                    return
                yield response
        except grpc.RpcError:
            trailers = nodes.translate(call.trailing_metadata(), to_caller=True)
            context.set_trailing_metadata(trailers)
            context.abort(call.code(), call.details() or "")


def node_certificate(pki: Path) -> Path:
    return min((pki / "nodes").iterdir()) / "client.pem"


def caller(context: grpc.ServicerContext) -> str:
    """Returns the name of the caller's files, such as `bank-102`."""
    names: Any = context.auth_context()["x509_subject_alternative_name"]
    [uri] = [name.decode() for name in names]
    return "-".join(uri.split("/")[-2:])


def abort(
    context: grpc.ServicerContext, code: grpc.StatusCode, reason: str, outcome: str
) -> NoReturn:
    message = "a fault that the test injected"
    if reason:
        status = Status(code=code.value[0], message=message)
        status.details.add().Pack(
            ErrorInfo(
                reason=reason, domain="carbon-registry", metadata={"outcome": outcome}
            )
        )
        context.set_trailing_metadata(((DETAILS, status.SerializeToString()),))
    context.abort(code, message)
