"""Fixtures for the tests against mock nodes."""

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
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

    def __init__(self, identity: Identity, clients: ExitStack) -> None:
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
        registry = Registry(addresses, self.identity, timeouts=timeouts, **options)
        return self._clients.enter_context(registry)


@pytest.fixture
def connect(nodes: Nodes) -> Iterator[Connect]:
    with ExitStack() as clients:
        yield Connect(nodes.authority.identity("bank-102"), clients)
