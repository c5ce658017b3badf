"""Runs the transport's coroutines on the calling thread, without an event loop."""

import sys
import time
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator
from queue import SimpleQueue
from threading import Event, Thread
from typing import Any, Generic

import grpc

from carbon_registry.transport.failure import StreamStalled
from carbon_registry.transport.io import Headers, Options, Result, as_headers
from carbon_registry.transport.method import Method, Reply


def run(coroutine: Coroutine[Any, Any, Result]) -> Result:
    """Runs a coroutine that waits only through `BlockingIo`, and so never suspends."""
    # An event loop on this thread would otherwise adopt the generators, and end them with itself.
    hooks = sys.get_asyncgen_hooks()
    sys.set_asyncgen_hooks(None, None)
    try:
        coroutine.send(None)
    except StopIteration as finished:
        result: Result = finished.value
        return result
    finally:
        sys.set_asyncgen_hooks(*hooks)
    raise AssertionError("a coroutine of the blocking client was suspended")


def iterate(source: AsyncGenerator[Result, None]) -> Generator[Result, None, None]:
    """Yields the items of a generator that waits only through `BlockingIo`."""

    async def next_item() -> list[Result]:
        async for item in source:
            return [item]
        return []

    try:
        while items := run(next_item()):
            yield items[0]
    finally:
        run(source.aclose())


class BlockingIo:
    """Implements `Io` with gRPC's blocking interface."""

    def open_channel(
        self, target: str, credentials: grpc.ChannelCredentials, options: Options
    ) -> grpc.Channel:
        return grpc.secure_channel(target, credentials, options)

    async def close_channel(self, channel: grpc.Channel) -> None:
        channel.close()

    async def pause(self, seconds: float, closed: Event) -> None:
        closed.wait(seconds)

    async def call_blocking(self, function: Callable[[], Result]) -> Result:
        return function()

    async def call_unary(
        self, channel: Any, method: Method[Reply], request: bytes, timeout: float, headers: Headers
    ) -> tuple[Reply, Headers]:
        send = channel.unary_unary(method.path, None, method.reply_type.FromString)
        reply, call = send.with_call(request, timeout=timeout, metadata=headers)
        return reply, as_headers(call.initial_metadata())

    def open_stream(
        self,
        channel: Any,
        method: Method[Reply],
        only_request: bytes | None,
        timeout: float | None,
        headers: Headers,
    ) -> "_Stream[Reply]":
        outgoing: SimpleQueue[bytes | None] = SimpleQueue()
        # On the wire, a single request is a stream of one message.
        requests = iter(outgoing.get, None) if only_request is None else iter([only_request])
        start = channel.stream_stream(method.path, None, method.reply_type.FromString)
        return _Stream(start(requests, timeout=timeout, metadata=headers), outgoing)


class _Stream(Generic[Reply]):
    """gRPC cannot limit a single read, so a watchdog thread cancels a call that stays silent."""

    def __init__(self, call: Any, outgoing: SimpleQueue[bytes | None]) -> None:
        self._call = call
        self._outgoing = outgoing
        self._watchdog: Thread | None = None
        self._deadline: float | None = None
        self._has_stalled = False
        self._cancelled = Event()

    def send(self, request: bytes) -> None:
        self._outgoing.put(request)

    async def headers(self, timeout: float | None) -> Headers:
        headers = as_headers(self._wait(timeout, self._call.initial_metadata))
        if self._has_stalled:
            raise StreamStalled
        return headers

    async def receive(self, timeout: float | None) -> Reply | None:
        return self._wait(timeout, lambda: next(self._call, None))

    def cancel(self) -> None:
        self._cancelled.set()
        self._call.cancel()
        self._outgoing.put(None)

    def _wait(self, timeout: float | None, function: Callable[[], Result]) -> Result:
        if timeout is not None:
            self._deadline = time.monotonic() + timeout
            if self._watchdog is None:
                interval, name = min(max(timeout / 4, 0.01), 0.25), "carbon-registry-watchdog"
                self._watchdog = Thread(target=self._watch, args=[interval], name=name, daemon=True)
                self._watchdog.start()
        try:
            return function()
        except grpc.RpcError:
            if self._has_stalled:
                raise StreamStalled from None
            raise
        finally:
            # A slow reader does not count as silence.
            self._deadline = None

    def _watch(self, interval: float) -> None:
        while not self._cancelled.wait(interval):
            deadline = self._deadline
            if deadline is not None and time.monotonic() >= deadline:
                self._has_stalled = True
                self._call.cancel()
                return
