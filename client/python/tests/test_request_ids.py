"""A key keeps its request id across restarts, crashes and concurrent processes."""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from grpc import StatusCode

from carbon_registry import OutcomeUnknownError, RejectedError, RequestIds, SetupError

OLD_ID = "0123456789abcdef" * 2
RACER = """
import sys
from carbon_registry import RequestIds
ids = RequestIds(sys.argv[1])
print("ready", flush=True)
input()
print(*(ids.get(f"pay-{number}") for number in range(100)))
"""


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "ids"


def test_a_restarted_program_gets_the_same_ids(path: Path) -> None:
    first, second, again = RequestIds(path).get_many(["付款-1", "pay-2", "付款-1"])
    assert first == again != second
    assert RequestIds(path).get_many(["pay-2", "付款-1"]) == [second, first]


def test_concurrent_processes_agree_on_every_id(path: Path) -> None:
    command, pipe = [sys.executable, "-c", RACER, str(path)], subprocess.PIPE
    racers = [subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) for _ in range(3)]
    assert [racer.stdout and racer.stdout.readline() for racer in racers] == ["ready\n"] * 3
    with ThreadPoolExecutor() as threads:
        [output] = set(threads.map(lambda racer: racer.communicate("\n")[0], racers))
    assert len(set(output.split())) == len(path.read_text().splitlines()) == 100


def test_concurrent_threads_agree_on_every_id(path: Path) -> None:
    with ThreadPoolExecutor(4) as threads:
        ids = list(threads.map(lambda at: RequestIds(path).get(f"pay-{at // 4}"), range(100)))
    assert len(set(ids)) == len(path.read_text().splitlines()) == 25


@pytest.mark.parametrize(
    "torn",
    [b"pay-2", b"pay-2 t17", b"pay-2 t1798982305-" + b"0" * 31, b"\0\0\0", "付".encode()[:2]],
)
def test_a_line_that_a_crash_cut_short_is_dropped(path: Path, torn: bytes) -> None:
    path.write_bytes(f"pay-1 {OLD_ID}\n".encode() + torn)
    first, second = RequestIds(path).get_many(["pay-1", "pay-2"])
    assert first == OLD_ID and len(second.partition("-")[2]) == 32
    assert path.read_text() == f"pay-1 {OLD_ID}\npay-2 {second}\n"


def test_a_file_from_a_windows_editor_keeps_its_ids(path: Path) -> None:
    path.write_bytes(f"\ufeffpay-1 a\r\npay-2 {OLD_ID}".encode())
    ids = RequestIds(path).get_many(["pay-1", "pay-2", "pay-3"])
    assert ids[:2] == ["a", OLD_ID]
    assert RequestIds(path).get_many(["pay-1", "pay-2", "pay-3"]) == ids


@pytest.mark.parametrize("line", ["pay-1", "# 2", "pay-1 two ids"])
def test_a_damaged_or_newer_file_gives_no_id(path: Path, line: str) -> None:
    path.write_text(f"{line}\n")
    ids = RequestIds(path)
    for _ in range(2):
        with pytest.raises(SetupError, match="damaged or has a newer format"):
            ids.get("pay-1")


def test_a_file_that_disappears_gives_no_id(path: Path) -> None:
    ids = RequestIds(path)
    ids.get("pay-1")
    path.unlink()
    with pytest.raises(SetupError, match="deleted or rewritten"):
        ids.get("pay-2")
    assert not path.exists()


def test_a_file_that_is_moved_before_its_first_use_gives_no_id_until_it_is_back(path: Path) -> None:
    request_id = RequestIds(path).get("pay-1")
    restarted = RequestIds(path)
    moved = path.rename(path.with_name("moved"))
    with pytest.raises(SetupError, match="deleted or rewritten"):
        restarted.get("pay-1")
    moved.rename(path)
    assert restarted.get("pay-1") == request_id


def test_one_key_is_not_taken_for_a_list_of_keys(path: Path) -> None:
    with pytest.raises(TypeError, match="list of keys"):
        RequestIds(path).get_many("pay-1")


@pytest.mark.parametrize("key", ["", "two words", "line\n", "#1", "全角\u3000空格", "\ufeffkey"])
def test_a_key_that_the_file_cannot_hold_is_refused(path: Path, key: str) -> None:
    with pytest.raises(ValueError, match="key"):
        RequestIds(path).get(key)


def test_an_id_that_the_ledger_may_have_forgotten_is_not_repeated(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ids = RequestIds(path)
    monkeypatch.setattr("time.time", lambda: 0)
    request_id = ids.get("pay-1")
    monkeypatch.setattr("time.time", lambda: 29 * 86_400)
    assert ids.get("pay-1") == request_id
    monkeypatch.setattr("time.time", lambda: 29 * 86_400 + 1)
    with pytest.raises(OutcomeUnknownError, match="Check whether the write was booked"):
        ids.get("pay-1")


def test_only_a_stored_rejection_renews_an_id_and_only_once(path: Path) -> None:
    ids, other_process = RequestIds(path), RequestIds(path)
    old = other_process.get("pay-1")

    def rejection(reason: str, **metadata: str) -> RejectedError:
        return RejectedError(reason, "", StatusCode.FAILED_PRECONDITION, metadata, old)

    assert not ids.renew("pay-1", rejection("OTHER_CLUSTER"))
    for reason in ("REQUEST_ID_REUSED", "SIGNATURE_NEEDED", "UNKNOWN_KEY"):
        assert not ids.renew("pay-1", rejection(reason, log_index="7"))
    assert ids.renew("pay-1", rejection("CASH_SHORT", log_index="7"))
    new = ids.get("pay-1")
    assert not other_process.renew("pay-1", rejection("CASH_SHORT", log_index="7"))
    assert other_process.get("pay-1") == new != old


@pytest.mark.parametrize(
    ("reason", "code", "ending"),
    [
        ("BAD_CHARACTER", StatusCode.INVALID_ARGUMENT, "the node's message"),
        ("REQUEST_ID_REUSED", StatusCode.ALREADY_EXISTS, "before you send the corrected request"),
        ("NOT_AUTHORISED", StatusCode.PERMISSION_DENIED, "may have been applied"),
    ],
)
def test_a_rejection_advises_keeping_the_id_only_if_that_can_help(
    reason: str, code: StatusCode, ending: str
) -> None:
    error = RejectedError(reason, "the node's message", code, {"field": "request_id"}, "pay-1")
    assert str(error).endswith(ending)
