"""A way to the nodes on which answers get lost: the node has carried out what it was asked,
and the caller does not hear of it."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event, Lock
from typing import Any

import grpc
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

DETAILS = "grpc-status-details-bin"

PASS = "pass"  # The answer arrives.
BREAK = "break"  # The connection breaks in place of the answer.
SILENCE = "silence"  # Nothing comes any more, and nothing breaks.
DENY = "deny"  # A refusal without a log index comes in place of the answer.


class LossyNodes:
    """A stand-in for each node, for one program. `faults` says by method what becomes of
    its answers, one after the other; later ones arrive."""

    def __init__(
        self, nodes: list[str], pki: Path, faults: dict[str, list[str]]
    ) -> None:
        self.faults = faults
        self.silent = Event()  # Set once something was answered with silence.
        self._lock = Lock()
        self._pki = pki
        self._servers = []
        self._stands_for: dict[str, str] = {}
        for node in nodes:
            server = grpc.server(ThreadPoolExecutor(16))
            server.add_generic_rpc_handlers([Relay(self, node)])
            port = server.add_secure_port("127.0.0.1:0", self._server_credentials())
            server.start()
            self._servers.append(server)
            self._stands_for[node] = f"127.0.0.1:{port}"

    @property
    def addresses(self) -> list[str]:
        return list(self._stands_for.values())

    def close(self) -> None:
        for stopped in [server.stop(grace=0) for server in self._servers]:
            stopped.wait()

    def fault(self, method: str) -> str:
        with self._lock:
            left = self.faults.get(method)
            return left.pop(0) if left else PASS

    def caller_credentials(self, user: str) -> grpc.ChannelCredentials:
        return grpc.ssl_channel_credentials(
            (self._pki / "client-ca.pem").read_bytes(),
            (self._pki / "users" / f"{user}.key").read_bytes(),
            (self._pki / "users" / f"{user}.pem").read_bytes(),
        )

    def _server_credentials(self) -> grpc.ServerCredentials:
        node = next((self._pki / "nodes").iterdir())
        pair = (
            (node / "client.key").read_bytes(),
            (node / "client.pem").read_bytes(),
        )
        authority = (self._pki / "client-ca.pem").read_bytes()
        return grpc.ssl_server_credentials([pair], authority, require_client_auth=True)

    def readdressed(self, metadata: Any) -> tuple[tuple[str, bytes], ...]:
        """The details of an error; a leader is named by its stand-in."""
        details = dict(metadata or ()).get(DETAILS)
        if details is None:
            return ()
        status, info = Status.FromString(details), ErrorInfo()
        for detail in status.details:
            if detail.Unpack(info) and "leader_address" in info.metadata:
                leader = info.metadata["leader_address"]
                info.metadata["leader_address"] = self._stands_for.get(leader, leader)
                detail.Pack(info)
        return ((DETAILS, status.SerializeToString()),)


class Relay(grpc.GenericRpcHandler):
    """Hands every call on to one node, as the same caller and without reading it."""

    def __init__(self, nodes: LossyNodes, node: str) -> None:
        self._nodes = nodes
        self._node = node
        self._channels: dict[str, grpc.Channel] = {}

    def service(self, call: grpc.HandlerCallDetails) -> grpc.RpcMethodHandler:
        # On the wire a single message is a stream of one.
        return grpc.stream_stream_rpc_method_handler(
            lambda requests, context: self._answers(call.method, requests, context)
        )

    def _answers(
        self, method: str, requests: Iterator[bytes], context: grpc.ServicerContext
    ) -> Iterator[bytes]:
        given_up = Event()
        call = self._channel(context).stream_stream(method, None, None)(requests)
        context.add_callback(given_up.set)
        context.add_callback(call.cancel)
        try:
            for answer in call:
                fault = self._nodes.fault(method.rsplit("/")[-1])
                if fault == SILENCE:
                    self._nodes.silent.set()
                    given_up.wait()
                    return
                if fault == BREAK:
                    context.abort(grpc.StatusCode.UNAVAILABLE, "the connection broke")
                if fault == DENY:
                    context.abort(grpc.StatusCode.PERMISSION_DENIED, "revoked")
                yield answer
        except grpc.RpcError as error:
            context.set_trailing_metadata(
                self._nodes.readdressed(error.trailing_metadata())
            )
            context.abort(error.code(), error.details() or "")

    def _channel(self, context: grpc.ServicerContext) -> grpc.Channel:
        names: Any = context.auth_context()["x509_subject_alternative_name"]
        [uri] = [name.decode() for name in names]
        user = "-".join(uri.split("/")[-2:])
        if user not in self._channels:
            self._channels[user] = grpc.secure_channel(
                self._node,
                self._nodes.caller_credentials(user),
                [("grpc.ssl_target_name_override", "carbon-registry")],
            )
        return self._channels[user]
