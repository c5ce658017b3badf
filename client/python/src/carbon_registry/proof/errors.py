"""The error for a file that proves nothing."""

from typing import Literal, TypeAlias

from carbon_registry.errors import RegistryError

Cause: TypeAlias = Literal[
    "malformed",
    "unsigned-text",
    "not-in-tree",
    "other-log",
    "other-keys",
    "bad-signature",
    "too-few",
    "not-a-certificate",
    "checkpoint",
    "older-policy",
    "node-signed",
    "too-old",
]


class InvalidProofError(RegistryError):
    """A proof certificate or a policy is not valid. Do not rely on anything that it states."""

    def __init__(self, cause: Cause, detail: str) -> None:
        super().__init__(cause, detail)
        self.cause = cause
        self.detail = detail

    def __str__(self) -> str:
        return f"do not rely on this file ({self.cause}): {self.detail}"


def require(condition: object, detail: str, cause: Cause = "malformed") -> None:
    if not condition:
        raise InvalidProofError(cause, detail)
