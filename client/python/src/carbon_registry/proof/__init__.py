"""Verifies proof certificates offline, with the same verdicts as `registryctl verify`."""

import time
from dataclasses import dataclass
from datetime import timedelta

from carbon_registry.proof.certificate import Certificate, Checkpoint
from carbon_registry.proof.claims import (
    Allowances,
    CancellationClaim,
    CashLine,
    Claim,
    ClassIntensity,
    ComingSurrender,
    ComplianceClaim,
    EncumbrancesClaim,
    FormerPledgee,
    GoodsLine,
    InstrumentEncumbrances,
    Intensity,
    IntensityClaim,
    MeasureClaim,
    PledgeClaim,
    PolicyClaim,
    StatementClaim,
    SurrenderClaim,
    decode_event,
)
from carbon_registry.proof.errors import InvalidProofError
from carbon_registry.proof.policy import Cosignature, Policy
from carbon_registry.proof.text import canonical_text, decode_text, is_signed_by_nodes

__all__ = [
    "Allowances",
    "CancellationClaim",
    "CashLine",
    "Claim",
    "ClassIntensity",
    "ComingSurrender",
    "ComplianceClaim",
    "Cosignature",
    "EncumbrancesClaim",
    "FormerPledgee",
    "GoodsLine",
    "InstrumentEncumbrances",
    "Intensity",
    "IntensityClaim",
    "InvalidProofError",
    "MeasureClaim",
    "PledgeClaim",
    "Policy",
    "PolicyClaim",
    "Proof",
    "StatementClaim",
    "SurrenderClaim",
    "verify",
]

_MAX_CERTIFICATE_BYTES = 1 << 20
_CURRENT_STATE_MAX_AGE = timedelta(hours=24)


@dataclass(frozen=True)
class Proof:
    """What a genuine proof certificate states. The state may have changed since it was issued."""

    claim: Claim
    certified_at_ms: int
    origin: str
    """The name of the registry's public log."""
    event: int
    log_index: int
    cosignatures: tuple[Cosignature, ...]


def verify(certificate: bytes | str, policy: Policy, *, max_age: timedelta | None = None) -> Proof:
    """Verifies the content of a proof certificate's file, or raises `InvalidProofError`.

    Obtain the policy from the registry through a channel that you trust. A forger can supply a
    policy that matches the forged certificate.

    A certificate that is older than `max_age` is refused. The default is 24 hours for a pledge
    certificate or a search report, whose facts can change at any time, and no limit otherwise.
    """
    content = certificate.encode() if isinstance(certificate, str) else certificate
    if is_signed_by_nodes(content):
        raise InvalidProofError(
            "node-signed", "the file is a report or notice: check it with `registryctl verify`"
        )
    if len(content) > _MAX_CERTIFICATE_BYTES:
        raise InvalidProofError("malformed", "the file is larger than 1 MiB")
    text = decode_text(content)
    if Checkpoint.matches(text.replace("\r\n", "\n")):
        raise InvalidProofError("checkpoint", "the file is a log checkpoint, which states no fact")
    parsed = Certificate.parse(canonical_text(text))
    parsed.check_inclusion()
    cosignatures = policy.check_signatures(parsed.checkpoint)
    event, log_index, time_ms, claim = decode_event(parsed.event)
    if event != parsed.index + 1:
        raise InvalidProofError("not-a-certificate", "the event's number is not its position")
    if isinstance(claim, PolicyClaim) and event <= policy.follows_event:
        raise InvalidProofError("older-policy", "the certified policy is older than yours")
    if max_age is None and isinstance(claim, PledgeClaim | EncumbrancesClaim):
        max_age = _CURRENT_STATE_MAX_AGE
    if max_age is not None and time.time() - time_ms / 1000 > max_age.total_seconds():
        raise InvalidProofError("too-old", "the certificate is too old: ask for a new certificate")
    return Proof(claim, time_ms, parsed.checkpoint.origin, event, log_index, cosignatures)
