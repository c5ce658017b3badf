"""Runs the transport's coroutines in an event loop, with `grpc.aio`."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from threading import Event
from typing import Any, Generic

import grpc

from carbon_registry.errors import SetupError
from carbon_registry.transport.failure import ChannelClosed, StreamStalled
from carbon_registry.transport.io import Headers, Options, Result, as_headers
from carbon_registry.transport.method import Method, Reply


class AsyncioIo:
    """Implements `Io` for the event loop that makes the first call."""

    def __init__(self) -> None:
        self._loop: asyncio.AbstractEventLoop | None = None

    def open_channel(
        self, target: str, credentials: grpc.ChannelCredentials, options: Options
    ) -> grpc.aio.Channel:
        self._check_loop()
        return grpc.aio.secure_channel(target, credentials, options)

    async def close_channel(self, channel: grpc.aio.Channel) -> None:
        await channel.close()

    async def pause(self, seconds: float, closed: Event) -> None:
        await asyncio.sleep(seconds)

    async def call_blocking(self, function: Callable[[], Result]) -> Result:
        return await asyncio.to_thread(function)

    async def call_unary(
        self, channel: Any, method: Method[Reply], request: bytes, timeout: float, headers: Headers
    ) -> tuple[Reply, Headers]:
        self._check_loop()
        send = channel.unary_unary(method.path, None, method.reply_type.FromString)
        call = send(request, timeout=timeout, metadata=headers)
        return await _wait(None, call), as_headers(await call.initial_metadata())

    def open_stream(
        self,
        channel: Any,
        method: Method[Reply],
        only_request: bytes | None,
        timeout: float | None,
        headers: Headers,
    ) -> "_Stream[Reply]":
        self._check_loop()
        binding = method.path, None, method.reply_type.FromString
        if only_request is None:
            return _Stream(channel.stream_stream(*binding)(timeout=timeout, metadata=headers))
        start = channel.unary_stream(*binding)
        return _Stream(start(only_request, timeout=timeout, metadata=headers))

    def _check_loop(self) -> None:
        self._loop = self._loop or asyncio.get_running_loop()
        if self._loop is not asyncio.get_running_loop():
            raise SetupError(
                "this client's connections belong to another event loop: create one AsyncRegistry "
                "for each loop, inside the coroutine that you pass to asyncio.run"
            )


class _Stream(Generic[Reply]):
    def __init__(self, call: Any) -> None:
        self._call = call
        # Unlike `call.read`, the iterator also returns the replies that arrived before an error.
        self._replies = aiter(call)
        self._outgoing: asyncio.Queue[bytes] = asyncio.Queue()
        self._writer: asyncio.Task[None] | None = None

    def send(self, request: bytes) -> None:
        self._outgoing.put_nowait(request)
        self._writer = self._writer or asyncio.create_task(self._write())

    async def headers(self, timeout: float | None) -> Headers:
        return as_headers(await _wait(timeout, self._call.initial_metadata()))

    async def receive(self, timeout: float | None) -> Reply | None:
        return await _wait(timeout, anext(self._replies, None))

    def cancel(self) -> None:
        self._call.cancel()
        if self._writer:
            self._writer.cancel()

    async def _write(self) -> None:
        # The reader gets the status of a call that has ended.
        with suppress(grpc.RpcError, asyncio.InvalidStateError):
            while True:
                await self._call.write(await self._outgoing.get())


async def _wait(timeout: float | None, pending: Awaitable[Result]) -> Result:
    try:
        async with asyncio.timeout(timeout):
            return await pending
    except TimeoutError:
        raise StreamStalled from None
    except asyncio.CancelledError:
        # gRPC raises this error for a closed channel too, although nobody has cancelled the task.
        task = asyncio.current_task()
        if task and not task.cancelling():
            raise ChannelClosed from None
        raise
