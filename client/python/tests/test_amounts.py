"""Amounts are exact, and the day's hashes match the examples in docs/formats.md."""

import asyncio
from contextlib import closing
from decimal import Decimal, localcontext
from typing import Any

import pytest
from conftest import Connect
from mocks import Nodes

from carbon_registry import format_yuan, parse_yuan
from carbon_registry.hashes import clearing_sha256, trades_sha256
from carbon_registry.v1.settlement_pb2 import TRADE_KIND_LISTED, Trade


@pytest.mark.parametrize(
    ("amount", "text"),
    [("43.6", "43.60"), ("1.500", "1.50"), ("1E+3", "1000.00"), ("-0", "0.00"), ("-.05", "-0.05")]
    + [("92233720368547758.07",) * 2],
)
def test_amounts_are_exact_in_any_decimal_context(amount: str, text: str) -> None:
    with localcontext(prec=2):
        assert format_yuan(Decimal(amount)) == format_yuan(text) == text
        assert parse_yuan(text) == Decimal(amount)


@pytest.mark.parametrize(
    "amount", ["1.005", "NaN", "sNaN", "-Inf", "92233720368547758.08", "1E+99999999", "1E-99999999"]
)
def test_amounts_are_never_rounded(amount: str) -> None:
    with pytest.raises(ValueError, match="two decimals|out of range"):
        format_yuan(Decimal(amount))


@pytest.mark.parametrize("text", ["", "1.", ".5", "1e2", "４３", "+1", " 1", "1\n", "1,000", "1_0"])
def test_only_plain_decimals_are_parsed(text: str) -> None:
    with pytest.raises(ValueError, match="plain decimal"):
        parse_yuan(text)


@pytest.mark.parametrize("amount", [43.5, 0.0, 4350, True])
def test_a_float_or_an_int_is_refused_before_anything_is_sent(
    nodes: Nodes, connect: Connect, amount: Any
) -> None:
    node = nodes.start()
    with pytest.raises(TypeError, match="amount_yuan: .* Decimal"):
        connect(node).cash.deposit(amount_yuan=amount)
    assert not node.calls


def test_the_hashes_of_a_day_match_the_specification() -> None:
    trades = [
        Trade(
            trade_number=number,
            kind=TRADE_KIND_LISTED,
            instrument="CEA-2020",
            buyer_account=2,
            buyer_bank=102,
            seller_account=1,
            seller_bank=103,
            quantity_tco2e=100,
            price_yuan="43.06",
            traded_at_ms=1_639_620_000_000,
        )
        for number in (1, 2)
    ]
    assert [digest("2021-12-16", trades).hex() for digest in (trades_sha256, clearing_sha256)] == [
        "f2fd5bed170d12d816d426b42a7af8ff47d0ad960fba9f86397ef2597e2c7136",
        "1e7ad8c983e7f68a808787460030da1f0aea8441f7d0293a75440260d2a51157",
    ]


def test_an_argument_that_was_not_awaited_is_named(nodes: Nodes, connect: Connect) -> None:
    forgotten: Any = asyncio.to_thread(str, "payment-1")
    with closing(forgotten), pytest.raises(TypeError, match="request_id: await this value"):
        connect(nodes.start()).cash.deposit(
            request_id=forgotten, account_id=1, bank_id=102, amount_yuan="1.00"
        )
