"""The asyncio form of the streaming calls that have rules of their own."""

from collections.abc import AsyncGenerator, Iterable

from carbon_registry.transport import settlement
from carbon_registry.transport.session import Service
from carbon_registry.v1.cash_pb2 import GetPaymentInstructionsReply
from carbon_registry.v1.common_pb2 import Consistency
from carbon_registry.v1.settlement_pb2 import DeliverDayReply, SubmitTradesReply, Trade


class SettlementStreams(Service):
    """Submits and delivers a day's trades."""

    async def submit_trades(
        self, *, date: str, chunk_number: int, trades: Iterable[Trade], request_id: str = ""
    ) -> SubmitTradesReply:
        """See `carbon_registry.streams.SettlementStreams.submit_trades`."""
        return await settlement.submit_trades(self._session, date, chunk_number, trades, request_id)

    def deliver_day(
        self, *, date: str, after_sequence: int = 0
    ) -> AsyncGenerator[DeliverDayReply, None]:
        """See `carbon_registry.streams.SettlementStreams.deliver_day`."""
        return settlement.deliver_day(self._session, date, after_sequence)


class CashStreams(Service):
    """Reads a bank's payment instructions."""

    async def get_payment_instructions(
        self, *, date: str, bank_id: int, consistency: Consistency | None = None
    ) -> GetPaymentInstructionsReply:
        """See `carbon_registry.streams.CashStreams.get_payment_instructions`."""
        return await settlement.get_payment_instructions(self._session, date, bank_id, consistency)
