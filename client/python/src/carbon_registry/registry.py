"""The blocking client of one cluster."""

from collections.abc import Callable
from typing import Self, TypeVar

import grpc

from carbon_registry.client import Client
from carbon_registry.services import Services
from carbon_registry.transport import unary
from carbon_registry.transport.attempts import Attempt, Attempts
from carbon_registry.transport.blocking_io import BlockingIo, run
from carbon_registry.transport.io import Headers, as_headers
from carbon_registry.transport.method import Kind

Request = TypeVar("Request")
Reply = TypeVar("Reply")


class Registry(Client, Services):
    """A connection to a cluster that follows the leader and retries temporary failures.

    Each gRPC service is a property, so `CashService.Deposit` is `registry.cash.deposit`. Threads
    may share a client. A program must not fork while another thread is in a call or a feed,
    because gRPC may then hang in the child.
    """

    _io_type = BlockingIo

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

        async def send(attempt: Attempt) -> tuple[Reply, Headers]:
            reply, call = bind(attempt.channel).with_call(
                request, timeout=attempt.timeout, metadata=attempt.headers
            )
            return reply, as_headers(call.initial_metadata())

        return run(unary.retry(Attempts(self._session, "call", Kind.READ), send))

    def close(self) -> None:
        """Closes the connections. Calls and feeds in other threads end with an error."""
        run(self._session.nodes.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
