"""The examples against real nodes, on a way that loses answers."""

import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import closing
from datetime import timedelta
from decimal import Decimal
from pathlib import Path

import pytest
from suite.cluster import Cluster
from suite.lossy import Fault, LossyNodes, always
from suite.market import BANK, OTHER_BANK, beijing_now
from trading import EXAMPLES, TradingMarket, example, moved, run

PROGRAMS = Path(os.environ["REGISTRY_PROGRAMS"])
LANGUAGES = ["python", "java"]
TRADES = 9_000  # Three chunks, and three messages of results.
PATIENCE_S = 60


@pytest.fixture(scope="session")
def market(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TradingMarket]:
    with Cluster(PROGRAMS, tmp_path_factory.mktemp("cluster")) as cluster:
        cluster.bootstrap()
        market = TradingMarket(cluster)
        market.populate()
        yield market


@pytest.fixture(scope="session")
def pledge(market: TradingMarket) -> int:
    return market.pledge()


@pytest.mark.parametrize("language", LANGUAGES)
def test_a_day_is_settled_once_though_answers_are_lost_and_the_exchange_dies(
    market: TradingMarket, language: str, tmp_path: Path
) -> None:
    date = market.next_day()
    before = market.books()
    file = market.trades(tmp_path / "day.csv", date, TRADES)
    faults = {
        "OpenDay": [Fault.BREAK],
        "SubmitTrades": [Fault.PASS, Fault.BREAK, Fault.BREAK],
        "SubmitManifest": [Fault.SILENCE],
        "ClearDay": [Fault.SILENCE],
        "ConfirmClearing": [Fault.BREAK],
        "DeliverDay": [Fault.PASS, Fault.BREAK],
    }
    with closing(LossyNodes(market.nodes, market.pki, faults)) as nodes:
        command = example(
            language,
            "exchange",
            ",".join(nodes.addresses),
            market.pki,
            date,
            file,
            tmp_path / "ids",
        )
        first = subprocess.Popen(command, stdout=subprocess.PIPE)
        assert nodes.silent.wait(PATIENCE_S)
        first.kill()  # The manifest is taken, and it will never know.
        assert first.communicate()[0] == b""
        assert run(*command) == f"{date}: {TRADES} of {TRADES} trades delivered\n"
    assert not any(faults.values()), "a fault that nobody met tests nothing"

    day = market.finish(date)
    assert (day["state"], day["chunk_count"]) == ("FINAL", 3)
    assert (day["trade_count"], day["delivered_count"]) == (TRADES, TRADES)
    tonnes, fen = moved(TRADES)
    (giver, taker), (had_giver, had_taker) = market.books(), before
    assert giver == (had_giver[0] - tonnes, had_giver[1] + fen)
    assert taker == (had_taker[0] + tonnes, had_taker[1] - fen)


def test_a_write_without_a_decision_is_reported_as_unknown_with_its_request_id(
    market: TradingMarket, tmp_path: Path
) -> None:
    date, ids = market.next_day(), tmp_path / "ids"
    file = market.trades(tmp_path / "day.csv", date, 10)
    for language in LANGUAGES:
        for faults in ([Fault.SILENCE] * 6, [Fault.BREAK, Fault.DENY]):
            is_interrupted = Fault.SILENCE in faults
            lossy = LossyNodes(market.nodes, market.pki, {"OpenDay": faults})
            with closing(lossy) as nodes:
                addresses = ",".join(nodes.addresses)
                process = subprocess.Popen(
                    example(
                        language, "exchange", addresses, market.pki, date, file, ids
                    ),
                    stderr=subprocess.PIPE,
                    text=True,
                )
                if is_interrupted:
                    assert nodes.silent.wait(PATIENCE_S)
                    process.terminate()
                report = process.communicate()[1]
            _, request_id = ids.read_text().split()
            assert f"request id {request_id} is unknown" in report, language
            assert process.returncode != 0
    addresses = ",".join(market.nodes)
    run(*example("python", "exchange", addresses, market.pki, date, file, ids))
    assert market.finish(date)["delivered_count"] == 10


class Follower:
    """A bank that follows its pledges, in one language."""

    def __init__(self, market: TradingMarket, language: str, folder: Path) -> None:
        faults = {"WatchPledges": [Fault.BREAK, Fault.PASS, Fault.SILENCE]}
        self.nodes = LossyNodes(market.nodes, market.pki, faults)
        self._printed = folder / f"{language}.txt"
        self._place = folder / f"{language}.place"
        self._command = example(
            language,
            "bank",
            ",".join(self.nodes.addresses),
            market.pki,
            BANK,
            "follow",
            self._place,
        )
        self.start()

    def start(self) -> None:
        with self._printed.open("a") as printed:
            self._process = subprocess.Popen(self._command, stdout=printed)

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()

    def must_have_told(self, events: str) -> None:
        """All of them and nothing else, and have noted that."""
        last = int(events.splitlines()[-1].split()[0])
        until = time.monotonic() + PATIENCE_S
        while (told := self._printed.read_text()) != events or self._noted() < last:
            assert time.monotonic() < until, f"{told!r} in place of {events!r}"
            time.sleep(0.05)

    def _noted(self) -> int:
        return int(self._place.read_text()) if self._place.exists() else 0


def test_a_bank_hears_of_everything_once_though_its_feed_breaks_and_falls_silent(
    market: TradingMarket, pledge: int, tmp_path: Path
) -> None:
    followers = [Follower(market, language, tmp_path) for language in LANGUAGES]
    try:
        for follower in followers:
            assert follower.nodes.silent.wait(PATIENCE_S)
        happened = market.release(pledge)
        for follower in followers:
            follower.must_have_told(happened)
            follower.stop()
        happened = market.release(pledge)
        for follower in followers:
            follower.start()
            follower.must_have_told(happened)
    finally:
        for follower in followers:
            follower.stop()
            follower.nodes.close()


def test_an_old_answer_says_that_it_is_one_and_denies_nothing(
    market: TradingMarket, pledge: int
) -> None:
    unknown = 999
    consent = [
        "--bank",
        OTHER_BANK,
        "--until",
        f"{beijing_now() + timedelta(days=7):%F}",
    ]
    market.ctl(f"firm-{market.firm}", "search-consent", "give", *consent)
    commands = [
        example(
            language,
            "bank",
            ",".join(market.nodes),
            market.pki,
            OTHER_BANK,
            "verify",
            pledge,
            unknown,
        )
        for language in LANGUAGES
    ]
    for command in commands:
        known, denied = run(*command).splitlines()
        assert known.startswith(f"pledge {pledge}: ") and known.endswith(" recognised")
        assert denied == f"pledge {unknown}: there is no such pledge"
    with market.without_quorum():
        asking = [
            subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
            for command in commands
        ]
        for process in asking:
            old, undecided = process.communicate()[0].splitlines()
            assert old == (
                f"{known} when the node last heard of it; ask again before you rely on it"
            )
            assert undecided == (
                f"pledge {unknown}: nobody can tell now whether there is such a pledge"
            )


def test_the_short_bank_books_a_payment_once_though_it_is_killed_and_run_twice(
    market: TradingMarket, tmp_path: Path
) -> None:
    for language in LANGUAGES:
        account, reference = market.open_account(), f"payment-{language}"
        faults = {"Deposit": always(Fault.SILENCE)}
        with LossyNodes(market.nodes, market.pki, faults) as nodes:
            command = example(
                *(language, "short_bank", ",".join(nodes.addresses), market.pki, BANK),
                *(tmp_path / "ids", account, "1200.29", reference),
            )
            with subprocess.Popen(command) as first:
                was_booked = nodes.silent.wait(PATIENCE_S)
                first.kill()
            assert was_booked
            faults.clear()
            for _ in range(2):
                printed = run(*command)
                assert printed == f"{reference}: booked, 1200.29 yuan available\n"
        assert market.balance(account) == Decimal("1200.29")


@pytest.mark.parametrize("source", ["python/short_bank.py", "java/ShortBank.java"])
def test_the_short_bank_has_under_40_lines(source: str) -> None:
    assert len((EXAMPLES / source).read_text().splitlines()) < 40
