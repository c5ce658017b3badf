"""Example of a coal plant that declares a month from its own meters.

python meters.py NODES PKI ACCOUNT MONTH READINGS CARBON [OXIDATION]

MONTH is written as 2025-03. CARBON is the month's measured carbon as received, in tonnes
per tonne of coal. OXIDATION is a share, and is needed if the registry has no value.

READINGS is a CSV file with the columns installation, meter, date and reading. Each
reading is a counter at the beginning of its date. The meters are those of `METERS`.
Only the totals and the file's hash are sent, so keep the file as evidence.

The program can be run again safely. It skips a unit whose month is already declared with
the same figures, and it never corrects a declaration.
"""

import csv
import sys
from datetime import date, timedelta
from decimal import ROUND_HALF_UP, Decimal, InvalidOperation
from hashlib import sha256
from pathlib import Path

from carbon_registry import Identity, Registry, RegistryError
from carbon_registry.v1.emissions_pb2 import (
    EMISSIONS_FLAG_LATE,
    Activity,
    EmissionsFlag,
    MonthFigures,
)

METERS = ("coal_t", "electricity_mwh", "heat_gj", "running_hours")
COLUMNS = ["installation", "meter", "date", "reading"]

Readings = dict[tuple[str, str, date], Decimal]
"""Each counter, by installation, meter and date."""


def number(text: str) -> Decimal:
    try:
        if (value := Decimal(text)).is_finite() and value >= 0:
            return value
    except InvalidOperation:
        pass
    raise ValueError(f"{text!r} is not a number of at least 0")


def rounded(value: Decimal, decimals: int) -> Decimal:
    return value.quantize(Decimal(1).scaleb(-decimals), ROUND_HALF_UP)


def read(content: bytes) -> Readings:
    rows = csv.reader(content.decode("utf-8-sig").splitlines())
    if next(rows, None) != COLUMNS:
        raise ValueError(f"the first line must be {','.join(COLUMNS)}")
    readings: Readings = {}
    for row in filter(None, rows):
        try:
            unit, meter, day, reading = row
            key = (unit, meter, date.fromisoformat(day))
            if meter not in METERS or key in readings:
                raise ValueError("the meter is unknown, or was already read that day")
            readings[key] = number(reading)
        except ValueError as error:
            raise ValueError(f"line {rows.line_num}: {error}") from error
    return readings


def used(readings: Readings, unit: str, meter: str, first: date) -> Decimal:
    """Returns how far a counter advanced in the month that begins on `first`."""
    end = (first + timedelta(days=31)).replace(day=1)
    days = (first + timedelta(days=n) for n in range((end - first).days + 1))
    found = {
        day: readings[key] for day in days if (key := (unit, meter, day)) in readings
    }
    if first not in found or end not in found:
        raise ValueError(f"{meter} of {unit} needs readings on {first} and {end}")
    if list(found.values()) != sorted(found.values()):
        raise ValueError(f"{meter} of {unit} runs backwards: was the meter replaced?")
    return found[end] - found[first]


def activity(
    readings: Readings, unit: str, first: date, carbon: Decimal, oxidation: Decimal
) -> Activity:
    """Applies the power guideline's formula and rounding to one unit's month."""
    coal, electricity, heat, hours = (used(readings, unit, it, first) for it in METERS)
    tonnes = rounded(coal, 2) * rounded(carbon, 4) * oxidation * 44 / 12
    return Activity(
        emissions=str(rounded(tonnes, 2)),
        output=str(rounded(electricity, 3)),
        heat=str(rounded(heat, 2)),
        running_hours=str(rounded(hours, 2)),
    )


def figures(of: Activity) -> list[Decimal]:
    return [
        Decimal(it or 0) for it in (of.emissions, of.output, of.heat, of.running_hours)
    ]


def coal_oxidation(registry: Registry, year: int) -> str:
    for factor in registry.emissions.list_factors(year=year).factors:
        if factor.name == "oxidation/power/coal":
            return factor.value
    raise ValueError(
        f"the registry has no oxidation of coal for {year}: give OXIDATION"
    )


def undeclared(
    registry: Registry, account: int, year: int, months: list[MonthFigures]
) -> list[MonthFigures]:
    """Returns the months that are not declared yet. Raises if a declared month differs."""
    pages = registry.emissions.list_declarations_pages(account_id=account, year=year)
    # A later declaration of the same month replaces an earlier one.
    in_force = {
        (it.figures.installation, it.month): it.figures.activity
        for page in pages
        for it in page.declarations
    }
    for new in months:
        old = in_force.get((new.installation, new.month))
        if old is not None and figures(old) != figures(new.activity):
            raise ValueError(f"{new.installation} is declared with other figures")
    return [it for it in months if (it.installation, it.month) not in in_force]


def declare(
    registry: Registry, account: int, year: int, months: list[MonthFigures], file: bytes
) -> None:
    calls = registry.emissions
    preview = calls.preview_declarations(account_id=account, year=year, months=months)
    for it in preview.declarations:
        doubts = [EmissionsFlag.Name(f) for f in it.flags if f != EMISSIONS_FLAG_LATE]
        if doubts:
            raise ValueError(f"check the meters of {it.figures.installation}: {doubts}")
    # No stored request id is needed. The registry refuses a second declaration of a month
    # unless it names the first. The library signs with firm-ACCOUNT.signing.key.
    reply = calls.declare_emissions(
        account_id=account, year=year, file_sha256=sha256(file).digest(), months=months
    )
    for it in reply.declarations:
        print(f"{it.figures.installation}: declared {it.figures.activity.emissions} t")


def main(
    nodes: str,
    pki: str,
    account: str,
    month: str,
    path: str,
    carbon: str,
    oxidation: str = "",
) -> None:
    first, content = date.fromisoformat(f"{month}-01"), Path(path).read_bytes()
    readings = read(content)
    with Registry(nodes, Identity.from_pki(pki, f"firm-{account}")) as registry:
        oxidation = oxidation or coal_oxidation(registry, first.year)
        shares = number(carbon), number(oxidation)
        if not readings or not all(0 < share <= 1 for share in shares):
            raise ValueError("give readings, and CARBON and OXIDATION such as 0.55")
        months = [
            MonthFigures(
                installation=unit,
                month=first.month,
                activity=activity(readings, unit, first, *shares),
            )
            for unit in sorted({unit for unit, _, _ in readings})
        ]
        if new := undeclared(registry, int(account), first.year, months):
            declare(registry, int(account), first.year, new, content)
        else:
            print(f"{month} is already declared with these figures")


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except (RegistryError, OSError, ValueError) as error:
        sys.exit(str(error))
