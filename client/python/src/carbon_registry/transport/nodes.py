"""One channel per node, and what the client has learned about the cluster."""

import logging
import re
import time
from collections.abc import Container, Iterable
from threading import Event, Lock
from typing import Any

from carbon_registry.errors import SetupError
from carbon_registry.identity import Identity
from carbon_registry.transport.io import Headers, Io
from carbon_registry.transport.trust import Trust

SERVER_NAME = "carbon-registry"
"""The DNS name in every node's TLS certificate."""

_MAX_NODES = 64
_MAX_PORT = 65_535
# How long a node is tried last after it failed to respond in time.
_SLOW_NODE_PENALTY_INTERVAL = 10.0
_ADDRESS = re.compile(r"(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):[0-9]{1,5}")
_CHANNEL_OPTIONS = (
    ("grpc.keepalive_time_ms", 2_000),
    ("grpc.keepalive_timeout_ms", 3_000),
    ("grpc.http2.ping_timeout_ms", 3_000),
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    # A long statement exceeds gRPC's default limit of 4 MiB.
    ("grpc.max_receive_message_length", -1),
    # A retry inside gRPC would hide an attempt that may have been applied.
    ("grpc.enable_retries", 0),
    ("grpc.service_config_disable_resolution", 1),
    ("grpc.enable_http_proxy", 0),
    ("grpc.use_local_subchannel_pool", 1),
)

_log = logging.getLogger("carbon_registry")


def _address_problem(address: str) -> str | None:
    """Returns the reason why no node can have this address, or `None` if the address is valid."""
    if not _ADDRESS.fullmatch(address):
        return f"the endpoint {address!r} must have the form host:port"
    if not 0 < int(address.rpartition(":")[2]) <= _MAX_PORT:
        return f"the port of {address!r} must be between 1 and {_MAX_PORT}"
    return None


class Nodes:
    """The nodes of one cluster. Every method is thread-safe."""

    def __init__(
        self,
        addresses: list[str],
        identity: Identity,
        io: Io,
        *,
        cluster_id: str | None,
        server_name: str,
        connect_timeout: float,
        learns_nodes: bool,
    ) -> None:
        if not addresses:
            raise SetupError("no node address (endpoint) was given")
        for address in addresses:
            if problem := _address_problem(address):
                raise SetupError(problem)
        if cluster_id is not None and not re.fullmatch(r"[ -~]+", cluster_id):
            raise SetupError(f"the cluster id {cluster_id!r} must be printable ASCII")
        self.addresses = tuple(dict.fromkeys(addresses))
        self.trust = Trust(identity, server_name)
        self.io = io
        self.cluster_id = cluster_id
        self.recovery_epoch = 0
        self.closed = Event()
        self._learns_nodes = learns_nodes
        self._options = (
            *_CHANNEL_OPTIONS,
            ("grpc.ssl_target_name_override", server_name),
            # Despite its name, this option is the time that gRPC allows for connecting.
            ("grpc.min_reconnect_backoff_ms", max(100, int(connect_timeout * 1_000))),
        )
        self._lock = Lock()
        # Each node's channel, and the credentials with which it was opened.
        self._channels: dict[str, tuple[Any, object]] = {}
        self._replaced_channels: list[Any] = []
        self._slow_until: dict[str, float] = {}
        # The node for the next read (False), and the presumed leader (True).
        self._current = {False: addresses[0], True: addresses[0]}

    @property
    def identity(self) -> Identity:
        return self.trust.identity

    def pick(self, needs_leader: bool) -> tuple[str, Any] | None:
        """Returns the node for the next attempt and its channel, or `None` if the client is closed.

        The channel is `None` if the node's TLS certificate must be checked first.
        """
        with self._lock:
            if self.closed.is_set():
                return None
            address = self._current[needs_leader]
            if not needs_leader and self._is_slow(address):
                address = self._current[False] = self._after(address)
            if (credentials := self.trust.credentials(address)) is None:
                return address, None
            if address in self._channels and self._channels[address][1] is not credentials:
                self._replaced_channels.append(self._channels.pop(address)[0])
            if address not in self._channels:
                channel = self.io.open_channel(f"dns:///{address}", credentials, self._options)
                self._channels[address] = channel, credentials
            return address, self._channels[address][0]

    def move_on(self, needs_leader: bool, failed: str, leader: str = "") -> bool:
        """Moves to the node `leader`, or else to the next node. Returns whether `leader` is used."""
        with self._lock:
            is_new = leader not in self.addresses and not _address_problem(leader)
            if is_new and self._learns_nodes and len(self.addresses) < _MAX_NODES:
                self.addresses += (leader,)
            follows = leader in self.addresses and leader != failed
            # If a concurrent call has already moved on, moving again would skip a node.
            if self._current[needs_leader] == failed:
                self._current[needs_leader] = leader if follows else self._after(failed)
            return follows

    def set_slow(self, address: str, is_slow: bool) -> None:
        with self._lock:
            self._slow_until[address] = time.monotonic() + _SLOW_NODE_PENALTY_INTERVAL * is_slow

    def readmit_if_needed(self, unreachable: Container[str]) -> None:
        """Clears the oldest mark of slowness if every node is slow or unreachable.

        A call would otherwise try only the unreachable nodes until a mark expires.
        """
        with self._lock:
            slow = [address for address in self.addresses if self._is_slow(address)]
            if slow and all(it in slow or it in unreachable for it in self.addresses):
                del self._slow_until[min(slow, key=self._slow_until.__getitem__)]

    def headers(self) -> Headers:
        """Returns the headers with which an outdated or restored node recognizes its mistake."""
        headers = {"cluster-id": self.cluster_id, "recovery-epoch": self.recovery_epoch}
        return tuple((name, str(value)) for name, value in headers.items() if value)

    def learn(self, metadata: Iterable[tuple[str, str | bytes]]) -> None:
        """Records the cluster id and the recovery epoch in a response's metadata."""
        headers = {name: value for name, value in metadata if isinstance(value, str)}
        cluster_id, epoch = headers.get("cluster-id"), headers.get("recovery-epoch", "")
        with self._lock:
            self.cluster_id = self.cluster_id or cluster_id
            # Another cluster's epoch would make this cluster's nodes refuse every call.
            is_same_cluster = cluster_id in (None, self.cluster_id)
            if is_same_cluster and epoch.isdecimal() and int(epoch) > self.recovery_epoch:
                self.recovery_epoch = int(epoch)
                _log.info("the cluster has failed over, and is in recovery epoch %s", epoch)

    def renew(self, identity: Identity) -> None:
        with self._lock:
            self.trust = Trust(identity, self.trust.server_name, self.trust.lists)
            self._replaced_channels += [channel for channel, _ in self._channels.values()]
            self._channels = {}

    async def close(self) -> None:
        with self._lock:
            self.closed.set()
            channels = [channel for channel, _ in self._channels.values()] + self._replaced_channels
            self._channels, self._replaced_channels = {}, []
        for channel in channels:
            await self.io.close_channel(channel)

    def _is_slow(self, address: str) -> bool:
        return time.monotonic() < self._slow_until.get(address, 0.0)

    def _after(self, address: str) -> str:
        index = self.addresses.index(address)
        others = self.addresses[index + 1 :] + self.addresses[:index] or (address,)
        return next((other for other in others if not self._is_slow(other)), others[0])
