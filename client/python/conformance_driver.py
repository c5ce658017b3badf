"""Lets the conformance suite test the installed library.

docs/integration/conformance.md defines the requests on standard input and their results.
"""

import json
import sys
from base64 import b64decode
from collections.abc import Callable
from contextlib import closing
from decimal import Decimal
from itertools import islice
from pathlib import Path
from typing import Any

from carbon_registry import (
    DeniedError,
    FileSigner,
    Identity,
    OutcomeUnknownError,
    Registry,
    RegistryError,
    RejectedError,
    RequestIds,
    Timeouts,
    parse_yuan,
)
from carbon_registry.v1.event_pb2 import EventFilter
from carbon_registry.v1.query_pb2 import RequestOutcome
from carbon_registry.v1.settlement_pb2 import SettleTradeRequest, Trade

CHUNK_TRADES = 4096
Json = dict[str, Any]


def emit(line: Json) -> None:
    print(json.dumps(line), flush=True)


class Driver:
    """Has one method per operation of the suite."""

    registry: Registry
    ids: RequestIds

    def __init__(self, connect: Callable[..., Registry]) -> None:
        self.connect = connect

    def open(self, request: Json) -> Json:
        self.close()
        signer = FileSigner(request["signing_key"]) if request.get("signing_key") else None
        identity = Identity(request["ca"], request["cert"], request["key"], signer=signer)
        attempt, call = request["attempt_timeout_ms"] / 1000, request["call_timeout_ms"] / 1000
        timeouts = Timeouts(call=call, attempt=attempt, stream_stall=max(attempt, 5))
        self.registry = self.connect(request["endpoints"], identity, timeouts=timeouts)
        self.ids = RequestIds(Path(request["state_dir"], "request-ids"))
        return {}

    def close(self) -> None:
        if hasattr(self, "registry"):
            self.registry.close()

    def deposit(self, request: Json) -> Json:
        request_id = self.ids.get(request["payment"])
        reply = self.registry.cash.deposit(
            request_id=request_id,
            bank_reference=request_id,
            account_id=request["account_id"],
            bank_id=request["bank_id"],
            amount_yuan=parse_yuan(request["amount_yuan"]),
        )
        return {"available_yuan": str(parse_yuan(reply.balance.available_yuan))}

    def balance(self, request: Json) -> Json:
        account = self.registry.query.get_overview(
            account_id=request["account_id"], bank_id=request["bank_id"]
        ).account
        at_bank = (cash for cash in account.cash if cash.bank_id == request["bank_id"])
        return {
            "available_yuan": str(sum((parse_yuan(it.available_yuan) for it in at_bank), Decimal()))
        }

    def events(self, request: Json) -> Json:
        pages = self.registry.event.list_events_pages(
            filter=EventFilter(account_id=request["account_id"]),
            after_event=request["after_event"],
            page_size=request["page_size"],
        )
        return {"events": [event.event for page in pages for event in page.events]}

    def watch(self, request: Json) -> Json:
        feed = self.registry.event.watch_events(
            filter=EventFilter(account_id=request["account_id"]), after_event=request["after_event"]
        )
        with closing(feed):
            events = (event for message in feed for event in message.events)
            for event in islice(events, request["count"]):
                emit({"event": event.event})
        return {}

    def accept_pledge(self, request: Json) -> Json:
        self.registry.pledge.accept_pledge(
            request_id=self.ids.get(request["payment"]),
            pledge_id=request["pledge_id"],
            version=request["version"],
        )
        return {}

    def release_pledge(self, request: Json) -> Json:
        self.registry.pledge.release_part_of_pledge(
            request_id=self.ids.get(request["payment"]),
            pledge_id=request["pledge_id"],
            version=request["version"],
            quantity_tco2e=request["quantity_tco2e"],
        )
        return {}

    def request_outcome(self, request: Json) -> Json:
        write = self.ids.get(request["payment"])
        reply = self.registry.query.get_request_outcome(write_request_id=write)
        return {"state": RequestOutcome.Name(reply.outcome)}

    def settle_trades(self, request: Json) -> Json:
        date, trades = request["date"], trades_of(request)
        ids = self.ids.get_many(f"{date}/{trade.trade_number}" for trade in trades)
        results = self.registry.settlement.settle_trades(
            SettleTradeRequest(request_id=request_id, date=date, trade=trade)
            for request_id, trade in zip(ids, trades, strict=True)
        )
        return {"reasons": [it.reason if isinstance(it, RejectedError) else "" for it in results]}

    def submit_trades(self, request: Json) -> Json:
        date, trades = request["date"], trades_of(request)
        for number, first in enumerate(range(0, len(trades), CHUNK_TRADES), start=1):
            self.registry.settlement.submit_trades(
                request_id=self.ids.get(f"{date}/chunk-{number}"),
                date=date,
                chunk_number=number,
                trades=trades[first : first + CHUNK_TRADES],
            )
        return {}

    def deliver_day(self, request: Json) -> Json:
        replies = self.registry.settlement.deliver_day(date=request["date"])
        return {"trade_numbers": [it.trade_number for reply in replies for it in reply.results]}


def trades_of(request: Json) -> list[Trade]:
    return [Trade.FromString(b64decode(trade)) for trade in request["trades"]]


def perform(driver: Driver, request: Json) -> Json:
    try:
        return {"outcome": "ok", **getattr(driver, request["op"])(request)}
    except (RegistryError, ValueError) as error:
        outcome = "failed"
        if isinstance(error, OutcomeUnknownError):
            outcome = "unknown"
        elif isinstance(error, RejectedError | ValueError) and not isinstance(error, DeniedError):
            outcome = "rejected"
        return {"outcome": outcome, "reason": getattr(error, "reason", ""), "message": str(error)}


def main(connect: Callable[..., Registry]) -> None:
    with closing(Driver(connect)) as driver:
        for line in sys.stdin.buffer:
            emit(perform(driver, json.loads(line)))


if __name__ == "__main__":
    main(Registry)
