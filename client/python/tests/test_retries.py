"""Unary calls find the leader, keep their request id, and report what is known of their outcome."""

import pickle
import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from threading import main_thread
from typing import Any

import pytest
from conftest import Connect, blocking_only
from grpc import StatusCode
from mocks import BROKEN, STORED_REJECTION, WAIT_TIMEOUT, Error, Nodes, Silence, Step, not_applied

from carbon_registry import (
    DeniedError,
    OutcomeUnknownError,
    Registry,
    RejectedError,
    SetupError,
    UnavailableError,
)
from carbon_registry.v1.cash_pb2 import DepositReply, DepositRequest, ListBanksReply

BOOKED = DepositReply(stamp={"log_index": 9})
DENIED = Error(StatusCode.PERMISSION_DENIED, "NOT_AUTHORISED")


def deposit(registry: Registry, request_id: str = "pay-1") -> DepositReply:
    return registry.cash.deposit(request_id=request_id, account_id=1, amount_yuan=Decimal("7.5"))


def test_a_write_follows_the_named_leader_and_stays_there(nodes: Nodes, connect: Connect) -> None:
    leader, bystander = nodes.start(BOOKED), nodes.start(BOOKED)
    follower = nodes.start(not_applied("NOT_LEADER", leader_address=leader.address))
    registry = connect(follower, bystander)
    assert [deposit(registry), deposit(registry)] == [BOOKED, BOOKED]
    assert [len(node.calls) for node in (follower, bystander, leader)] == [1, 0, 2]
    assert DepositRequest.FromString(leader.calls[0].request).amount_yuan == "7.50"


def test_only_a_write_with_a_natural_key_is_sent_without_the_callers_id(
    nodes: Nodes, connect: Connect
) -> None:
    node = nodes.start(BOOKED)
    cash = connect(node).cash
    for write in (cash.deposit, cash.request_withdrawal):
        with pytest.raises(ValueError, match="request_id"):
            write(account_id=1, amount_yuan="7.50")
    assert not node.calls
    cash.deposit(account_id=1, amount_yuan="7.50", bank_reference="in-1")
    assert DepositRequest.FromString(node.calls[0].request).request_id


def test_a_client_can_be_limited_to_its_own_endpoints(nodes: Nodes, connect: Connect) -> None:
    leader, listed = nodes.start(BOOKED), nodes.start(BOOKED)
    follower = nodes.start(not_applied("NOT_LEADER", leader_address=leader.address))
    assert deposit(connect(follower, listed, learns_nodes=False)) == BOOKED
    assert not leader.calls


@pytest.mark.parametrize("address", ["127.0.0.1:0", "127.0.0.1:65536"])
def test_a_named_leader_with_an_impossible_port_is_not_tried(
    nodes: Nodes, connect: Connect, caplog: pytest.LogCaptureFixture, address: str
) -> None:
    follower = nodes.start(not_applied("NOT_LEADER", leader_address=address))
    with caplog.at_level("DEBUG", "carbon_registry"):
        assert deposit(connect(follower, nodes.start(BOOKED))) == BOOKED
    [failed_attempt] = [message for message in caplog.messages if "failed at" in message]
    assert f"failed at {follower.address}" in failed_attempt


def test_a_leader_without_a_quorum_is_not_retried_on_a_hint(nodes: Nodes, connect: Connect) -> None:
    old, new = nodes.start(not_applied("NO_QUORUM")), nodes.start(BOOKED)
    follower = nodes.start(not_applied("NOT_LEADER", leader_address=old.address))
    assert deposit(connect(old, follower, new)) == BOOKED


@pytest.mark.parametrize(
    "failure",
    [
        *(
            Error(StatusCode[name])
            for name in (
                *("UNAVAILABLE", "INTERNAL", "RESOURCE_EXHAUSTED", "CANCELLED", "UNKNOWN"),
                *("ABORTED", "DATA_LOSS", "INVALID_ARGUMENT", "NOT_FOUND"),
            )
        ),
        Error(StatusCode.PERMISSION_DENIED, message="Received RST_STREAM with error code 12"),
        Error(StatusCode.INTERNAL, "FAULT"),
        Error(StatusCode.UNAVAILABLE, "OVERLOADED"),
        Error(StatusCode.UNAVAILABLE, "OUTCOME_UNKNOWN", {"outcome": "unknown"}),
    ],
    ids=lambda it: f"{it.code.name}-{it.reason}",
)
def test_a_failure_in_doubt_is_retried_with_the_same_bytes_and_remembered(
    nodes: Nodes, connect: Connect, failure: Error
) -> None:
    node = nodes.start(failure, BOOKED, failure, DENIED)
    registry = connect(node)
    assert registry.cash.deposit(bank_reference="in-1") == BOOKED
    first, second = (call.request for call in node.calls)
    assert first == second and DepositRequest.FromString(first).request_id
    with pytest.raises(OutcomeUnknownError, match="request id pay-1 is unknown") as raised:
        deposit(registry)
    assert pickle.loads(pickle.dumps(raised.value)).request_id == "pay-1"


@pytest.mark.parametrize(
    ("refusal", "expected"),
    [
        (STORED_REJECTION, RejectedError),
        (Error(StatusCode.INVALID_ARGUMENT, "MALFORMED"), RejectedError),
        (Error(StatusCode.FAILED_PRECONDITION, "OTHER_CLUSTER"), OutcomeUnknownError),
        (Error(StatusCode.NOT_FOUND, "UNKNOWN_KEY", {"log_index": "7"}), OutcomeUnknownError),
        (Error(StatusCode.PERMISSION_DENIED), OutcomeUnknownError),
    ],
)
def test_only_a_lasting_rejection_resolves_a_lost_response(
    nodes: Nodes, connect: Connect, refusal: Error, expected: type[Exception]
) -> None:
    node = nodes.start(BROKEN, refusal)
    with pytest.raises(expected):
        deposit(connect(node))
    assert len(node.calls) == 2


def test_attempts_that_were_not_applied_leave_no_doubt(nodes: Nodes, connect: Connect) -> None:
    down = nodes.start()
    overloaded = Error(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED")
    node = nodes.start(overloaded, not_applied("NO_LEADER"), DENIED)
    down.stop()
    with pytest.raises(DeniedError, match="keep request id pay-1") as raised:
        deposit(connect(down, node))
    assert (raised.value.reason, raised.value.is_stored) == ("NOT_AUTHORISED", False)


def test_an_overloaded_node_is_retried_itself(nodes: Nodes, connect: Connect) -> None:
    node = nodes.start(Error(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED"), BOOKED)
    assert deposit(connect(node, nodes.start(DENIED))) == BOOKED


def test_an_oversized_request_is_not_retried(nodes: Nodes, connect: Connect) -> None:
    with pytest.raises(RejectedError, match="MESSAGE_TOO_LARGE"):
        deposit(connect(nodes.start(Error(StatusCode.OUT_OF_RANGE), BOOKED)))


def test_a_silent_node_is_left_after_the_attempt_timeout(nodes: Nodes, connect: Connect) -> None:
    assert deposit(connect(nodes.start(Silence()), nodes.start(BOOKED), attempt=1)) == BOOKED


def test_a_slow_node_is_tried_again_when_the_other_nodes_are_down(
    nodes: Nodes, connect: Connect
) -> None:
    slow = nodes.start(Error(StatusCode.DEADLINE_EXCEEDED), BOOKED)
    down = nodes.start(), nodes.start()
    for node in down:
        node.stop()
    # The call ends before the node's mark would expire.
    assert deposit(connect(slow, *down).with_timeout(9)) == BOOKED


def test_the_deadline_leaves_a_write_unknown_and_a_read_unavailable(
    nodes: Nodes, connect: Connect
) -> None:
    node = nodes.start(Silence())
    registry = connect(node).with_timeout(0.3)
    with pytest.raises(OutcomeUnknownError):
        deposit(registry)
    with pytest.raises(UnavailableError, match=f"{node.address}: (DEADLINE_EXCEEDED|CANCELLED)"):
        registry.cash.list_banks()


def test_a_call_without_a_request_id_is_not_repeated_in_doubt(
    nodes: Nodes, connect: Connect
) -> None:
    node = nodes.start(not_applied("NO_LEADER"), BROKEN, BOOKED)
    with pytest.raises(OutcomeUnknownError, match="check before you retry"):
        connect(node).cluster.bootstrap()
    assert len(node.calls) == 2


def test_a_stale_read_ends_when_no_node_knows_the_item(nodes: Nodes, connect: Connect) -> None:
    both = [nodes.start(not_applied("NOT_KNOWN_HERE")) for _ in range(2)]
    with pytest.raises(UnavailableError) as raised:
        connect(*both).pledge.verify_pledge(pledge_id=1)
    assert raised.value.reasons == {"NOT_KNOWN_HERE"}
    assert [len(node.calls) for node in both] == [1, 1]


def test_the_cluster_id_stays_and_the_epoch_only_rises(nodes: Nodes, connect: Connect) -> None:
    other_cluster = Error(StatusCode.FAILED_PRECONDITION, "OTHER_CLUSTER")
    node = nodes.start(not_applied("EARLIER_EPOCH"), ListBanksReply(), BOOKED, other_cluster)
    registry = connect(node)
    node.headers["recovery-epoch"] = "2"
    registry.cash.list_banks()
    node.headers["recovery-epoch"] = "1"
    deposit(registry)
    node.headers = {"cluster-id": "restored", "recovery-epoch": "5"}
    with pytest.raises(RejectedError, match="OTHER_CLUSTER"):
        deposit(registry)
    sent = [(it.headers.get("cluster-id"), it.headers.get("recovery-epoch")) for it in node.calls]
    assert sent == [(None, None), *[("original", "2")] * 3]
    assert (registry.cluster_id, registry.recovery_epoch) == ("original", 2)


@blocking_only
def test_own_stubs_get_retries_and_headers_but_cannot_write(nodes: Nodes, connect: Connect) -> None:
    node = nodes.start(BROKEN, BOOKED)
    registry = connect(node, cluster_id="original")
    reply: bytes = registry.call(lambda channel: channel.unary_unary("/other.Service/Read"), b"")
    assert reply == BOOKED.SerializeToString()
    assert node.calls[0].headers["cluster-id"] == "original"
    with pytest.raises(ValueError, match="reads only"):
        registry.call(lambda channel: channel.unary_unary("/other.Service/Write"), DepositRequest())


@blocking_only
def test_an_interrupted_write_names_its_request_id(nodes: Nodes, connect: Connect) -> None:
    def interrupt(_: Iterator[bytes]) -> list[Step]:
        signal.pthread_kill(main_thread().ident or 0, signal.SIGUSR1)
        return [Silence()]

    previous = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt) as raised:
            deposit(connect(nodes.start(interrupt)))
    finally:
        signal.signal(signal.SIGUSR1, previous)
    assert "request id pay-1 is unknown" in raised.value.__notes__[0]


def test_closing_the_client_leaves_a_write_in_flight_unknown(
    nodes: Nodes, connect: Connect
) -> None:
    node = nodes.start(Silence())
    registry = connect(node)
    with ThreadPoolExecutor() as threads:
        write = threads.submit(deposit, registry)
        assert node.is_silent.wait(WAIT_TIMEOUT)
        registry.close()
        assert isinstance(write.exception(), OutcomeUnknownError)
    with pytest.raises(UnavailableError, match="the client is closed"):
        deposit(registry)


@pytest.mark.parametrize("endpoints", ["", "host", "unix:/path", "host:1,", "https://host:1"])
def test_an_invalid_endpoint_is_refused(connect: Connect, endpoints: str) -> None:
    with pytest.raises(SetupError, match="host:port"):
        Registry(endpoints, connect.identity)


@pytest.mark.parametrize("endpoint", ["host:0", "host:65536"])
def test_an_impossible_port_is_refused(connect: Connect, endpoint: str) -> None:
    with pytest.raises(SetupError, match="between 1 and 65535"):
        Registry(endpoint, connect.identity)


@pytest.mark.parametrize(("account_id", "error"), [("1", TypeError), (-1, ValueError)])
def test_an_invalid_argument_is_named(
    nodes: Nodes, connect: Connect, account_id: Any, error: type[Exception]
) -> None:
    with pytest.raises(error, match=r"^account_id: "):
        connect(nodes.start(BOOKED)).cash.deposit(account_id=account_id)
