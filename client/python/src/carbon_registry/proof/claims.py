"""The facts that a proof certificate can state.

An event is interpreted by its kind alone, because other events contain text that users wrote.
Each function reads the fields in the order of their encoding.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import TypeAlias

from carbon_registry.proof.reader import Reader, not_a_certificate

_SALTED_FORMAT = 2
_SALT_BYTES = 16
# The states of a pledge, in the order of their codes from 1.
_IN_FORCE = ("ACTIVE", "MARGIN_CALL", "DEFAULTED", "ENFORCING")
_STATES = ("PROPOSED", "ACCEPTED", *_IN_FORCE, "DISPOSED", "RELEASED", "DECLINED", "EXPIRED")
# The classes of installation, in the order of their codes from 1.
_CLASSES = (
    *("COAL_LARGE", "COAL_SMALL", "COAL_UNCONVENTIONAL", "GAS"),
    *("CLINKER", "STEELWORKS", "SINTERING", "IRONMAKING", "POTLINE"),
)
# The codes of the balances that each kind of posting can change.
_BALANCE_CODES = {1: range(1, 7), 2: (1, 10, 11, 12, 13), 3: (1, 2), 4: range(1, 8)}


@dataclass(frozen=True)
class FormerPledgee:
    """An earlier lender, and the time at which it assigned the pledge."""

    pledgee_name: str
    assigned_at_ms: int


@dataclass(frozen=True)
class PledgeClaim:
    """The state of a pledge. A released pledge has a genuine certificate too: see `recognised`."""

    pledge_id: int
    pledgor_account: int
    pledgee_bank: int
    version: int
    status: str
    """The name of a `PledgeStatus`, such as `PLEDGE_STATUS_ACTIVE`."""
    instrument: str
    quantity_tco2e: int
    stays: int
    """The number of court freezes on the pledged allowances."""
    filing_reference: str
    activated_log_index: int
    pledgor_uscc: str
    pledgor_name: str
    pledgee_name: str
    activated_at_ms: int | None = None
    """When the pledge took effect, or 0 if it never did. `None` in an older certificate."""
    issuer: str | None = None
    """The issuing body, or "" if the registry has named none. `None` in an older certificate."""
    amendment_count: int | None = None
    """The number of amendments and repayments, or `None` if there were none."""
    amended_at_ms: int | None = None
    former_pledgees: tuple[FormerPledgee, ...] = ()

    @property
    def recognised(self) -> bool:
        """Whether the pledge was in force."""
        return self.status.removeprefix("PLEDGE_STATUS_") in _IN_FORCE


@dataclass(frozen=True)
class _Holder:
    account_id: int
    uscc: str
    name: str


@dataclass(frozen=True)
class Allowances:
    """A quantity of one instrument."""

    instrument: str
    quantity_tco2e: int


@dataclass(frozen=True)
class ComplianceClaim(_Holder):
    """A firm fulfilled a year's obligation. It was late if `in_time_tco2e < verified_tco2e`."""

    year: int
    verified_tco2e: int
    surrendered: tuple[Allowances, ...]
    in_time_tco2e: int


@dataclass(frozen=True)
class CancellationClaim(_Holder):
    """A holder cancelled allowances voluntarily."""

    cancellation_id: int
    instrument: str
    quantity_tco2e: int
    beneficiary: str
    reason: str
    cancelled_at_ms: int


@dataclass(frozen=True)
class SurrenderClaim(_Holder):
    """A surrender was approved."""

    surrender_id: int
    year: int
    instrument: str
    quantity_tco2e: int
    decided_at_ms: int


@dataclass(frozen=True)
class GoodsLine:
    """A statement's totals for one instrument."""

    instrument: str
    opening_tco2e: int
    added_tco2e: int
    removed_tco2e: int
    closing_tco2e: int


@dataclass(frozen=True)
class CashLine:
    """A statement's totals for one bank."""

    bank_id: int
    opening_yuan: Decimal
    added_yuan: Decimal
    removed_yuan: Decimal
    closing_yuan: Decimal


@dataclass(frozen=True)
class StatementClaim(_Holder):
    """The totals of an account's statement for a period."""

    from_date: str
    to_date: str
    after_event: int
    through_event: int
    entry_count: int
    goods: tuple[GoodsLine, ...]
    cash: tuple[CashLine, ...]


@dataclass(frozen=True)
class Intensity:
    """Tonnes emitted per MWh for a generating unit, and otherwise per tonne of the product."""

    value: Decimal
    verified: bool
    """False if the figures are the firm's own declarations, which nobody has verified."""
    missing_months: int
    flagged_months: int


@dataclass(frozen=True)
class ClassIntensity:
    """The intensity of a firm's installations of one class."""

    installation_class: str
    """The name of an `InstallationClass`, such as `INSTALLATION_CLASS_GAS`."""
    in_period: Intensity
    in_base_year: Intensity | None
    benchmark: Decimal | None


@dataclass(frozen=True)
class IntensityClaim(_Holder):
    """A firm's emission intensity in some months of a year. Both months are inclusive."""

    year: int
    first_month: int
    last_month: int
    base_year: int
    classes: tuple[ClassIntensity, ...]


@dataclass(frozen=True)
class MeasureClaim(_Holder):
    """An installation's verified intensity before and after a reduction measure.

    The certificate does not prove that the measure caused the change.
    """

    measure_id: int
    installation: str
    description: str
    patent: str
    start_date: str
    base_year: int
    year: int
    base_intensity: Decimal
    intensity: Decimal


@dataclass(frozen=True)
class InstrumentEncumbrances:
    """The quantities of one instrument in a search report, as `encumbrance.proto` defines them."""

    instrument: str
    held_tco2e: int
    free_tco2e: int
    pledged_tco2e: int
    offered_tco2e: int
    reserve_security_tco2e: int
    frozen_tco2e: int
    stayed_tco2e: int
    queued_tco2e: int
    locked_tco2e: int
    set_aside_tco2e: int
    committed_tco2e: int
    bought_today_tco2e: int
    repo_bought_tco2e: int
    repo_sold_tco2e: int
    undertaken_tco2e: int
    recalled_tco2e: int


@dataclass(frozen=True)
class ComingSurrender:
    """A firm's obligation to surrender allowances for one year."""

    year: int
    verified_tco2e: int
    shortfall_tco2e: int
    deadline_date: str


@dataclass(frozen=True)
class EncumbrancesClaim(_Holder):
    """The report of a search: a firm's allowances and all claims on them."""

    issuer: str
    account_frozen: bool
    account_restricted: bool
    owes_reserve: bool
    instruments: tuple[InstrumentEncumbrances, ...]
    surrenders: tuple[ComingSurrender, ...]


@dataclass(frozen=True)
class PolicyClaim:
    """The registry set a new policy. Review its text before you trust it."""

    text: str


Claim: TypeAlias = (
    PledgeClaim
    | ComplianceClaim
    | CancellationClaim
    | SurrenderClaim
    | StatementClaim
    | IntensityClaim
    | MeasureClaim
    | EncumbrancesClaim
    | PolicyClaim
)


def _holder(it: Reader) -> tuple[int, str, str]:
    return it.unsigned(), it.string(), it.string()


def _allowances(it: Reader) -> tuple[str, int]:
    return it.instrument(), it.signed()


def _pledge(it: Reader) -> PledgeClaim:
    return PledgeClaim(
        pledge_id=it.unsigned(),
        pledgor_account=it.unsigned(),
        pledgee_bank=it.unsigned(),
        version=it.unsigned(32),
        status="PLEDGE_STATUS_" + _STATES[it.code(range(1, len(_STATES) + 1)) - 1],
        instrument=it.instrument(),
        quantity_tco2e=it.signed(),
        stays=it.unsigned(),
        filing_reference=it.string(),
        activated_log_index=it.unsigned(),
        pledgor_uscc=it.string(),
        pledgor_name=it.string(),
        pledgee_name=it.string(),
    )


def _dated_pledge(it: Reader) -> PledgeClaim:
    return replace(_pledge(it), activated_at_ms=it.signed(), issuer=it.string())


def _amended_pledge(it: Reader) -> PledgeClaim:
    return replace(
        _dated_pledge(it),
        amendment_count=it.unsigned(32),
        amended_at_ms=it.signed(),
        former_pledgees=it.items(lambda it: FormerPledgee(it.string(), it.signed())),
    )


def _compliance(it: Reader) -> Claim:
    holder, year, verified = _holder(it), it.unsigned(), it.signed()
    surrendered = it.items(lambda it: Allowances(*_allowances(it)))
    return ComplianceClaim(*holder, year, verified, surrendered, it.signed())


def _cancellation(it: Reader) -> Claim:
    holder, number, cancelled = _holder(it), it.unsigned(), _allowances(it)
    return CancellationClaim(*holder, number, *cancelled, it.string(), it.string(), it.signed())


def _surrender(it: Reader) -> Claim:
    holder, number, year, surrendered = _holder(it), it.unsigned(), it.unsigned(), _allowances(it)
    return SurrenderClaim(*holder, number, year, *surrendered, it.signed())


def _statement(it: Reader) -> Claim:
    holder, period = _holder(it), (it.date(), it.date())
    events = it.unsigned(), it.unsigned(), it.unsigned()
    goods = it.items(lambda it: GoodsLine(it.instrument(), *(it.signed() for _ in range(4))))
    cash = it.items(lambda it: CashLine(it.unsigned(), *(it.yuan() for _ in range(4))))
    return StatementClaim(*holder, *period, *events, goods, cash)


def _intensity_figures(it: Reader) -> Intensity:
    return Intensity(it.figure(), it.flag(), it.unsigned(32), it.unsigned(32))


def _class_intensity(it: Reader) -> ClassIntensity:
    return ClassIntensity(
        installation_class="INSTALLATION_CLASS_"
        + _CLASSES[it.code(range(1, len(_CLASSES) + 1)) - 1],
        in_period=_intensity_figures(it),
        in_base_year=it.optional(_intensity_figures),
        benchmark=it.optional(Reader.figure),
    )


def _intensity(it: Reader) -> Claim:
    holder, year, months = _holder(it), it.unsigned(), (it.unsigned(32), it.unsigned(32))
    return IntensityClaim(*holder, year, *months, it.unsigned(), it.items(_class_intensity))


def _measure(it: Reader) -> Claim:
    holder, number, texts = _holder(it), it.unsigned(), (it.string(), it.string(), it.string())
    start_date, years = it.date(), (it.unsigned(), it.unsigned())
    return MeasureClaim(*holder, number, *texts, start_date, *years, it.figure(), it.figure())


def _encumbrance_line(it: Reader) -> InstrumentEncumbrances:
    return InstrumentEncumbrances(it.instrument(), *(it.signed() for _ in range(16)))


def _encumbrances(it: Reader) -> Claim:
    holder, issuer, flags = _holder(it), it.string(), (it.flag(), it.flag(), it.flag())
    lines = it.items(_encumbrance_line)
    years = it.items(lambda it: ComingSurrender(it.unsigned(), it.signed(), it.signed(), it.date()))
    return EncumbrancesClaim(*holder, issuer, *flags, lines, years)


_KINDS: dict[int, Callable[[Reader], Claim]] = {
    150: lambda it: PolicyClaim(it.string()),
    151: _pledge,
    153: _compliance,
    154: _cancellation,
    155: _surrender,
    156: _statement,
    169: _amended_pledge,
    216: _intensity,
    218: _measure,
    239: _encumbrances,
    247: _dated_pledge,
}


def _skip_posting(it: Reader) -> None:
    kind = it.code(_BALANCE_CODES)
    has_account, has_instrument = kind in (1, 3), kind in (1, 2)
    if has_account:
        it.unsigned()
    if has_instrument:
        it.instrument()
    else:
        it.unsigned()
    it.code(_BALANCE_CODES[kind])
    it.signed()


def decode_event(event: bytes) -> tuple[int, int, int, Claim]:
    """Returns an event's number, its log index, its time in milliseconds and its claim."""
    it = Reader(event)
    it.code([_SALTED_FORMAT])
    number, log_index, time_ms, _actor = it.unsigned(), it.unsigned(), it.signed(), it.string()
    claim = _KINDS[it.code(_KINDS)](it)
    it.items(_skip_posting)
    if len(it.rest) != _SALT_BYTES:
        raise not_a_certificate()
    return number, log_index, time_ms, claim
