"""Decodes the values of an event. Every value has exactly one valid encoding."""

import datetime
import re
from collections.abc import Callable, Container
from decimal import Decimal
from typing import TypeVar

from carbon_registry.amounts import from_fen
from carbon_registry.proof.errors import InvalidProofError

Item = TypeVar("Item")


def not_a_certificate() -> InvalidProofError:
    return InvalidProofError("not-a-certificate", "the signed event does not certify a fact")


class Reader:
    """Reads values from the front of an event's bytes."""

    def __init__(self, content: bytes) -> None:
        self.rest = memoryview(content)

    def take(self, count: int) -> bytes:
        if count > len(self.rest):
            raise not_a_certificate()
        taken, self.rest = self.rest[:count], self.rest[count:]
        return bytes(taken)

    def code(self, allowed: Container[int]) -> int:
        [code] = self.take(1)
        if code not in allowed:
            raise not_a_certificate()
        return code

    def unsigned(self, bits: int = 64) -> int:
        value = 0
        for shift in range(0, 64, 7):
            [byte] = self.take(1)
            value |= (byte & 0x7F) << shift
            is_padded = byte == 0 and shift > 0
            if value >> bits or is_padded:
                break
            if byte < 0x80:
                return value
        raise not_a_certificate()

    def signed(self) -> int:
        zigzag = self.unsigned()
        return ~(zigzag >> 1) if zigzag & 1 else zigzag >> 1

    def yuan(self) -> Decimal:
        return from_fen(self.signed())

    def figure(self) -> Decimal:
        """Reads a number with six decimals."""
        return Decimal(f"{self.signed()}e-6")

    def flag(self) -> bool:
        return self.code((0, 1)) == 1

    def optional(self, read: Callable[["Reader"], Item]) -> Item | None:
        return read(self) if self.flag() else None

    def string(self) -> str:
        try:
            return self.take(self.unsigned()).decode()
        except UnicodeDecodeError:
            raise not_a_certificate() from None

    def instrument(self) -> str:
        code = self.take(8).rstrip(b"\0")
        if not re.fullmatch(rb"[!-~]+", code):
            raise not_a_certificate()
        return code.decode()

    def date(self) -> str:
        digits = int.from_bytes(self.take(4))
        try:
            return datetime.date(digits // 10_000, digits // 100 % 100, digits % 100).isoformat()
        except ValueError:
            raise not_a_certificate() from None

    def items(self, read: Callable[["Reader"], Item]) -> tuple[Item, ...]:
        return tuple(read(self) for _ in range(self.unsigned()))
