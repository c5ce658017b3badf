"""Fixtures for the tests against mock nodes."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import pytest
from asyncio_adapter import connect_with_asyncio
from mocks import WAIT_TIMEOUT, Authority, Node, Nodes

from carbon_registry import Identity, Registry, Timeouts


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    nodes = Nodes(Authority(tmp_path))
    yield nodes
    for node in nodes.started:
        node.stop()


class Connect:
    """Creates clients. No timeout expires on a busy machine, unless a test shortens it."""

    def __init__(
        self, identity: Identity, clients: ExitStack, create: Callable[..., Registry]
    ) -> None:
        self._create = create
        self.identity = identity
        self._clients = clients

    def __call__(
        self,
        *nodes: Node,
        attempt: float = WAIT_TIMEOUT,
        stall: float = WAIT_TIMEOUT,
        **options: Any,
    ) -> Registry:
        timeouts = Timeouts(
            call=WAIT_TIMEOUT, connect=WAIT_TIMEOUT, attempt=attempt, stream_stall=stall
        )
        addresses = [node.address for node in nodes]
        registry = self._create(addresses, self.identity, timeouts=timeouts, **options)
        return self._clients.enter_context(closing(registry))


@pytest.fixture(params=[Registry, connect_with_asyncio], ids=["blocking", "asyncio"])
def connect(nodes: Nodes, request: pytest.FixtureRequest) -> Iterator[Connect]:
    with ExitStack() as clients:
        yield Connect(nodes.authority.identity("bank-102"), clients, request.param)


blocking_only = pytest.mark.parametrize("connect", [Registry], indirect=True, ids=["blocking"])
