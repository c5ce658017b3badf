"""Reads a day's trades from a CSV file."""

import csv
from datetime import UTC, datetime, timedelta
from pathlib import Path

from carbon_registry import format_yuan
from carbon_registry.v1 import settlement_pb2 as wire

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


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
                price_yuan=format_yuan(row["price_yuan"]),
                traded_at_ms=(datetime.fromisoformat(row["traded_at"]) - EPOCH)
                // timedelta(milliseconds=1),
            )
            for row in csv.DictReader(file)
        ]
