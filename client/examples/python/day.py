"""Reads a day's trades, and computes the hashes that docs/formats.md defines."""

import csv
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from hashlib import sha256
from pathlib import Path
from struct import pack

from registry.v1 import settlement_pb2 as wire

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def trades_sha256(date: str, trades: list[wire.Trade]) -> bytes:
    content = b"".join(
        pack(
            ">QB8sQQIIqqq",
            trade.trade_number,
            trade.kind,
            trade.instrument.encode(),
            trade.buyer_account,
            trade.seller_account,
            trade.buyer_bank,
            trade.seller_bank,
            trade.quantity_tco2e,
            fen(trade.price_yuan),
            trade.traded_at_ms,
        )
        for trade in trades
    )
    return sha256(b"registry.v1.trades\0" + number(date) + content).digest()


def clearing_sha256(date: str, trades: list[wire.Trade]) -> bytes:
    banks: dict[bytes, list[int]] = {}
    tonnes: dict[bytes, list[int]] = {}
    money: dict[bytes, list[int]] = {}

    def add(lines: dict[bytes, list[int]], key: bytes, *numbers: int) -> None:
        line = lines.setdefault(key, [0] * len(numbers))
        line[:] = [sum(pair) for pair in zip(line, numbers)]

    for trade in trades:
        amount, instrument = amount_fen(trade), trade.instrument.encode()
        add(banks, pack(">I", trade.seller_bank), amount, 0)
        add(banks, pack(">I", trade.buyer_bank), 0, amount)
        add(tonnes, pack(">Q8s", trade.buyer_account, instrument), trade.quantity_tco2e)
        add(
            tonnes,
            pack(">Q8s", trade.seller_account, instrument),
            -trade.quantity_tco2e,
        )
        add(money, pack(">QI", trade.seller_account, trade.seller_bank), amount)
        add(money, pack(">QI", trade.buyer_account, trade.buyer_bank), -amount)
    hashed = sha256(b"registry.v1.clearing\0" + number(date))
    for lines in (banks, tonnes, money):
        hashed.update(pack(">I", len(lines)))
        # The keys are big-endian, so sorting their bytes gives the required order.
        for key, line in sorted(lines.items()):
            hashed.update(key + pack(f">{len(line)}q", *line))
    return hashed.digest()


def number(date: str) -> bytes:
    return pack(">I", int(date.replace("-", "")))


def amount_fen(trade: wire.Trade) -> int:
    return trade.quantity_tco2e * fen(trade.price_yuan)


def fen(yuan: str) -> int:
    """Converts yuan to fen exactly. A float could not represent every amount."""
    amount = Decimal(yuan).scaleb(2)
    if amount != int(amount):
        raise ValueError(f"{yuan} yuan are no whole fen")
    return int(amount)


def read(path: Path) -> list[wire.Trade]:
    with path.open(newline="", encoding="utf-8-sig") as file:
        return [
            wire.Trade(
                trade_number=int(row["trade_number"]),
                kind={
                    "listed": wire.TRADE_KIND_LISTED,
                    "block": wire.TRADE_KIND_BLOCK,
                    "auction": wire.TRADE_KIND_AUCTION,
                }[row["kind"]],
                instrument=row["instrument"],
                buyer_account=int(row["buyer_account"]),
                seller_account=int(row["seller_account"]),
                buyer_bank=int(row["buyer_bank"]),
                seller_bank=int(row["seller_bank"]),
                quantity_tco2e=int(row["quantity_tco2e"]),
                price_yuan=row["price_yuan"],
                traded_at_ms=(datetime.fromisoformat(row["traded_at"]) - EPOCH)
                // timedelta(milliseconds=1),
            )
            for row in csv.DictReader(file)
        ]
