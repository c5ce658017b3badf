"""One attempt of a streaming call, which is cancelled when it falls silent."""

from typing import Generic, Self

from carbon_registry.transport.attempts import Attempt, Attempts
from carbon_registry.transport.failure import StreamStalled
from carbon_registry.transport.method import Method, Reply


class StreamIdle(StreamStalled):
    """A stream that the node had accepted delivered no message in time."""


class Replies(Generic[Reply]):
    """Starts a stream and iterates over its replies. Leaving its `with` block cancels it."""

    def __init__(
        self,
        attempts: Attempts,
        attempt: Attempt,
        method: Method[Reply],
        only_request: bytes | None,
    ) -> None:
        self._attempts, self._attempt = attempts, attempt
        self._is_accepted = False
        with attempts.unless_closed():
            self._stream = attempts.io.open_stream(
                attempt.channel, method, only_request, None, attempt.headers
            )

    def send(self, request: bytes) -> None:
        self._stream.send(request)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._stream.cancel()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Reply:
        stall_timeout = self._attempts.session.timeouts.stream_stall
        if not self._is_accepted:
            headers = await self._stream.headers(min(stall_timeout, self._attempts.time_left))
            self._attempts.responded(self._attempt, headers)
            self._is_accepted = True
        try:
            reply = await self._stream.receive(stall_timeout)
        except StreamStalled:
            raise StreamIdle from None
        if reply is None:
            raise StopAsyncIteration
        return reply
