"""Feeds, deliveries, pages and streams of trades have no gap and no duplicate."""

from collections.abc import Iterator
from contextlib import closing
from itertools import islice
from typing import Any

import pytest
from conftest import Connect
from grpc import StatusCode
from mocks import BROKEN, STORED_REJECTION, WAIT_TIMEOUT, Error, Nodes, Silence, Step, not_applied

from carbon_registry import OutcomeUnknownError, ProtocolError, RejectedError, UnavailableError
from carbon_registry.transport.pipeline import WINDOW
from carbon_registry.v1 import cash_pb2, event_pb2, pre_trade_pb2, query_pb2
from carbon_registry.v1 import settlement_pb2 as wire
from carbon_registry.v1.backup_pb2 import FetchBackupReply
from carbon_registry.v1.pledge_pb2 import VerifyPledgeRequest, VerifyPledgesReply

DATE = "2021-12-16"


def events(through: int, *numbers: int) -> event_pb2.WatchEventsReply:
    return event_pb2.WatchEventsReply(
        through_event=through, events=[{"event": it} for it in numbers]
    )


def test_a_feed_resumes_after_a_break_an_end_and_a_silence(nodes: Nodes, connect: Connect) -> None:
    def from_position(requests: Iterator[bytes]) -> list[Step]:
        after = event_pb2.WatchEventsRequest.FromString(next(requests)).after_event
        endings: list[list[Step]] = [[BROKEN], [], [Silence()]]
        return [events(after + 1, after + 1), *endings[after % 3]]

    first, second = nodes.start(from_position), nodes.start(from_position)
    with closing(connect(first, second, stall=1).event.watch_events()) as feed:
        assert [message.events[0].event for message in islice(feed, 4)] == [1, 2, 3, 4]
    assert "original" in [call.headers.get("cluster-id") for call in first.calls + second.calls]


def test_a_feed_resumes_with_the_last_history(nodes: Nodes, connect: Connect) -> None:
    histories: list[str] = []

    def from_position(requests: Iterator[bytes]) -> list[Step]:
        request = event_pb2.WatchEventsRequest.FromString(next(requests))
        histories.append(request.history)
        reply = events(request.after_event + 1, request.after_event + 1)
        reply.history = f"{reply.through_event}-ab"
        return [reply, events(reply.through_event), BROKEN]

    with closing(connect(nodes.start(from_position)).event.watch_events()) as feed:
        assert len(list(islice(feed, 3))) == 3
    assert histories == ["", "1-ab"]


def test_the_pre_trade_feed_resumes_with_the_last_cursor(nodes: Nodes, connect: Connect) -> None:
    def from_cursor(requests: Iterator[bytes]) -> list[Step]:
        cursor = pre_trade_pb2.WatchPreTradeRequest.FromString(next(requests)).cursor
        account = int(cursor or 0) + 1
        reply = pre_trade_pb2.WatchPreTradeReply(
            starts_snapshot=not cursor, accounts=[{"account_id": account}], cursor=str(account)
        )
        endings: list[list[Step]] = [[BROKEN], [], [Silence()]]
        return [reply, *endings[account % 3]]

    first, second = nodes.start(from_cursor), nodes.start(from_cursor)
    with closing(connect(first, second, stall=1).pre_trade.watch_pre_trade()) as feed:
        messages = list(islice(feed, 4))
    assert [message.accounts[0].account_id for message in messages] == [1, 2, 3, 4]
    assert [message.starts_snapshot for message in messages] == [True, False, False, False]


def test_closing_a_feed_cancels_its_call(nodes: Nodes, connect: Connect) -> None:
    node = nodes.start([events(9), Silence()])
    with closing(connect(node).pledge.watch_pledges(pledgee_bank=102)) as feed:
        assert next(feed).through_event == 9
        assert node.is_silent.wait(WAIT_TIMEOUT)
    assert node.was_cancelled.wait(WAIT_TIMEOUT)


@pytest.mark.parametrize("wrong", [events(4, 4), events(3, 2), events(1), events(3, 4), events(5)])
def test_a_feed_with_a_gap_or_a_duplicate_ends(
    nodes: Nodes, connect: Connect, wrong: event_pb2.WatchEventsReply
) -> None:
    with pytest.raises(ProtocolError):
        next(connect(nodes.start(wrong)).event.watch_events(after_event=2))


def test_a_feed_ends_after_a_restore_or_when_no_node_opens_it(
    nodes: Nodes, connect: Connect
) -> None:
    restored = nodes.start(Error(StatusCode.OUT_OF_RANGE, "POSITION_AHEAD"))
    with pytest.raises(RejectedError, match="POSITION_AHEAD"):
        next(connect(restored).event.watch_events(after_event=2))
    with pytest.raises(UnavailableError):
        next(connect(nodes.start(Silence())).with_timeout(0.3).event.watch_events())


def test_a_stream_that_cannot_resume_is_not_restarted(nodes: Nodes, connect: Connect) -> None:
    node = nodes.start(not_applied("NO_LEADER"), [FetchBackupReply(), not_applied("SHUTTING_DOWN")])
    parts = connect(node).backup.fetch_backup()
    assert next(parts) == FetchBackupReply()
    with pytest.raises(UnavailableError, match="SHUTTING_DOWN"):
        next(parts)


def delivered(sequence: int) -> wire.DeliverDayReply:
    results = [wire.TradeResult(trade_number=sequence)]
    return wire.DeliverDayReply(through_sequence=sequence, trade_count=3, results=results)


def test_a_delivery_resumes_until_every_trade_has_a_result(nodes: Nodes, connect: Connect) -> None:
    node = nodes.start([delivered(1), BROKEN], delivered(2), delivered(3), delivered(2))
    settlement = connect(node).settlement
    assert list(settlement.deliver_day(date=DATE)) == [delivered(1), delivered(2), delivered(3)]
    requests = [wire.DeliverDayRequest.FromString(call.request) for call in node.calls]
    assert [request.after_sequence for request in requests] == [0, 1, 2]
    with pytest.raises(ProtocolError):
        next(settlement.deliver_day(date=DATE))


def test_a_delivery_does_not_continue_on_a_rival_ledger(nodes: Nodes, connect: Connect) -> None:
    first, second = delivered(1), delivered(2)
    first.stamp.failover_id, second.stamp.failover_id = 7, 8
    node = nodes.start([first, BROKEN], second)
    with pytest.raises(ProtocolError, match="has split"):
        list(connect(node).settlement.deliver_day(date=DATE))


def test_a_chunk_is_resent_unchanged_until_it_is_acknowledged(
    nodes: Nodes, connect: Connect
) -> None:
    node = nodes.start(BROKEN, [], wire.SubmitTradesReply(chunk_number=2))
    reply = connect(node).settlement.submit_trades(date=DATE, chunk_number=2, trades=[wire.Trade()])
    assert reply.chunk_number == 2
    assert len(node.calls) == 3 and len({call.request for call in node.calls}) == 1


def trades(count: int) -> list[wire.SettleTradeRequest]:
    return [
        wire.SettleTradeRequest(request_id=f"trade-{number}", trade={"trade_number": number})
        for number in range(count)
    ]


def settled(encoded: bytes) -> wire.SettleTradesReply:
    request = wire.SettleTradeRequest.FromString(encoded)
    result = {"result": {"trade_number": request.trade.trade_number}}
    return wire.SettleTradesReply(request_id=request.request_id, settled=result)


def refused(number: int, error: Error) -> wire.SettleTradesReply:
    return wire.SettleTradesReply(request_id=f"trade-{number}", refused=error.refusal())


def test_a_stream_of_trades_gives_each_trade_one_result(nodes: Nodes, connect: Connect) -> None:
    count = 2 * WINDOW + 5
    leader = nodes.start(
        lambda requests: [*map(settled, islice(requests, 3)), BROKEN],
        lambda requests: map(settled, requests),
    )
    not_leader = not_applied("NOT_LEADER", leader_address=leader.address)
    follower = nodes.start([refused(0, STORED_REJECTION), refused(1, not_leader)], not_leader)
    rejection, *results = connect(follower).settlement.settle_trades(trades(count))
    assert isinstance(rejection, RejectedError) and rejection.is_stored
    numbers = [it.result.trade_number for it in results if isinstance(it, wire.SettleTradeReply)]
    assert numbers == list(range(1, count))


def test_a_refusal_after_a_broken_stream_leaves_its_trades_unknown(
    nodes: Nodes, connect: Connect
) -> None:
    denied = Error(StatusCode.PERMISSION_DENIED, "NOT_AUTHORISED")
    node = nodes.start(BROKEN, [refused(0, STORED_REJECTION), refused(1, denied)])
    results = connect(node).settlement.settle_trades(trades(3))
    assert isinstance(next(results), RejectedError)
    with pytest.raises(OutcomeUnknownError) as raised:
        next(results)
    assert raised.value.request_ids == ("trade-1", "trade-2")


def test_a_stream_of_trades_needs_request_ids(nodes: Nodes, connect: Connect) -> None:
    with pytest.raises(ValueError, match="no request id"):
        connect(nodes.start()).settlement.settle_trades([*trades(1), wire.SettleTradeRequest()])


def test_a_stream_refuses_a_request_of_another_type(nodes: Nodes, connect: Connect) -> None:
    wrong: Any = wire.SettleTradeRequest(request_id="1")
    with pytest.raises(TypeError, match="must be a VerifyPledgeRequest, not SettleTradeRequest"):
        connect(nodes.start()).pledge.verify_pledges([wrong])


def test_a_stream_of_reads_reports_each_rejection(nodes: Nodes, connect: Connect) -> None:
    unknown = VerifyPledgesReply(refused=Error(StatusCode.NOT_FOUND, "UNKNOWN_PLEDGE").refusal())
    known = VerifyPledgesReply(verified={"recognised": True})
    pledges = connect(nodes.start([known, BROKEN], unknown)).pledge
    first, second = pledges.verify_pledges(VerifyPledgeRequest(pledge_id=it) for it in (1, 2))
    assert first == known.verified
    assert isinstance(second, RejectedError) and second.reason == "UNKNOWN_PLEDGE"


def test_pages_continue_past_an_empty_page_and_a_break(nodes: Nodes, connect: Connect) -> None:
    page = query_pb2.GetPeriodStatementReply
    node = nodes.start(page(next_cursor="a"), BROKEN, page(next_cursor="b"), page())
    pages = connect(node).query.get_period_statement_pages(from_=query_pb2.Moment())
    assert [page.next_cursor for page in pages] == ["a", "b", ""]
    requests = [query_pb2.GetPeriodStatementRequest.FromString(it.request) for it in node.calls]
    assert [request.cursor for request in requests] == ["", "a", "a", "b"]
    assert all(request.HasField("from") for request in requests)


def test_a_cursor_that_does_not_advance_ends_the_list(nodes: Nodes, connect: Connect) -> None:
    node = nodes.start(cash_pb2.ListWithdrawalsReply(next_after_withdrawal_id=4))
    with pytest.raises(ProtocolError, match="does not advance"):
        list(connect(node).cash.list_withdrawals_pages())


def test_a_page_of_events_with_a_gap_is_an_error(nodes: Nodes, connect: Connect) -> None:
    first = event_pb2.ListEventsReply(events=events(0, 5, 6).events, next_after_event=6)
    first.history = "h"
    node = nodes.start(first, event_pb2.ListEventsReply(events=events(0, 7, 9).events))
    with pytest.raises(ProtocolError, match="event 8 is missing"):
        list(connect(node).event.list_events_pages(after_log_index=3))
    second = event_pb2.ListEventsRequest.FromString(node.calls[1].request)
    assert second == event_pb2.ListEventsRequest(after_event=6, history="h")


def payments(*lines: tuple[int, str]) -> cash_pb2.GetPaymentInstructionsReply:
    """Returns one part of the example in docs/formats.md."""
    digest = "aac56b234239feecaab460c8fbd57f0345dc35eafc550b7decdc072f3ce69a2a"
    return cash_pb2.GetPaymentInstructionsReply(
        stamp={"log_index": 1},
        line_count=3,
        received_yuan="4306.00",
        paid_yuan="12918.00",
        net_yuan="-8612.00",
        interbank_yuan="-8612.00",
        payments_sha256=bytes.fromhex(digest),
        lines=[{"account_id": account, "net_yuan": net} for account, net in lines],
    )


def test_payment_instructions_are_complete_and_verified(nodes: Nodes, connect: Connect) -> None:
    first, second = payments((1, "4306.00")), payments((2, "-8612.00"), (3, "-4306.00"))
    other_account, other_total = payments((2, "-8612.00"), (4, "-4306.00")), payments()
    other_total.paid_yuan = "1.00"
    node = nodes.start(first, [first, second], [first, other_account], [first, second, other_total])
    cash = connect(node).cash
    lines = cash.get_payment_instructions(date=DATE, bank_id=102).lines
    assert [line.account_id for line in lines] == [1, 2, 3]
    for _ in range(2):
        with pytest.raises(ProtocolError, match="Do not pay"):
            cash.get_payment_instructions(date=DATE, bank_id=102)
