"""The parts of the Python library that neither the examples nor the conformance suite
use, against real nodes."""

import os
from collections.abc import Iterator
from contextlib import closing
from datetime import datetime
from decimal import Decimal
from pathlib import Path

import pytest
from carbon_registry import (
    Identity,
    Registry,
    RejectedError,
    RequestIds,
    SetupError,
    parse_yuan,
)
from carbon_registry.amounts import from_fen
from carbon_registry.hashes import amount_fen, clearing_sha256, trades_sha256
from carbon_registry.proof import PledgeClaim, Policy, verify
from carbon_registry.v1 import settlement_pb2 as wire
from carbon_registry.v1.pledge_pb2 import VerifyPledgeRequest
from carbon_registry.v1.pre_trade_pb2 import PreTradeAccount, WatchPreTradeReply
from suite.cluster import OFFICER, Cluster
from suite.lossy import Fault, LossyNodes
from suite.market import BANK, INSTRUMENT, OTHER_BANK
from trading import TradingMarket

EXCHANGE = "exchange-sh"


@pytest.fixture(scope="module")
def market(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TradingMarket]:
    programs = Path(os.environ["REGISTRY_PROGRAMS"])
    with Cluster(programs, tmp_path_factory.mktemp("library"), {11: "sh-1"}) as cluster:
        cluster.bootstrap()
        market = TradingMarket(cluster)
        market.populate()
        yield market


def connect(market: TradingMarket, user: str) -> Registry:
    identity = Identity.from_pki(market.cluster.pki, user)
    return Registry(market.cluster.addresses, identity).with_timeout(120)


def sale(market: TradingMarket, date: str, number: int) -> wire.Trade:
    """Returns the first firm's sale of one tonne to the second firm."""
    traded_at = datetime.fromisoformat(f"{date}T10:00+08:00")
    return wire.Trade(
        trade_number=number,
        kind=wire.TRADE_KIND_LISTED,
        instrument=INSTRUMENT,
        seller_account=market.firm,
        seller_bank=BANK,
        buyer_account=market.firm + 1,
        buyer_bank=OTHER_BANK,
        quantity_tco2e=1,
        price_yuan="43.01",
        traded_at_ms=int(traded_at.timestamp()) * 1000,
    )


def settle_immediately(
    market: TradingMarket, date: str, trades: list[wire.Trade], ids: RequestIds
) -> None:
    """Streams the trades, and one invalid trade, while some responses are lost."""
    invalid = sale(market, date, 9_999)
    invalid.price_yuan = "430.10"
    sent = [invalid, *trades]
    request_ids = ids.get_many(f"{date}/{trade.trade_number}" for trade in sent)
    faults = {"SettleTrades": [Fault.PASS, Fault.PASS, Fault.BREAK, Fault.BREAK]}
    nodes = LossyNodes(market.cluster.addresses, market.cluster.pki, faults)
    identity = Identity.from_pki(market.cluster.pki, EXCHANGE)
    with closing(nodes), Registry(nodes.addresses, identity) as exchange:
        rejection, *results = exchange.settlement.settle_trades(
            wire.SettleTradeRequest(request_id=request_id, date=date, trade=trade)
            for request_id, trade in zip(request_ids, sent, strict=True)
        )
    assert not faults["SettleTrades"], "a fault that nobody met tests nothing"
    assert isinstance(rejection, RejectedError) and rejection.is_stored
    assert [
        result.result.trade_number
        for result in results
        if isinstance(result, wire.SettleTradeReply)
    ] == [trade.trade_number for trade in trades]


def test_streamed_and_signed_trades_reach_the_payment_instructions_once(
    market: TradingMarket, tmp_path: Path
) -> None:
    date = market.next_day()
    trades = [sale(market, date, number) for number in range(1, 401)]
    streamed, chunk = trades[:300], trades[300:]
    with connect(market, OFFICER) as officer, connect(market, EXCHANGE) as unsigned:
        officer.settlement.open_day(date=date)
        settle_immediately(market, date, streamed, RequestIds(tmp_path / "ids"))
        market.require_exchange_signatures()
        with pytest.raises(RejectedError, match="SIGNATURE_NEEDED"):
            unsigned.settlement.submit_trades(date=date, chunk_number=1, trades=chunk)
        with connect(market, EXCHANGE) as exchange:
            settlement = exchange.settlement
            settlement.submit_trades(date=date, chunk_number=1, trades=chunk)
            settlement.submit_manifest(
                date=date,
                trade_count=len(chunk),
                quantity_tco2e=len(chunk),
                amount_yuan=from_fen(sum(map(amount_fen, chunk))),
                trades_sha256=trades_sha256(date, chunk),
            )
            officer.settlement.clear_day(date=date)
            clearing = clearing_sha256(date, trades)
            settlement.confirm_clearing(date=date, clearing_sha256=clearing)
            assert list(settlement.deliver_day(date=date))[-1].trade_count == 400
        pages = officer.settlement.list_trades_pages(date=date, page_size=150)
        assert [len(page.trades) for page in pages] == [150, 150, 100]
    with connect(market, f"bank-{BANK}") as bank:
        [line] = bank.cash.get_payment_instructions(date=date, bank_id=BANK).lines
    assert parse_yuan(line.net_yuan) == 400 * Decimal("43.01")


def test_a_bank_verifies_a_pledge_online_and_its_certificate_offline(
    market: TradingMarket, tmp_path: Path
) -> None:
    pledge, policy = market.pledge(), tmp_path / "policy.txt"
    draft = ["--origin", "ets.example/test", "--out", policy]
    market.cluster.ctl_text(OFFICER, "journal", "policy", "draft", *draft)
    accepted = market.ctl(OFFICER, "journal", "policy", "hash", policy)["policy_sha256"]
    (market.pki / "accepted-policies.txt").write_text(accepted)
    market.by_two_officers("journal", "policy", "set", policy)
    with connect(market, f"bank-{BANK}") as bank:
        requests = [VerifyPledgeRequest(pledge_id=it) for it in (999, pledge)]
        unknown, known = bank.pledge.verify_pledges(requests)
        certified = bank.proof.certify_pledge(pledge_id=pledge)
        issued = bank.proof.get_proof(
            event=certified.event, canonical=certified.canonical
        )
    assert isinstance(unknown, RejectedError) and unknown.reason == "UNKNOWN_PLEDGE"
    assert not isinstance(known, RejectedError) and known.recognised
    claim = verify(issued.certificate, Policy.from_file(policy)).claim
    assert isinstance(claim, PledgeClaim) and claim.recognised
    assert (claim.pledge_id, claim.pledgor_name) == (pledge, known.pledgor_name)


def test_a_certificate_of_another_registry_is_not_reported_as_an_outage(
    market: TradingMarket, tmp_path: Path
) -> None:
    market.cluster.offline("pki", "init", "--out", tmp_path / "rehearsal")
    user = tmp_path / "rehearsal" / "users" / f"bank-{BANK}"
    identity = Identity(market.pki / "client-ca.pem", f"{user}.pem", f"{user}.key")
    with (
        Registry(market.nodes, identity) as bank,
        pytest.raises(SetupError, match="the node refused your TLS certificate"),
    ):
        bank.cash.list_banks()


def changes_through(
    feed: Iterator[WatchPreTradeReply], event: int
) -> list[PreTradeAccount]:
    """Reads the feed until it is consistent and includes the event."""
    accounts: list[PreTradeAccount] = []
    for message in feed:
        accounts.extend(message.accounts)
        if message.consistent and message.through_event >= event:
            return accounts
    raise AssertionError("the feed ended")


def test_a_broken_pre_trade_feed_shows_each_reservation_once(tmp_path: Path) -> None:
    programs = Path(os.environ["REGISTRY_PROGRAMS"])
    with Cluster(programs, tmp_path, {11: "sh-1"}) as cluster:
        cluster.bootstrap()
        market = TradingMarket(cluster)
        market.populate()
        date = market.next_day()
        market.ctl(OFFICER, "day", "open", "--date", date)
        faults = {"WatchPreTrade": [Fault.PASS, Fault.BREAK, Fault.PASS, Fault.END]}
        with (
            LossyNodes(cluster.addresses, cluster.pki, faults) as nodes,
            Registry(
                nodes.addresses, Identity.from_pki(cluster.pki, EXCHANGE)
            ) as lossy,
            closing(lossy.with_timeout(120).pre_trade.watch_pre_trade()) as feed,
            connect(market, EXCHANGE) as exchange,
        ):
            snapshot = {account.account_id for account in changes_through(feed, 0)}
            assert {market.firm, market.firm + 1} <= snapshot
            for reserved in (10, 20, 30, 40):
                reply = exchange.pre_trade.reserve(
                    request_id=f"{date}:order-{reserved}",
                    date=date,
                    account_id=market.firm,
                    instrument=INSTRUMENT,
                    quantity_tco2e=10,
                )
                [account] = changes_through(feed, reply.event)
                [allowances] = account.allowances
                assert allowances.reserved_tco2e == reserved
                assert allowances.sellable_tco2e == allowances.tradable_tco2e - reserved
    assert not faults["WatchPreTrade"], "a fault that nobody met tests nothing"
