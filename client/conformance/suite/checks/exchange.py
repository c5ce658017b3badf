"""Checks the exchange's streams. A registry has one open day at a time, so each client
gets a registry of its own."""

import csv
from base64 import b64encode
from datetime import datetime
from pathlib import Path

from ..cluster import OFFICER, Cluster
from ..driver import Result, require
from ..lossy import Fault
from ..trial import Trial, expect_ok
from ..world import World

EXCHANGE = "exchange-sh"
IMMEDIATE_TRADES = 20
# These trades need two chunks, and their results need two messages.
CHUNKED_TRADES = 4_200
LISTED_TRADE = 1


def exchange_day(shared: Trial) -> None:
    """Broken streams of trades settle each trade once, and report each result once."""
    folder = shared.folder / "own"
    cluster = Cluster(shared.cluster.programs, folder / "registry", {11: "sh-1"})
    shared.cleanup.enter_context(cluster).bootstrap()
    world = World(cluster)
    world.market.populate()
    trial = Trial(world, shared.driver, shared.reader, folder)
    with trial.cleanup:
        settle_day(trial, world.market.next_day())


def settle_day(trial: Trial, date: str) -> None:
    def step(user: str, name: str, *more: object) -> None:
        trial.cluster.ctl(user, "day", name, "--date", date, *more)

    def call(op: str, faults: dict[str, list[Fault]], **more: object) -> Result:
        lossy = trial.proxies()
        lossy.faults.update(faults)
        expect_ok(trial.try_open(lossy.addresses, user=EXCHANGE), "`open`")
        result = trial.driver.call(op, date=date, **more)
        expect_ok(result, f"`{op}`")
        require(lossy.injected, f"`{op}` did not use any of {list(faults)}")
        return result

    count = IMMEDIATE_TRADES + CHUNKED_TRADES
    whole = trial.market.trades(trial.folder / "day.csv", date, count)
    trades = encoded_trades(whole)
    step(OFFICER, "open")

    lost = [Fault.PASS, Fault.BREAK, Fault.PASS, Fault.END]
    faults = {"SettleTrades": lost, "SettleTrade": [Fault.BREAK]}
    reasons = call("settle_trades", faults, trades=trades[:IMMEDIATE_TRADES])["reasons"]
    require(
        reasons == [""] * IMMEDIATE_TRADES,
        f"each trade must be reported as settled, but the reasons are {reasons}",
    )

    faults = {"SubmitTrades": [Fault.BREAK, Fault.PASS, Fault.BREAK]}
    call("submit_trades", faults, trades=trades[IMMEDIATE_TRADES:])
    accepted = trial.cluster.ctl(OFFICER, "day", "show", "--date", date)["trade_count"]
    require(accepted == count, f"the day has {accepted} trades, but must have {count}")

    header, *rows = whole.read_text().splitlines(keepends=True)
    chunked = trial.folder / "chunked.csv"
    chunked.write_text("".join([header, *rows[IMMEDIATE_TRADES:]]))
    step(EXCHANGE, "manifest", "--trades", chunked)
    step(OFFICER, "clear")
    step(EXCHANGE, "confirm", "--trades", whole)
    faults = {"DeliverDay": [Fault.PASS, Fault.BREAK, Fault.END]}
    numbers = call("deliver_day", faults)["trade_numbers"]
    require(
        sorted(numbers) == list(range(1, count + 1)),
        f"the delivery reported {len(numbers)} results, but must report {count}",
    )


def encoded_trades(path: Path) -> list[str]:
    """Returns each trade as a `Trade` message in Base64. The suite has no generated code."""
    with path.open(newline="") as file:
        return [b64encode(encode(row)).decode() for row in csv.DictReader(file)]


def encode(row: dict[str, str]) -> bytes:
    """The columns of a file of trades are in the order of the message's fields."""
    traded_at_ms = int(datetime.fromisoformat(row["traded_at"]).timestamp()) * 1000
    values = row | {"kind": str(LISTED_TRADE), "traded_at": str(traded_at_ms)}
    message = b""
    for number, (name, value) in enumerate(values.items(), start=1):
        if name in ("instrument", "price_yuan"):
            message += varint(number << 3 | 2) + varint(len(value)) + value.encode()
        else:
            message += varint(number << 3) + varint(int(value))
    return message


def varint(value: int) -> bytes:
    rest, low = divmod(value, 128)
    return bytes([low | 128]) + varint(rest) if rest else bytes([low])
