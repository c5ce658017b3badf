"""The settings and the state that the blocking client and the asyncio client have in common."""

import copy
from collections.abc import Iterable
from dataclasses import replace
from typing import Self

from carbon_registry.identity import Identity
from carbon_registry.transport.io import Io
from carbon_registry.transport.nodes import SERVER_NAME, Nodes
from carbon_registry.transport.session import Service, Session, Timeouts


class Client(Service):
    """The base class of `Registry` and `AsyncRegistry`."""

    _io_type: type[Io]

    def __init__(
        self,
        endpoints: str | Iterable[str],
        identity: Identity,
        *,
        cluster_id: str | None = None,
        timeouts: Timeouts | None = None,
        server_name: str = SERVER_NAME,
        learns_nodes: bool = True,
    ) -> None:
        """Prepares a client, which connects at its first call.

        endpoints: The nodes as `host:port`, the nearest first. A string separates them by commas.
        cluster_id: The intended cluster. By default, the client adopts the id in the first
            response. Nodes of any other cluster, such as a restored copy, refuse every call.
        server_name: The DNS name that the nodes' TLS certificates must contain.
        learns_nodes: Whether to follow a leader whose address is not among `endpoints`.
        """
        addresses = endpoints.split(",") if isinstance(endpoints, str) else endpoints
        timeouts = timeouts or Timeouts()
        nodes = Nodes(
            [address.strip() for address in addresses],
            identity,
            self._io_type(),
            cluster_id=cluster_id,
            server_name=server_name,
            connect_timeout=timeouts.connect,
            learns_nodes=learns_nodes,
        )
        super().__init__(Session(nodes, timeouts))

    @property
    def cluster_id(self) -> str | None:
        """The cluster's id, once it is known. Save it together with a feed's position."""
        return self._session.nodes.cluster_id

    @property
    def recovery_epoch(self) -> int:
        """The highest recovery epoch in any response. It is 0 before the first failover."""
        return self._session.nodes.recovery_epoch

    def with_timeout(self, seconds: float) -> Self:
        """Returns a client with another timeout per call, which shares these connections.

        With `math.inf`, a feed waits indefinitely for the cluster to return.
        """
        other = copy.copy(self)
        other._session = Session(self._session.nodes, replace(self._session.timeouts, call=seconds))
        return other

    def renew(self, identity: Identity) -> None:
        """Switches to a renewed TLS certificate, or to newer revocation lists.

        Calls in flight finish on the old connections. The old identity's revocation lists stay in
        force until later editions replace them.
        """
        self._session.nodes.renew(identity)
