"""The exchange's streams of the minimal client in `plain_driver.py`."""

import uuid
from base64 import b64decode
from functools import partial
from typing import Any

from carbon_registry.v1 import settlement_pb2 as wire

CHUNK_TRADES = 4096
Json = dict[str, Any]


def trades_of(order: Json) -> list[wire.Trade]:
    return [wire.Trade.FromString(b64decode(it)) for it in order["trades"]]


def settle_trades(client: Any, order: Json, flaw: str) -> Json:
    trades, reasons = trades_of(order), list[str]()

    def attempt() -> None:
        run = uuid.uuid4().hex if flaw == "new-ids-in-new-stream" else "trade"
        requests = [
            wire.SettleTradeRequest(
                request_id=f"{run}-{it.trade_number}", date=order["date"], trade=it
            )
            for it in trades[len(reasons) :]
        ]
        method = "SettlementService/SettleTrades"
        for reply in client.stream(method, requests, wire.SettleTradesReply):
            reasons.append(reply.refused.message)

    while len(reasons) < len(trades):
        client.retry(attempt, is_write=True)
    return {"reasons": reasons}


def submit_trades(client: Any, order: Json, flaw: str) -> Json:
    trades = trades_of(order)
    for number, first in enumerate(range(0, len(trades), CHUNK_TRADES), start=1):
        chunk = wire.TradeChunk(
            date=order["date"],
            chunk_number=number,
            trades=trades[first : first + CHUNK_TRADES],
        )
        request = wire.SubmitTradesRequest(
            request_id=f"chunk-{number}", chunk=chunk.SerializeToString()
        )
        method, reply = "SettlementService/SubmitTrades", wire.SubmitTradesReply
        client.retry(partial(client.attempt, method, request, reply), is_write=True)
        if flaw == "first-chunk-only":
            break
    return {}


def deliver_day(client: Any, order: Json, flaw: str) -> Json:
    request, numbers = wire.DeliverDayRequest(date=order["date"]), list[int]()

    def attempt() -> bool:
        is_complete, method = False, "SettlementService/DeliverDay"
        for reply in client.stream(method, [request], wire.DeliverDayReply):
            numbers.extend(result.trade_number for result in reply.results)
            is_complete = reply.through_sequence == reply.trade_count
            if flaw != "delivery-restarts":
                request.after_sequence = reply.through_sequence
        return is_complete

    while not client.retry(attempt):
        pass
    return {"trade_numbers": numbers}
