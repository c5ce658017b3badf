"""The streaming calls that have rules of their own. The generated services inherit them."""

from collections.abc import Generator, Iterable

from carbon_registry.transport import settlement
from carbon_registry.transport.blocking_io import iterate, run
from carbon_registry.transport.session import Service
from carbon_registry.v1.cash_pb2 import GetPaymentInstructionsReply
from carbon_registry.v1.common_pb2 import Consistency
from carbon_registry.v1.settlement_pb2 import DeliverDayReply, SubmitTradesReply, Trade


class SettlementStreams(Service):
    """Submits and delivers a day's trades."""

    def submit_trades(
        self, *, date: str, chunk_number: int, trades: Iterable[Trade], request_id: str = ""
    ) -> SubmitTradesReply:
        """Submits one chunk of up to 8,192 trades, signed if the identity has a signer.

        Chunks are numbered from 1. Submit them one after the other, because a chunk that
        overtakes its predecessor is rejected with `CHUNK_GAP`.
        """
        return run(settlement.submit_trades(self._session, date, chunk_number, trades, request_id))

    def deliver_day(
        self, *, date: str, after_sequence: int = 0
    ) -> Generator[DeliverDayReply, None, None]:
        """Delivers a confirmed day, and yields each trade's result once, in order.

        Nothing is sent before you iterate. A broken stream is resumed. The call needs no request
        id, because the ledger never delivers a trade twice.
        """
        return iterate(settlement.deliver_day(self._session, date, after_sequence))


class CashStreams(Service):
    """Reads a bank's payment instructions."""

    def get_payment_instructions(
        self, *, date: str, bank_id: int, consistency: Consistency | None = None
    ) -> GetPaymentInstructionsReply:
        """Returns one reply with all payment lines, verified against its totals and its hash."""
        return run(settlement.get_payment_instructions(self._session, date, bank_id, consistency))
