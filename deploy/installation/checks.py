"""How the test fails, waits and reports its steps."""

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TypeVar

# Only a failing test waits this long. The limit is generous because machines may be overloaded.
WAIT_TIMEOUT = 180.0
POLL_INTERVAL = 0.5

T = TypeVar("T")


class Failure(Exception):
    """The product or its documentation does not behave as documented."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


def require_equal(actual: object, expected: object, what: str) -> None:
    require(actual == expected, f"{what} is {actual!r}, expected {expected!r}")


def eventually(attempt: Callable[[], T]) -> T:
    """Repeats `attempt` until it no longer fails, and returns its result."""
    deadline = time.monotonic() + WAIT_TIMEOUT
    while True:
        try:
            return attempt()
        except Failure as failure:
            if time.monotonic() > deadline:
                raise Failure(f"still after {WAIT_TIMEOUT:.0f} s: {failure}") from failure
        time.sleep(POLL_INTERVAL)


@contextmanager
def step(claim: str) -> Iterator[None]:
    print(f"  {claim} ... ", end="", flush=True)
    started = time.monotonic()
    yield
    print(f"ok ({time.monotonic() - started:.0f} s)", flush=True)
