"""Decides which TLS certificates gRPC accepts from the nodes.

gRPC for Python can neither read a revocation list nor show a node's certificate. If there is a
list, the client therefore fetches each node's certificate with the `ssl` module and checks it.
gRPC then trusts only the certificates that passed, instead of their CA. A revoked node thus gains
nothing by relaying the check to another node, or by taking over an address later.
"""

import socket
import ssl
import sys
import time
from threading import Lock
from typing import Any

import grpc
from cryptography import x509

from carbon_registry.identity import Identity, encode_certificates
from carbon_registry.revocation import RevocationLists, is_revoked, newest_editions
from carbon_registry.transport.failure import NodeUnchecked

_READ_SIZE = 16_384


class Trust:
    """The trusted certificates for one identity. Every method is thread-safe."""

    def __init__(
        self, identity: Identity, server_name: str, earlier_lists: RevocationLists = ()
    ) -> None:
        self.identity = identity
        self.server_name = server_name
        self.lists = newest_editions(earlier_lists + identity.revocation_lists)
        # The certificates of the nodes that passed the check. Several nodes may share an address.
        self._accepted: tuple[x509.Certificate, ...] = ()
        self._ca_credentials = identity.credentials(identity.authorities)
        self._credentials: dict[str, grpc.ChannelCredentials] = {}
        self._trusted_at: dict[str, tuple[x509.Certificate, ...]] = {}
        self._checked: set[str] = set()
        self._lock = Lock()
        self._address_locks: dict[str, Lock] = {}
        self._last_failures: dict[str, tuple[float, NodeUnchecked]] = {}

    def credentials(self, address: str) -> grpc.ChannelCredentials | None:
        """Returns the credentials for a node, or `None` if the node must be checked first."""
        if not self.lists:
            return self._ca_credentials
        return self._credentials[address] if address in self._checked else None

    def check_again(self, address: str) -> None:
        """Requires a new check, because the node has presented a certificate that gRPC refused."""
        self._checked.discard(address)

    def check(self, address: str, started_at: float, deadline: float) -> None:
        """Checks a node's certificate, or raises `NodeUnchecked`. Concurrent calls share a check."""
        lock = self._address_locks.setdefault(address, Lock())
        if not lock.acquire(timeout=max(0.0, deadline - time.monotonic())):
            raise NodeUnchecked("timed out", is_slow=True)
        try:
            if address in self._checked:
                return
            if (last := self._last_failures.get(address)) and last[0] > started_at:
                raise last[1]
            try:
                self._accept(address, self._valid_certificate(address, deadline))
            except NodeUnchecked as error:
                self._last_failures[address] = time.monotonic(), error
                raise
        finally:
            lock.release()

    def _accept(self, address: str, certificate: x509.Certificate) -> None:
        with self._lock:
            if certificate not in self._accepted:
                self._accepted += (certificate,)
            # New credentials need a new channel, so they are made only for a new certificate.
            if certificate not in self._trusted_at.get(address, ()):
                self._trusted_at[address] = self._accepted
                self._credentials[address] = self.identity.credentials(self._accepted)
            self._checked.add(address)

    def _valid_certificate(self, address: str, deadline: float) -> x509.Certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # Like gRPC, accept a CA file that has an intermediate CA without its root.
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        context.set_alpn_protocols(["h2"])
        try:
            authorities = encode_certificates(self.identity.authorities)
            context.load_verify_locations(cadata=authorities.decode())
            certificate, *issuers = _fetch_chain(context, address, self.server_name, deadline)
        except (OSError, ValueError) as error:
            raise NodeUnchecked(str(error), is_slow=isinstance(error, TimeoutError)) from None
        if is_revoked(certificate, self.lists, [*issuers, *self.identity.authorities]):
            subject = certificate.subject.rfc4514_string()
            raise NodeUnchecked(f"{subject} is revoked: tell the registry's operators")
        return certificate


def _fetch_chain(
    context: ssl.SSLContext, address: str, server_name: str, deadline: float
) -> list[x509.Certificate]:
    """Returns a node's verified chain. The connection ends before the caller identifies itself."""

    def time_left() -> float:
        if (seconds := deadline - time.monotonic()) <= 0:
            raise TimeoutError("timed out")
        return seconds

    host, _, port = address.rpartition(":")
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = context.wrap_bio(incoming, outgoing, server_hostname=server_name)
    with socket.create_connection((host.strip("[]"), int(port)), time_left()) as connection:
        while True:
            try:
                tls.do_handshake()
                return _verified_chain(tls)
            except ssl.SSLWantReadError:
                connection.settimeout(time_left())
                connection.sendall(outgoing.read())
                if not (received := connection.recv(_READ_SIZE)):
                    raise ConnectionError("the node closed the connection") from None
                incoming.write(received)


def _verified_chain(tls: Any) -> list[x509.Certificate]:
    if sys.version_info >= (3, 13):
        return [x509.load_der_x509_certificate(der) for der in tls.get_verified_chain()]
    # Before Python 3.13, only the inner object has this method.
    chain = tls._sslobj.get_verified_chain()
    return [x509.load_pem_x509_certificate(it.public_bytes().encode()) for it in chain]
