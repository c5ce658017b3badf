"""The library works with tasks, threads and forked processes."""

import asyncio
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import Connect, blocking_only
from mocks import BROKEN, WAIT_TIMEOUT, Nodes, Silence, Step

from carbon_registry import OutcomeUnknownError, SetupError, Timeouts
from carbon_registry.aio import AsyncRegistry
from carbon_registry.v1.cash_pb2 import DepositReply, DepositRequest, ListBanksReply
from carbon_registry.v1.event_pb2 import WatchEventsReply

PATIENT = Timeouts(call=WAIT_TIMEOUT, attempt=WAIT_TIMEOUT, connect=WAIT_TIMEOUT)
FORKS_DURING_A_WRITE = """
import multiprocessing, os, threading
from carbon_registry import RequestIds
is_writing, may_finish, sync = threading.Event(), threading.Event(), os.fsync
def slow_sync(file):
    is_writing.set()
    may_finish.wait()
    sync(file)
os.fsync = slow_sync
ids = RequestIds("ids")
threading.Thread(target=ids.get, args=["pay-1"]).start()
is_writing.wait()
os.fsync = sync
os.register_at_fork(before=may_finish.set)
child = multiprocessing.get_context("fork").Process(target=ids.get, args=["pay-2"], daemon=True)
child.start()
child.join(60)
print(child.exitcode, len(open("ids").readlines()))
"""
FORKS_BETWEEN_CALLS = """
import multiprocessing, sys
from carbon_registry import Identity, Registry
def call():
    with Registry(sys.argv[1], Identity.from_pki(".", "bank-102")) as registry:
        registry.cash.list_banks()
with Registry(sys.argv[1], Identity.from_pki(".", "bank-102")) as parent:
    parent.cash.list_banks()
    child = multiprocessing.get_context("fork").Process(target=call, daemon=True)
    child.start()
    child.join(60)
    parent.cash.list_banks()
print(child.exitcode)
"""


def echo_account(requests: Iterator[bytes]) -> list[Step]:
    account = DepositRequest.FromString(next(requests)).account_id
    return [DepositReply(stamp={"log_index": account})]


def run_program(folder: Path, program: str, *arguments: str) -> str:
    command = [sys.executable, "-c", program, *arguments]
    return subprocess.check_output(command, cwd=folder, text=True)


def test_concurrent_calls_of_one_client_get_their_own_responses(
    nodes: Nodes, connect: Connect
) -> None:
    cash = connect(nodes.start(BROKEN), nodes.start(echo_account)).cash
    with ThreadPoolExecutor(8) as threads:
        replies = threads.map(
            lambda it: cash.deposit(request_id=f"pay-{it}", account_id=it), range(1, 101)
        )
    assert [reply.stamp.log_index for reply in replies] == list(range(1, 101))


def test_a_waiting_write_blocks_no_other_task_and_is_unknown_if_it_is_ended(nodes: Nodes) -> None:
    node = nodes.start(Silence(), Silence(), ListBanksReply())
    identity = nodes.authority.identity("bank-102")

    async def main() -> None:
        async with AsyncRegistry(node.address, identity, timeouts=PATIENT) as registry:
            writes = []
            for request_id in ("cancelled", "closed"):
                writes.append(asyncio.create_task(registry.cash.deposit(request_id=request_id)))
                assert await asyncio.to_thread(node.is_silent.wait, WAIT_TIMEOUT)
                node.is_silent.clear()
            await registry.cash.list_banks()
            writes[0].cancel()
            with pytest.raises(asyncio.CancelledError, match="request id cancelled is unknown"):
                await writes[0]
        with pytest.raises(OutcomeUnknownError, match="request id closed is unknown"):
            await writes[1]

    asyncio.run(main())


def test_an_asyncio_client_refuses_a_second_event_loop(nodes: Nodes) -> None:
    node = nodes.start(ListBanksReply())
    registry = AsyncRegistry(node.address, nodes.authority.identity("bank"), timeouts=PATIENT)
    with asyncio.Runner() as first:
        first.run(registry.cash.list_banks())
        with pytest.raises(SetupError, match="another event loop"):
            asyncio.run(registry.cash.list_banks())
        first.run(registry.close())


@blocking_only
def test_a_blocking_feed_outlives_the_event_loop_that_started_it(
    nodes: Nodes, connect: Connect
) -> None:
    feed = connect(nodes.start(WatchEventsReply())).event.watch_events()

    async def first_message() -> WatchEventsReply:
        return next(feed)

    assert asyncio.run(first_message()) == next(feed) == WatchEventsReply()


def test_a_child_gets_request_ids_although_a_thread_was_storing_one(tmp_path: Path) -> None:
    assert run_program(tmp_path, FORKS_DURING_A_WRITE) == "0 2\n"


def test_a_child_that_is_forked_between_calls_can_connect(nodes: Nodes, tmp_path: Path) -> None:
    nodes.authority.identity("bank-102")
    node = nodes.start(ListBanksReply())
    assert run_program(tmp_path, FORKS_BETWEEN_CALLS, node.address) == "0\n"
    assert len(node.calls) == 3
