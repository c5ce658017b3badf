"""Example of an exchange that settles a day, even if requests or responses are lost.

python exchange.py NODES PKI DATE TRADES IDS

TRADES is a CSV file with the English columns of `registryctl day submit`. The program
stores its request ids in the file IDS. If the program is stopped, start it again with
the same arguments, and no step is applied twice. Opening and clearing the day are the
registry's tasks, so the example performs them with an officer's TLS certificate.
"""

import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from carbon_registry import Registry, RegistryError, RejectedError, RequestIds
from carbon_registry.amounts import from_fen
from carbon_registry.hashes import amount_fen, clearing_sha256, trades_sha256
from carbon_registry.v1 import settlement_pb2 as wire
from cluster import Cluster
from day import read

CHUNK = 4096  # Trades per chunk. A request may have at most 1 MiB.
DELIVERED = (wire.TRADE_STATUS_DELIVERED, wire.TRADE_STATUS_RESERVE_COVERED)


def settle(
    exchange: Registry,
    officer: Registry,
    ids: RequestIds,
    date: str,
    trades: list[wire.Trade],
) -> None:
    with step(ids, f"{date}/open") as request_id:
        officer.settlement.open_day(request_id=request_id, date=date)
    for number, first in enumerate(range(0, len(trades), CHUNK), start=1):
        with step(ids, f"{date}/chunk-{number}") as request_id:
            exchange.settlement.submit_trades(
                request_id=request_id,
                date=date,
                chunk_number=number,
                trades=trades[first : first + CHUNK],
            )
    with step(ids, f"{date}/manifest") as request_id:
        exchange.settlement.submit_manifest(
            request_id=request_id,
            date=date,
            trade_count=len(trades),
            quantity_tco2e=sum(trade.quantity_tco2e for trade in trades),
            amount_yuan=from_fen(sum(map(amount_fen, trades))),
            trades_sha256=trades_sha256(date, trades),
        )
    with step(ids, f"{date}/clear") as request_id:
        officer.settlement.clear_day(request_id=request_id, date=date)
    with step(ids, f"{date}/confirm") as request_id:
        confirmed = exchange.settlement.confirm_clearing(
            request_id=request_id,
            date=date,
            clearing_sha256=clearing_sha256(date, trades),
        )
    if confirmed.day.state != wire.DAY_STATE_CONFIRMED:
        sys.exit(f"{date} is disputed: find the trades that differ, and amend them")
    deliver(exchange, date)


@contextmanager
def step(ids: RequestIds, key: str) -> Iterator[str]:
    """Provides a step's request id. If the ledger rejects the step, the next run gets a
    new id, because the old id would only return the same rejection."""
    try:
        yield ids.get(key)
    except RejectedError as rejection:
        ids.renew(key, rejection)
        raise


def deliver(exchange: Registry, date: str) -> None:
    total = delivered = 0
    for reply in exchange.settlement.deliver_day(date=date):
        total = reply.through_sequence
        for result in reply.results:
            if result.status in DELIVERED:
                delivered += 1
            else:
                print(f"trade {result.trade_number} is not delivered: {result.reason}")
    print(f"{date}: {delivered} of {total} trades delivered")


def interrupt_on_signals() -> None:
    """Makes SIGTERM and SIGHUP act like Ctrl-C, so that a write in flight is reported."""
    for name in ("SIGTERM", "SIGHUP"):
        number = getattr(signal, name, None)  # Windows has no SIGHUP.
        if number and signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)


def main(nodes: str, pki: str, date: str, trades: str, ids: str) -> None:
    try:
        with (
            Cluster(nodes.split(","), Path(pki), "exchange-sh") as exchange,
            Cluster(nodes.split(","), Path(pki), "registry-officer-1") as officer,
        ):
            settle(exchange, officer, RequestIds(ids), date, read(Path(trades)))
    except (RegistryError, KeyboardInterrupt) as error:
        # The library notes the request id of an interrupted write in the exception.
        cause = str(error) or "".join(getattr(error, "__notes__", ["interrupted"]))
        sys.exit(
            f"{cause}\nStart again with the same arguments: nothing is done twice."
        )


if __name__ == "__main__":
    interrupt_on_signals()
    main(*sys.argv[1:])
