"""A release of all the collateral should be explicit."""

import pytest
from conftest import Connect
from mocks import Nodes

from carbon_registry.v1.pledge_pb2 import PledgeReply


def test_only_an_implicit_full_release_logs_a_warning(
    nodes: Nodes, connect: Connect, caplog: pytest.LogCaptureFixture
) -> None:
    registry = connect(nodes.start(PledgeReply()))
    registry.pledge.release_whole_pledge(pledge_id=1)
    registry.pledge.release_pledge(pledge_id=1, quantity_tco2e=5)
    assert "releases all" not in caplog.text
    registry.pledge.release_pledge(pledge_id=1, quantity_tco2e=0)
    assert "releases all" in caplog.text
