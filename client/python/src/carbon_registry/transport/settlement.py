"""The streaming calls of a settlement day, which have rules of their own."""

from collections.abc import AsyncGenerator, Iterable
from itertools import pairwise

import grpc

from carbon_registry.amounts import to_fen
from carbon_registry.errors import ProtocolError
from carbon_registry.hashes import payments_sha256
from carbon_registry.request_ids import new_request_id
from carbon_registry.transport import unary
from carbon_registry.transport.attempts import Attempts
from carbon_registry.transport.failure import StreamEnded
from carbon_registry.transport.method import Kind, Method, encode
from carbon_registry.transport.session import Session
from carbon_registry.transport.stream import Replies
from carbon_registry.v1.cash_pb2 import GetPaymentInstructionsReply, GetPaymentInstructionsRequest
from carbon_registry.v1.common_pb2 import Consistency
from carbon_registry.v1.settlement_pb2 import (
    DeliverDayReply,
    DeliverDayRequest,
    SignedTrades,
    SubmitTradesReply,
    SubmitTradesRequest,
    Trade,
    TradeChunk,
)

_SUBMIT = Method("SettlementService", "SubmitTrades", Kind.WRITE, SubmitTradesReply)
_SUBMIT_SIGNED = Method("SettlementService", "SubmitSignedTrades", Kind.WRITE, SubmitTradesReply)
_DELIVER = Method("SettlementService", "DeliverDay", Kind.IDEMPOTENT, DeliverDayReply)
_PAYMENTS = Method("CashService", "GetPaymentInstructions", Kind.READ, GetPaymentInstructionsReply)


async def submit_trades(
    session: Session, date: str, chunk_number: int, trades: Iterable[Trade], request_id: str
) -> SubmitTradesReply:
    chunk = encode(TradeChunk(date=date, chunk_number=chunk_number, trades=trades))
    request = SubmitTradesRequest(request_id=request_id or new_request_id(), chunk=chunk)
    method, message = _SUBMIT, encode(request)
    if signature := await unary.sign(session, _SUBMIT_SIGNED, chunk):
        signed = SignedTrades(request=request, signature=signature)
        method, message = _SUBMIT_SIGNED, encode(signed)
    attempts = Attempts(session, method.name, method.kind, [request.request_id])
    return await unary.call_stream(attempts, method, message, is_complete=None)


async def deliver_day(
    session: Session, date: str, after_sequence: int
) -> AsyncGenerator[DeliverDayReply, None]:
    attempts = Attempts(session, _DELIVER.name, _DELIVER.kind)
    failover_of_epoch: dict[int, int] = {}
    while True:
        attempt = await attempts.next()
        request = DeliverDayRequest(date=date, after_sequence=after_sequence)
        is_complete = False
        try:
            with Replies(attempts, attempt, _DELIVER, encode(request)) as replies:
                async for reply in replies:
                    if reply.through_sequence != after_sequence + len(reply.results):
                        raise ProtocolError(
                            f"DeliverDay: {len(reply.results)} results that end at sequence "
                            f"{reply.through_sequence} cannot follow sequence {after_sequence}"
                        )
                    epoch, failover = reply.stamp.recovery_epoch, reply.stamp.failover_id
                    if failover and failover_of_epoch.setdefault(epoch, failover) != failover:
                        raise ProtocolError(
                            "DeliverDay: the ledger has split, and the earlier results are from "
                            "its other side"
                        )
                    after_sequence = reply.through_sequence
                    is_complete = after_sequence >= reply.trade_count
                    yield reply
                    attempts.progressed()
            if is_complete:
                return
            raise StreamEnded
        except grpc.RpcError as error:
            attempts.failed(attempt, error)


async def get_payment_instructions(
    session: Session, date: str, bank_id: int, consistency: Consistency | None
) -> GetPaymentInstructionsReply:
    request = GetPaymentInstructionsRequest(date=date, bank_id=bank_id, consistency=consistency)
    attempts = Attempts(session, _PAYMENTS.name, _PAYMENTS.kind)
    instructions = await unary.call_stream(attempts, _PAYMENTS, encode(request), _has_all_lines)
    if not _is_consistent(instructions, date, bank_id):
        raise ProtocolError(
            f"GetPaymentInstructions: the lines of bank {bank_id} for {date} do not match "
            "their totals or their hash. Do not pay them, and notify the registry"
        )
    return instructions


def _has_all_lines(reply: GetPaymentInstructionsReply) -> bool:
    return reply.HasField("stamp") and len(reply.lines) >= reply.line_count


def _is_consistent(reply: GetPaymentInstructionsReply, date: str, bank_id: int) -> bool:
    try:
        nets = [to_fen(line.net_yuan) for line in reply.lines]
        totals = reply.received_yuan, reply.paid_yuan, reply.net_yuan, reply.interbank_yuan
        reported = [to_fen(total) for total in totals]
    except ValueError:
        return False
    received, paid = sum(net for net in nets if net > 0), -sum(net for net in nets if net < 0)
    return (
        reported == [received, paid, received - paid, received - paid]
        and all(one.account_id < other.account_id for one, other in pairwise(reply.lines))
        and reply.payments_sha256 == payments_sha256(date, bank_id, reply.lines)
    )
