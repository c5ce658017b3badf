"""Settles a whole day with the exchange's identity."""

from collections.abc import Sequence

from carbon_registry.amounts import from_fen
from carbon_registry.hashes import amount_fen, clearing_sha256, trades_sha256
from carbon_registry.registry import Registry
from carbon_registry.v1 import settlement_pb2 as wire

_CHUNK_TRADES = 4096  # A request may have at most 1 MiB.


def settle_day(exchange: Registry, date: str, trades: Sequence[wire.Trade]) -> wire.Day:
    """Settles a day. `trades` are all of its trades, including those settled immediately.

    The returned day is `FINAL`, or `DELIVERED` with held trades. The ledger then delivers each
    held trade when its top-up arrives, and finalizes the day by itself. If the registry has other
    trades, the call raises `MANIFEST_MISMATCH` and nothing is delivered. After any error or a
    crash, it is safe to call again.
    """
    clearing = clearing_sha256(date, trades)
    day = exchange.settlement.open_next_day(date=date).day
    if day.state in (wire.DAY_STATE_OPEN, wire.DAY_STATE_DISPUTED):
        _close(exchange, day, trades)
    while True:
        day = exchange.settlement.settle_day(date=date, clearing_sha256=clearing).day
        if day.state == wire.DAY_STATE_FINAL or (
            day.state == wire.DAY_STATE_DELIVERED and day.held_count > 0
        ):
            return day


def _close(exchange: Registry, day: wire.Day, trades: Sequence[wire.Trade]) -> None:
    """Sends the trades that the day does not have yet, and then the manifest."""
    pages = exchange.settlement.list_trades_pages(date=day.date, page_size=1000)
    known = {record.trade.trade_number: record for page in pages for record in page.trades}
    missing = [trade for trade in trades if trade.trade_number not in known]
    starts = range(0, len(missing), _CHUNK_TRADES)
    for number, first in enumerate(starts, start=day.chunk_count + 1):
        chunk = missing[first : first + _CHUNK_TRADES]
        exchange.settlement.submit_trades(date=day.date, chunk_number=number, trades=chunk)

    # The manifest has the registry's order, and omits the trades that were settled immediately.
    sent = [
        trade
        for trade in trades
        if trade.trade_number in known
        and known[trade.trade_number].status != wire.TRADE_STATUS_DELIVERED
    ]
    stream = sorted(sent, key=lambda trade: known[trade.trade_number].sequence) + missing
    exchange.settlement.submit_manifest(
        date=day.date,
        trade_count=len(stream),
        quantity_tco2e=sum(trade.quantity_tco2e for trade in stream),
        amount_yuan=from_fen(sum(map(amount_fen, stream))),
        trades_sha256=trades_sha256(day.date, stream),
    )
