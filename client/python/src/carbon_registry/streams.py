"""The streaming calls that have rules of their own. The generated services inherit them."""

from collections.abc import Generator, Iterable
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
from carbon_registry.transport.session import Service
from carbon_registry.transport.stream import open_stream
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


class SettlementStreams(Service):
    """Submits and delivers a day's trades."""

    def submit_trades(
        self, *, date: str, chunk_number: int, trades: Iterable[Trade], request_id: str = ""
    ) -> SubmitTradesReply:
        """Submits one chunk of up to 8,192 trades, signed if the identity has a signer.

        Chunks are numbered from 1. Submit them one after the other, because a chunk that
        overtakes its predecessor is rejected with `CHUNK_GAP`.
        """
        chunk = encode(TradeChunk(date=date, chunk_number=chunk_number, trades=trades))
        request = SubmitTradesRequest(request_id=request_id or new_request_id(), chunk=chunk)
        method, message = _SUBMIT, encode(request)
        if signature := unary.sign(self._session, _SUBMIT_SIGNED, chunk):
            signed = SignedTrades(request=request, signature=signature)
            method, message = _SUBMIT_SIGNED, encode(signed)
        attempts = Attempts(self._session, method.name, method.kind, [request.request_id])
        return unary.call_stream(attempts, method, message, _only_reply)

    def deliver_day(
        self, *, date: str, after_sequence: int = 0
    ) -> Generator[DeliverDayReply, None, None]:
        """Delivers a confirmed day, and yields each trade's result once, in order.

        Nothing is sent before you iterate. A broken stream is resumed. The call needs no request
        id, because the ledger never delivers a trade twice.
        """
        attempts = Attempts(self._session, _DELIVER.name, _DELIVER.kind)
        while True:
            attempt = attempts.next()
            request = DeliverDayRequest(date=date, after_sequence=after_sequence)
            is_complete = False
            try:
                with open_stream(attempts, attempt, _DELIVER, [encode(request)]) as replies:
                    for reply in replies:
                        if reply.through_sequence != after_sequence + len(reply.results):
                            raise ProtocolError(
                                f"DeliverDay: {len(reply.results)} results that end at sequence "
                                f"{reply.through_sequence} cannot follow sequence {after_sequence}"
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


class CashStreams(Service):
    """Reads a bank's payment instructions."""

    def get_payment_instructions(
        self, *, date: str, bank_id: int, consistency: Consistency | None = None
    ) -> GetPaymentInstructionsReply:
        """Returns one reply with all payment lines, verified against its totals and its hash."""
        request = GetPaymentInstructionsRequest(date=date, bank_id=bank_id, consistency=consistency)
        attempts = Attempts(self._session, _PAYMENTS.name, _PAYMENTS.kind)
        instructions = unary.call_stream(attempts, _PAYMENTS, encode(request), _join_instructions)
        if not _is_consistent(instructions, date, bank_id):
            raise ProtocolError(
                f"GetPaymentInstructions: the lines of bank {bank_id} for {date} do not match "
                "their totals or their hash. Do not pay them, and notify the registry"
            )
        return instructions


def _only_reply(replies: Iterable[SubmitTradesReply]) -> SubmitTradesReply:
    for reply in replies:
        return reply
    raise StreamEnded


def _join_instructions(parts: Iterable[GetPaymentInstructionsReply]) -> GetPaymentInstructionsReply:
    joined = GetPaymentInstructionsReply()
    for part in parts:
        joined.MergeFrom(part)
    if not joined.HasField("stamp") or len(joined.lines) < joined.line_count:
        raise StreamEnded
    return joined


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
