"""The operations in which a client waits.

All other modules of the transport are coroutines that wait only through an `Io`. The blocking
client and the asyncio client therefore share every rule for retries and streams.
"""

from collections.abc import Callable, Iterable, Sequence
from threading import Event
from typing import Any, Protocol, TypeVar

import grpc

from carbon_registry.transport.method import Method, Reply

Headers = tuple[tuple[str, str | bytes], ...]
Options = Sequence[tuple[str, str | int]]
Result = TypeVar("Result")
Reply_co = TypeVar("Reply_co", covariant=True)


def as_headers(metadata: Iterable[Any] | None) -> Headers:
    return tuple((name, value) for name, value in metadata or ())


class Stream(Protocol[Reply_co]):
    """A streaming call. A wait that exceeds its timeout raises `StreamStalled`."""

    def send(self, request: bytes) -> None:
        """Queues a request, if the call was opened without its only request."""

    async def headers(self, timeout: float | None) -> Headers: ...

    async def receive(self, timeout: float | None) -> Reply_co | None:
        """Returns the next reply, or `None` at the regular end of the stream."""

    def cancel(self) -> None: ...


class Io(Protocol):
    """Either blocks the calling thread, or suspends the calling task."""

    def open_channel(
        self, target: str, credentials: grpc.ChannelCredentials, options: Options
    ) -> Any: ...

    async def close_channel(self, channel: Any) -> None: ...

    async def pause(self, seconds: float, closed: Event) -> None:
        """Waits between two attempts. It may end early if the client is closed."""

    async def call_blocking(self, function: Callable[[], Result]) -> Result:
        """Calls a function that may block, such as a hardware module's signer."""

    async def call_unary(
        self, channel: Any, method: Method[Reply], request: bytes, timeout: float, headers: Headers
    ) -> tuple[Reply, Headers]: ...

    def open_stream(
        self,
        channel: Any,
        method: Method[Reply],
        only_request: bytes | None,
        timeout: float | None,
        headers: Headers,
    ) -> Stream[Reply]: ...
