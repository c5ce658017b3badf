"""The steps that only the examples' tests need, and the way to run an example."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from decimal import Decimal
from pathlib import Path
from typing import Any

from suite.cluster import AUDITOR, OFFICER, Cluster
from suite.market import BANK, Market, price_fen

EXAMPLES = Path(__file__).parent.parent


def example(language: str, name: str, *arguments: object) -> list[str]:
    """Returns the command that runs an example in a language."""
    if language == "python":
        program = [sys.executable, str(EXAMPLES / "python" / f"{name}.py")]
    else:
        # An example runs for seconds, so the optimizing compiler would only cost time.
        program = ["java", "-XX:TieredStopAtLevel=1", name.title().replace("_", "")]
    return [*program, *map(str, arguments)]


class TradingMarket(Market):
    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self.nodes, self.pki = cluster.addresses, cluster.pki

    def finish(self, date: str) -> Any:
        """Makes a delivered day final, so that the next day can open."""
        for step in ("statements", "finalize"):
            self.ctl(OFFICER, "day", step, "--date", date)
        return self.ctl(OFFICER, "day", "show", "--date", date)

    def books(self) -> list[tuple[int, int]]:
        """Returns the tonnes and fen of both firms."""
        books = []
        for firm in (self.firm, self.firm + 1):
            account = self.ctl(AUDITOR, "account", "get", "--account", firm)
            [holding], [cash] = account["holdings"], account["cash"]
            yuan = Decimal(cash["available_yuan"])
            books.append((int(holding["total_tco2e"]), int(yuan * 100)))
        return books

    def pledge(self) -> int:
        """Makes an active pledge of the first firm to its bank, and returns its id."""
        pledge, version = self.offer_pledge()
        self._step("accept", pledge, version)
        self.activate_pledge(pledge)
        return pledge

    def require_exchange_signatures(self) -> None:
        key = self.pki / "users" / "exchange-sh.signing.key"
        self.require_signatures("exchange/sh", key)

    def release(self, pledge: int) -> str:
        """Has the bank release one tonne. Returns all events of the pledge."""
        self._step("release", pledge, self.pledge_version(pledge), "--quantity", 1)
        events = self.events("--pledge", pledge)
        return "".join(f"{event['event']} {event['kind']}\n" for event in events)

    def _step(self, step: str, pledge: int, version: int, *more: object) -> Any:
        seen = ["--pledge", pledge, "--version", version]
        return self.ctl(f"bank-{BANK}", "pledge", step, *seen, *more)

    @contextmanager
    def without_quorum(self) -> Iterator[None]:
        wuhan = self.cluster.city("wuhan")
        for node in wuhan:
            node.kill()
        try:
            yield
        finally:
            self.cluster.start(wuhan)
            self.cluster.await_quorum()


def moved(count: int) -> tuple[int, int]:
    """Returns the tonnes that the first firm loses in `count` trades, and the fen it gains."""
    signs = [-1 if number % 3 == 0 else 1 for number in range(1, count + 1)]
    fen = sum(sign * price_fen(number) for number, sign in enumerate(signs, start=1))
    return sum(signs), fen


def run(*command: object) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
    return done.stdout
