"""Converts money between `Decimal`, the text in messages, and whole fen.

The conversions are exact, and do not depend on the precision of the thread's decimal context.
"""

import re
from decimal import Decimal
from typing import TypeAlias

Amount: TypeAlias = Decimal | str
"""An amount in yuan, such as `Decimal("43.06")` or `"43.06"`."""

_PLAIN_DECIMAL = re.compile(r"-?[0-9]+(\.[0-9]+)?")
_MAX_YUAN = Decimal("92233720368547758.07")
_ONE_FEN = Decimal("0.01")


def parse_yuan(text: str) -> Decimal:
    """Returns the value of a message's `_yuan` field.

    Raises `ValueError` for an empty field, because an absent or withheld amount is not zero.
    """
    if not _PLAIN_DECIMAL.fullmatch(text):
        raise ValueError(f"{text!r} is not a plain decimal number such as 43.65")
    return Decimal(text)


def format_yuan(amount: Amount) -> str:
    """Returns the text for a message's `_yuan` field. Raises the same errors as `to_fen`."""
    return str(from_fen(to_fen(amount)))


def to_fen(amount: Amount) -> int:
    """Converts yuan to fen: 43.65 yuan are 4365 fen. It never rounds.

    Raises `TypeError` for a float, which cannot represent most amounts exactly, and for an int,
    which could mean yuan or fen. Raises `ValueError` for a fraction of a fen.
    """
    if isinstance(amount, str):
        amount = parse_yuan(amount)
    if not isinstance(amount, Decimal):
        raise TypeError(
            f"the amount {amount!r} has the type {type(amount).__name__}: "
            'pass yuan as a Decimal or a string, such as Decimal("43.65")'
        )
    if not amount.is_finite() or amount.copy_abs() > _MAX_YUAN:
        raise ValueError(f"{amount} yuan is out of range: the limit is {_MAX_YUAN}")
    # Comparing first avoids computing a huge denominator for an amount such as 1E-999999999.
    if not 0 < amount.copy_abs() < _ONE_FEN:
        numerator, denominator = amount.as_integer_ratio()
        fen, remainder = divmod(numerator * 100, denominator)
        if remainder == 0:
            return fen
    raise ValueError(f"{amount} yuan has more than two decimals: one fen is 0.01 yuan")


def from_fen(fen: int) -> Decimal:
    """Converts fen to yuan with two decimals: 4300 fen are 43.00 yuan."""
    return Decimal(f"{fen:d}E-2")
