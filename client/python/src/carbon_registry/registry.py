"""The client of one cluster."""

import copy
from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Self, TypeVar

import grpc

from carbon_registry.identity import Identity
from carbon_registry.services import Services
from carbon_registry.transport import unary
from carbon_registry.transport.attempts import Attempts
from carbon_registry.transport.method import Kind
from carbon_registry.transport.nodes import SERVER_NAME, Nodes
from carbon_registry.transport.session import Session, Timeouts

Request = TypeVar("Request")
Reply = TypeVar("Reply")


class Registry(Services):
    """A connection to a cluster that follows the leader and retries temporary failures.

    Each gRPC service is a property, so `CashService.Deposit` is `registry.cash.deposit`. Threads
    may share a client. A process that was forked needs a client of its own.
    """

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
        """Switches to a renewed TLS certificate. Calls in flight finish on the old connections."""
        self._session.nodes.renew(identity)

    def call(
        self,
        bind: Callable[[grpc.Channel], "grpc.UnaryUnaryMultiCallable[Request, Reply]"],
        request: Request,
    ) -> Reply:
        """Performs a read through your own gRPC stub, with this client's retries and headers.

        For example: `registry.call(lambda channel: HealthStub(channel).Check, request)`.
        Use the services' methods for writes, because only they report an unknown outcome.
        """
        if hasattr(request, "request_id"):
            raise ValueError("`call` is for reads only: send a write with its service's method")
        return unary.retry(
            Attempts(self._session, "call", Kind.READ),
            lambda attempt: bind(attempt.channel).with_call(
                request, timeout=attempt.timeout, metadata=attempt.headers
            ),
        )

    def close(self) -> None:
        """Closes the connections. Calls and feeds in other threads end with an error."""
        self._session.nodes.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
