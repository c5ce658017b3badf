"""Example of an exchange that settles a day, even if requests or responses are lost.

python exchange.py NODES PKI DATE TRADES IDS

TRADES is a CSV file with the English columns of `registryctl day submit`. The program
stores its request ids in the file IDS. If the program is stopped, start it again with
the same arguments, and no step is applied twice. Opening and clearing the day are the
registry's tasks, so the example performs them with an officer's TLS certificate.
"""

import logging
import sys
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path

import grpc
from cluster import Cluster, OutcomeUnknown, Refused, RequestIds, interrupt_on_signals
from day import amount_fen, clearing_sha256, read, trades_sha256
from registry.v1 import settlement_pb2 as wire
from registry.v1.settlement_pb2_grpc import SettlementServiceStub as Settlement

CHUNK = 4096  # Trades per chunk. A request may have at most 1 MiB.
DELIVERED = (wire.TRADE_STATUS_DELIVERED, wire.TRADE_STATUS_RESERVE_COVERED)


def settle(
    exchange: Cluster,
    registry: Cluster,
    ids: RequestIds,
    date: str,
    trades: list[wire.Trade],
) -> None:
    registry.write(
        ids,
        f"{date}/open",
        lambda node: Settlement(node).OpenDay,
        wire.OpenDayRequest(date=date),
    )
    for number, first in enumerate(range(0, len(trades), CHUNK), start=1):
        part = trades[first : first + CHUNK]
        chunk = wire.TradeChunk(date=date, chunk_number=number, trades=part)
        exchange.write(
            ids,
            f"{date}/chunk-{number}",
            submit_one,
            wire.SubmitTradesRequest(chunk=chunk.SerializeToString()),
        )
    exchange.write(
        ids,
        f"{date}/manifest",
        lambda node: Settlement(node).SubmitManifest,
        wire.SubmitManifestRequest(
            date=date,
            trade_count=len(trades),
            quantity_tco2e=sum(trade.quantity_tco2e for trade in trades),
            amount_yuan=str(Decimal(sum(map(amount_fen, trades))).scaleb(-2)),
            trades_sha256=trades_sha256(date, trades),
        ),
    )
    registry.write(
        ids,
        f"{date}/clear",
        lambda node: Settlement(node).ClearDay,
        wire.DayRequest(date=date),
    )
    confirmed = exchange.write(
        ids,
        f"{date}/confirm",
        lambda node: Settlement(node).ConfirmClearing,
        wire.ConfirmClearingRequest(
            date=date, clearing_sha256=clearing_sha256(date, trades)
        ),
    )
    if confirmed.day.state != wire.DAY_STATE_CONFIRMED:
        sys.exit(f"{date} is disputed: find the trades that differ, and amend them")
    deliver(exchange, date)


def submit_one(node: grpc.Channel) -> Callable[..., wire.SubmitTradesReply]:
    """Wraps SubmitTrades to send one chunk per call. With several chunks in flight, a
    chunk could overtake its predecessor and be rejected with CHUNK_GAP."""

    def submit(
        request: wire.SubmitTradesRequest, timeout: float
    ) -> wire.SubmitTradesReply:
        [reply] = Settlement(node).SubmitTrades(iter([request]), timeout=timeout)
        return reply

    return submit


def deliver(exchange: Cluster, date: str) -> None:
    """Delivers the day. No request id is needed, as the ledger tracks the progress."""
    after = delivered = 0
    replies = exchange.stream(
        lambda node: Settlement(node).DeliverDay,
        lambda: wire.DeliverDayRequest(date=date, after_sequence=after),
    )
    for reply in replies:
        after = reply.through_sequence
        for result in reply.results:
            if result.status in DELIVERED:
                delivered += 1
            else:
                print(f"trade {result.trade_number} is not delivered: {result.reason}")
    print(f"{date}: {delivered} of {after} trades delivered")


def main(nodes: str, pki: str, date: str, trades: str, ids: str) -> None:
    exchange, registry = (
        Cluster(nodes.split(","), Path(pki), user)
        for user in ("exchange-sh", "registry-officer-1")
    )
    try:
        settle(exchange, registry, RequestIds(Path(ids)), date, read(Path(trades)))
    except (Refused, OutcomeUnknown, KeyboardInterrupt) as error:
        cause = str(error) or "interrupted"
        sys.exit(
            f"{cause}\nStart again with the same arguments: nothing is done twice."
        )


if __name__ == "__main__":
    logging.basicConfig()
    interrupt_on_signals()
    main(*sys.argv[1:])
