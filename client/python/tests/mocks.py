"""Mock nodes on loopback, with real TLS. A test scripts each node's responses."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path
from threading import Event
from typing import Any, TypeAlias

import grpc
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from google.protobuf.message import Message
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status
from grpc import StatusCode

from carbon_registry import Identity, Signer
from carbon_registry.v1.settlement_pb2 import Refusal

WAIT_TIMEOUT = 60


def key_pem(key: ec.EllipticCurvePrivateKey | Ed25519PrivateKey) -> bytes:
    formats = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    return key.private_bytes(*formats, serialization.NoEncryption())


class Authority:
    """A CA with its files in `folder`. It is an intermediate CA if it has a `root`."""

    def __init__(self, folder: Path, root: "Authority | None" = None) -> None:
        self._folder = folder
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = "Intermediate CA" if root else "CA"
        self.pem = (root or self)._sign(self._name, self._key, x509.BasicConstraints(True, None), 1)
        (folder / "client-ca.pem").write_bytes(self.pem)
        (folder / "users").mkdir()

    def issue(self, name: str, days: int = 1) -> tuple[bytes, bytes]:
        """Returns a key and its certificate, which expires in `days` days."""
        key = ec.generate_private_key(ec.SECP256R1())
        names = x509.SubjectAlternativeName([x509.DNSName(name)])
        return key_pem(key), self._sign(name, key, names, days)

    def identity(self, user: str, days: int = 1, signer: Signer | None = None) -> Identity:
        for suffix, content in zip(("key", "pem"), self.issue(user, days), strict=True):
            (self._folder / "users" / f"{user}.{suffix}").write_bytes(content)
        return Identity.from_pki(self._folder, user, signer=signer)

    def revocation_list(self, *certificates: bytes, age_days: int = 0) -> bytes:
        """Returns a list in PEM that was issued `age_days` days ago, and was valid for a day."""
        issued_at = datetime.now(UTC) - timedelta(days=age_days)
        builder = x509.CertificateRevocationListBuilder(
            x509.Name.from_rfc4514_string(f"CN={self._name}"),
            last_update=issued_at,
            next_update=issued_at + timedelta(days=1),
        )
        for pem in certificates:
            serial = x509.load_pem_x509_certificate(pem).serial_number
            entry = x509.RevokedCertificateBuilder(serial, issued_at).build()
            builder = builder.add_revoked_certificate(entry)
        return builder.sign(self._key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)

    def _sign(
        self, name: str, key: ec.EllipticCurvePrivateKey, extension: x509.ExtensionType, days: int
    ) -> bytes:
        now = datetime.now(UTC)
        certificate = x509.CertificateBuilder(
            issuer_name=x509.Name.from_rfc4514_string(f"CN={self._name}"),
            subject_name=x509.Name.from_rfc4514_string(f"CN={name}"),
            public_key=key.public_key(),
            serial_number=x509.random_serial_number(),
            not_valid_before=now - timedelta(days=9),
            not_valid_after=now + timedelta(days=days),
        ).add_extension(extension, critical=False)
        return certificate.sign(self._key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


@dataclass(frozen=True)
class Error:
    """Ends a call with a status. Without a reason, the status has no `ErrorInfo`."""

    code: StatusCode
    reason: str = ""
    metadata: Mapping[str, str] = field(default_factory=dict)
    message: str = "scripted"

    def details(self) -> bytes:
        status = Status(code=self.code.value[0], message=self.message)
        info = ErrorInfo(reason=self.reason, domain="carbon-registry", metadata=self.metadata)
        status.details.add().Pack(info)
        return status.SerializeToString()

    def refusal(self) -> Refusal:
        return Refusal(code=self.code.value[0], message=self.message, status=self.details())


def not_applied(reason: str, **metadata: str) -> Error:
    return Error(StatusCode.UNAVAILABLE, reason, {"outcome": "not_applied", **metadata})


BROKEN = Error(StatusCode.UNAVAILABLE)
STORED_REJECTION = Error(StatusCode.FAILED_PRECONDITION, "CASH_SHORT", {"log_index": "7"})


class Silence:
    """Sends nothing more, until the caller gives up."""


Step: TypeAlias = Message | Error | Silence
Response: TypeAlias = Step | list[Step] | Callable[[Iterator[bytes]], Iterable[Step]]


@dataclass
class Received:
    method: str
    headers: dict[str, str | bytes]
    caller: str
    request: bytes


class Node(grpc.GenericRpcHandler):
    """Gives one response per call. The last response repeats."""

    def __init__(self, authority: Authority, pair: tuple[bytes, bytes], port: int = 0) -> None:
        self.responses: list[Response] = []
        self.headers = {"cluster-id": "original"}
        self.calls: list[Received] = []
        self.is_silent = Event()
        self.was_cancelled = Event()
        options = [("grpc.http2.max_ping_strikes", 0), ("grpc.so_reuseport", 0)]
        self._server = grpc.server(ThreadPoolExecutor(8), [self], options=options)
        credentials = grpc.ssl_server_credentials([pair], authority.pem, require_client_auth=True)
        self.port = self._server.add_secure_port(f"127.0.0.1:{port}", credentials)
        self.address = f"127.0.0.1:{self.port}"
        self._server.start()

    def stop(self) -> None:
        self._server.stop(0).wait()

    def service(self, details: grpc.HandlerCallDetails) -> "grpc.RpcMethodHandler[bytes, bytes]":
        name = details.method.rpartition("/")[2]
        return grpc.stream_stream_rpc_method_handler(
            lambda requests, context: self._respond(name, requests, context)
        )

    def _respond(
        self, name: str, requests: Iterator[bytes], context: grpc.ServicerContext
    ) -> Iterator[bytes]:
        ended = Event()
        context.add_callback(ended.set)
        names: Any = context.auth_context()["x509_common_name"]
        headers = {key: value for key, value in context.invocation_metadata()}
        self.calls.append(call := Received(name, headers, names[0].decode(), next(requests)))
        response = self.responses.pop(0) if len(self.responses) > 1 else self.responses[0]
        if callable(response):
            steps = response(_prepend(call.request, requests))
        else:
            steps = response if isinstance(response, list) else [response]
        own_headers = tuple(self.headers.items())
        # Like a node, the mock puts its headers among the trailers if it refuses immediately.
        if not isinstance(response, Error | Silence):
            context.send_initial_metadata(own_headers)
            own_headers = ()
        for step in steps:
            if isinstance(step, Silence):
                self.is_silent.set()
                ended.wait()
                self.was_cancelled.set()
                return
            if isinstance(step, Error):
                details = (("grpc-status-details-bin", step.details()),) if step.reason else ()
                context.set_trailing_metadata((*own_headers, *details))
                context.abort(step.code, step.message)
            yield step.SerializeToString()


def _prepend(first: bytes, others: Iterator[bytes]) -> Iterator[bytes]:
    yield first
    yield from others


class Nodes:
    """Starts a test's nodes and stops them afterwards."""

    def __init__(self, authority: Authority) -> None:
        self.authority = authority
        self.started: list[Node] = []

    def start(
        self, *responses: Response, pair: tuple[bytes, bytes] | None = None, port: int = 0
    ) -> Node:
        node = Node(self.authority, pair or self.authority.issue("carbon-registry"), port)
        node.responses += responses
        self.started.append(node)
        return node
