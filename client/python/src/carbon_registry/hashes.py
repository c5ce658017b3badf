"""The hashes and totals of a settlement day, which the exchange and the banks compute themselves."""

import datetime
from collections import Counter
from collections.abc import Iterable, Sequence
from hashlib import sha256
from struct import pack

from carbon_registry.amounts import to_fen
from carbon_registry.v1.cash_pb2 import PaymentLine
from carbon_registry.v1.settlement_pb2 import Trade


def amount_fen(trade: Trade) -> int:
    """Returns a trade's price times its quantity."""
    return trade.quantity_tco2e * to_fen(trade.price_yuan)


def trades_sha256(date: str, trades: Iterable[Trade]) -> bytes:
    """Returns the hash for `submit_manifest`. Pass the trades in the order of their chunks."""
    digest = sha256(b"registry.v1.trades\0" + _encode_date(date))
    for trade in trades:
        parties = trade.buyer_account, trade.seller_account, trade.buyer_bank, trade.seller_bank
        terms = trade.quantity_tco2e, to_fen(trade.price_yuan), trade.traded_at_ms
        head = trade.trade_number, trade.kind, trade.instrument.encode()
        digest.update(pack(">QB8sQQIIqqq", *head, *parties, *terms))
    return digest.digest()


def clearing_sha256(date: str, trades: Iterable[Trade]) -> bytes:
    """Returns the hash for `confirm_clearing`. Include the trades that were settled immediately."""
    received, paid = Counter[int](), Counter[int]()
    tonnes, money = Counter[tuple[int, bytes]](), Counter[tuple[int, int]]()
    for trade in trades:
        amount, instrument = amount_fen(trade), trade.instrument.encode()
        received[trade.seller_bank] += amount
        paid[trade.buyer_bank] += amount
        tonnes[trade.buyer_account, instrument] += trade.quantity_tco2e
        tonnes[trade.seller_account, instrument] -= trade.quantity_tco2e
        money[trade.seller_account, trade.seller_bank] += amount
        money[trade.buyer_account, trade.buyer_bank] -= amount
    lists = [
        [pack(">Iqq", bank, received[bank], paid[bank]) for bank in sorted({*received, *paid})],
        [pack(">Q8sq", *key, net) for key, net in sorted(tonnes.items())],
        [pack(">QIq", *key, net) for key, net in sorted(money.items())],
    ]
    content = b"".join(map(_encode_list, lists))
    return sha256(b"registry.v1.clearing\0" + _encode_date(date) + content).digest()


def payments_sha256(date: str, bank_id: int, lines: Iterable[PaymentLine]) -> bytes:
    """Returns the hash of a bank's payment instructions."""
    encoded = [pack(">Qq", line.account_id, to_fen(line.net_yuan)) for line in lines]
    content = _encode_date(date) + pack(">I", bank_id) + _encode_list(encoded)
    return sha256(b"registry.v1.payments\0" + content).digest()


def _encode_date(date: str) -> bytes:
    day = datetime.date.fromisoformat(date)
    return pack(">I", day.year * 10_000 + day.month * 100 + day.day)


def _encode_list(items: Sequence[bytes]) -> bytes:
    return pack(">I", len(items)) + b"".join(items)
