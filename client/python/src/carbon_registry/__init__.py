"""Client library of the Shanghai and Wuhan carbon registry.

Start with `Registry`. The messages are in `carbon_registry.v1`, and `carbon_registry.proof`
verifies proof certificates offline.
"""

from carbon_registry.amounts import Amount, format_yuan, parse_yuan
from carbon_registry.days import settle_day
from carbon_registry.errors import (
    DeniedError,
    OutcomeUnknownError,
    ProtocolError,
    RegistryError,
    RejectedError,
    SetupError,
    UnavailableError,
)
from carbon_registry.identity import Identity
from carbon_registry.registry import Registry
from carbon_registry.request_ids import RequestIds
from carbon_registry.signing import FileSigner, Signer
from carbon_registry.transport.session import Timeouts

__all__ = [
    "Amount",
    "DeniedError",
    "FileSigner",
    "Identity",
    "OutcomeUnknownError",
    "ProtocolError",
    "Registry",
    "RegistryError",
    "RejectedError",
    "RequestIds",
    "SetupError",
    "Signer",
    "Timeouts",
    "UnavailableError",
    "format_yuan",
    "parse_yuan",
    "settle_day",
]
