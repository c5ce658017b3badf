"""The verifier reproduces the verdicts and facts that were recorded from `registryctl verify`."""

import json
import re
from base64 import b64decode
from dataclasses import asdict
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest

from carbon_registry.proof import (
    EncumbrancesClaim,
    Intensity,
    IntensityClaim,
    InvalidProofError,
    MeasureClaim,
    PledgeClaim,
    Policy,
    PolicyClaim,
    verify,
)

CLIENT = Path(__file__).parents[2]
RECORDED = json.loads((CLIENT / "browser/verifier/tests/vectors.json").read_bytes())
POLICIES = {policy["name"]: policy for policy in RECORDED["policies"]}
VECTORS = {vector["name"]: vector for vector in RECORDED["vectors"]}


def shown(key: str, value: Any) -> list[str]:
    """Returns a fact's title and value as `registryctl verify` prints them in English."""
    text = str(value).removeprefix("PLEDGE_STATUS_")
    if isinstance(value, bool):
        text = "yes" if value else "no"
    elif isinstance(value, str):
        text = "".join(map(escaped, re.sub("[ \xa0\u3000]+", " ", text)))
    elif value == 0 and re.search("(_id|_at_ms|activated_log_index)$", key):
        text = ""
    elif key.endswith("_at_ms") and value < 10**14:
        text = f"{datetime.fromtimestamp(value // 1000, timezone(timedelta(hours=8))):%F %T}"
    elif key.endswith(("_tco2e", "_count", "_yuan")):
        text = f"{value:,}"
    return [key.removesuffix("_ms").replace("_", " "), text]


def escaped(letter: str) -> str:
    if letter in "\t\n":
        return repr(letter)[1:-1]
    return letter if letter.isprintable() else f"\\u{{{ord(letter):x}}}"


def assert_intensities(claim: IntensityClaim, tables: dict[str, Any]) -> None:
    def recorded(row: dict[str, str]) -> tuple[str, Intensity]:
        counts = int(row["missing months"]), int(row["flagged months"])
        figures = Intensity(Decimal(row["intensity"]), row["basis"] == "verified figures", *counts)
        return "INSTALLATION_CLASS_" + row["class"], figures

    in_period = [dict(row) for row in tables["intensity in period"]]
    in_base_year = dict(recorded(dict(row)) for row in tables.get("intensity in base year", []))
    for found, row in zip(claim.classes, in_period, strict=True):
        assert (found.installation_class, found.in_period) == recorded(row)
        assert found.in_base_year == in_base_year.get(found.installation_class)
        assert found.benchmark == (Decimal(row["benchmark"]) if row["benchmark"] else None)


@pytest.mark.parametrize("name", [name for name, it in VECTORS.items() if "cause" in it])
def test_a_file_that_proves_nothing_is_refused_for_the_recorded_cause(name: str) -> None:
    vector = VECTORS[name]
    with pytest.raises(InvalidProofError) as raised:
        verify(b64decode(vector["file"]), Policy(POLICIES[vector["policy"]]["text"]))
    assert raised.value.cause == vector["cause"]


@pytest.mark.parametrize("name", [name for name, it in VECTORS.items() if "cause" not in it])
def test_a_genuine_certificate_states_the_recorded_facts(name: str) -> None:
    vector, expected = VECTORS[name], VECTORS[name]["en"]
    file, policy = b64decode(vector["file"]), Policy(POLICIES[vector["policy"]]["text"])
    if vector["expires"]:
        with pytest.raises(InvalidProofError, match="too old"):
            verify(file, policy)
    proof = verify(file, policy, max_age=timedelta.max if vector["expires"] else None)
    signers = [[it.witness, shown("_at_ms", it.signed_at_ms)[1]] for it in proof.cosignatures]
    assert signers == expected["signers"]
    if isinstance(proof.claim, PolicyClaim):
        assert ["policy sha256", sha256(proof.claim.text.encode()).hexdigest()] in expected["facts"]
        return
    facts = asdict(proof)
    del facts["cosignatures"]
    facts |= facts.pop("claim")
    if issuer := facts.pop("issuer", None):
        facts["issuing_body"] = issuer
    if isinstance(proof.claim, PledgeClaim):
        facts["recognised"] = proof.claim.recognised
        facts = {key: value for key, value in facts.items() if value not in (None, ())}
    if isinstance(proof.claim, EncumbrancesClaim):
        # `verify` lists the other quantities in a table of their own, unless they are 0.
        bought = [line.pop("bought_today_tco2e") for line in facts["instruments"]]
        lines = [list(line.items()) for line in facts["instruments"]]
        facts["instruments"] = tuple(
            dict(line[:4]) | ({"bought_today_tco2e": bought[at]} if any(bought) else {})
            for at, line in enumerate(lines)
        )
        facts["verified_obligations"] = facts.pop("surrenders")
        # The library does not return the event's actor.
        facts["searched_by"] = "bank/102"
        recorded = dict(expected["lists"])
        others = [row[-1][1] for row in recorded.pop("other encumbrances", [])]
        assert [f"{tonnes:,}" for line in lines for _, tonnes in line[4:] if tonnes] == others
        expected = {**expected, "lists": [list(table) for table in recorded.items()]}
    if isinstance(proof.claim, IntensityClaim):
        del facts["classes"]
        assert sorted(shown(*fact) for fact in facts.items()) == sorted(expected["facts"])
        assert_intensities(proof.claim, dict(expected["lists"]))
        return
    if isinstance(proof.claim, MeasureClaim):
        before, after = proof.claim.base_intensity, proof.claim.intensity
        facts["change_percent"] = f"{(after / before - 1) * 100:.2f}" if before > 0 else ""
        facts |= {"base_intensity": f"{before:.4f}", "intensity": f"{after:.4f}"}
    names = [key for key, value in facts.items() if isinstance(value, tuple)]
    lists = {key.replace("_", " "): facts.pop(key) for key in names}
    assert sorted(shown(*fact) for fact in facts.items()) == sorted(expected["facts"])
    tables = [[key, [[shown(*it) for it in row.items()] for row in lists[key]]] for key in lists]
    assert [table for table in tables if table[1]] == expected["lists"]


@pytest.mark.parametrize(("letter", "harmless"), RECORDED["harmless_changes"])
def test_exactly_the_recorded_changes_of_one_letter_are_harmless(
    letter: str, harmless: list[int]
) -> None:
    text, policy = b64decode(VECTORS["pledge"]["file"]).decode(), POLICIES["registry"]["text"]
    trusted = Policy(policy)

    def is_harmless(at: int) -> bool:
        try:
            verify(text[:at] + letter + text[at + 1 :], trusted, max_age=timedelta.max)
        except InvalidProofError:
            return False
        return True

    assert list(filter(is_harmless, range(len(text)))) == harmless


def test_a_policy_has_the_recorded_hash(tmp_path: Path) -> None:
    (tmp_path / "policy.txt").write_bytes(POLICIES["registry"]["text"].encode("utf-16"))
    assert Policy.from_file(tmp_path / "policy.txt").sha256 == POLICIES["registry"]["sha256"]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("quorum registry", "quorum none"),
        ("quorum registry", ""),
        ("quorum registry", "quorum registry\nquorum sh-1"),
        ("shanghai 2", "shanghai 0"),
        ("shanghai 2", "shanghai 4"),
        ("2 wh-1 wh-2", "2 wh-1 wh-1"),
        ("2 wh-1 wh-2", "2 sh-1 wh-2"),
        ("2 wh-1 wh-2", "2 wh-9 wh-2"),
        ("witness sh-2", "witness sh-1"),
        ("62cf956e", "62cf956f"),
        ("# follows", "follows"),
    ],
)
def test_an_invalid_policy_is_refused(old: str, new: str) -> None:
    with pytest.raises(InvalidProofError, match="policy"):
        Policy(POLICIES["registry"]["text"].replace(old, new))
