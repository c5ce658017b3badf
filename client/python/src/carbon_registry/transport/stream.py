"""One attempt of a streaming call, which is cancelled when it falls silent."""

import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from threading import Event, Thread

import grpc

from carbon_registry.transport.attempts import Attempt, Attempts
from carbon_registry.transport.failure import StreamStalled
from carbon_registry.transport.method import Method, Reply


class StreamIdle(StreamStalled):
    """A stream that the node had accepted delivered no message in time."""


class _Watchdog(Thread):
    """Cancels a call whose reader has waited too long. A slow reader does not count as silence."""

    def __init__(self, call: grpc.Call, check_interval: float) -> None:
        super().__init__(name="carbon-registry-watchdog", daemon=True)
        self.deadline: float | None = None
        self.has_fired = False
        self.stopped = Event()
        self._call = call
        self._check_interval = check_interval

    def run(self) -> None:
        while not self.stopped.wait(self._check_interval):
            deadline = self.deadline
            if deadline is not None and time.monotonic() >= deadline:
                self.has_fired = True
                self._call.cancel()
                return


@contextmanager
def open_stream(
    attempts: Attempts, attempt: Attempt, method: Method[Reply], requests: Iterable[bytes]
) -> Iterator[Iterator[Reply]]:
    """Starts a stream and provides its replies. Leaving the block cancels the stream."""
    stall_timeout = attempts.session.timeouts.stream_stall
    with attempts.unless_closed():
        call = method.bind_stream(attempt.channel)(iter(requests), metadata=attempt.headers)
    watchdog = _Watchdog(call, min(stall_timeout / 4, 0.25))

    def replies() -> Iterator[Reply]:
        watchdog.deadline = time.monotonic() + min(stall_timeout, attempts.time_left)
        attempts.responded(attempt, call)
        was_accepted = not watchdog.has_fired
        while True:
            watchdog.deadline = time.monotonic() + stall_timeout
            try:
                reply = next(call, None)
            except grpc.RpcError:
                if watchdog.has_fired:
                    raise (StreamIdle if was_accepted else StreamStalled) from None
                raise
            watchdog.deadline = None
            if reply is None:
                return
            yield reply

    try:
        watchdog.start()
        yield replies()
    finally:
        watchdog.stopped.set()
        call.cancel()
