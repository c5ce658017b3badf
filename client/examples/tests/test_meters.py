"""The plant that declares a month from its meters, against a real node."""

import json
import os
import subprocess
from hashlib import sha256
from pathlib import Path

from suite.cluster import AUDITOR, Cluster, wait_until
from suite.lossy import Fault, LossyNodes
from suite.market import Market, credit_code
from trading import EXAMPLES, example, run

READINGS = EXAMPLES / "python" / "meters.csv"


def register_plant(market: Market) -> int:
    """Opens a firm with one coal unit and a signing key. Returns its account."""
    cluster, account = market.cluster, market.open_account()
    province = ["--province", 42, "--document", "1"]
    market.by_two_officers(
        "compliance", "assign-province", "--account", account, *province
    )
    cluster.issue("firm", account)
    key_file = cluster.pki / "users" / f"firm-{account}.signing.key"
    key = json.loads(cluster.offline("signing", "new-key", "--out", key_file))
    emitters = cluster.folder / "emitters.csv"
    emitters.write_text(
        "uscc,name,installation,class,capacity,signing_key\n"
        f"{credit_code(1)},Example Firm 1,Unit 1,coal-large,660,{key['public_key']}\n"
    )
    submit = ["year", "submit", "emitters", emitters, "--year", 2025]
    market.by_two_officers(*submit, *province)
    wait_until(
        lambda: market.ctl(AUDITOR, "emissions", "installations")["installations"],
        "the list of emitters to be applied",
    )
    return account


def test_a_month_of_meter_readings_is_declared_once(tmp_path: Path) -> None:
    programs = Path(os.environ["REGISTRY_PROGRAMS"])
    with Cluster(programs, tmp_path / "plant", {11: "sh-1"}) as cluster:
        cluster.bootstrap()
        account = register_plant(Market(cluster))
        faults = {"DeclareEmissions": [Fault.BREAK]}
        with LossyNodes(cluster.addresses, cluster.pki, faults) as nodes:

            def command(month: str, readings: Path, carbon: str) -> list[str]:
                plant = (nodes.addresses[0], cluster.pki, account)
                return example("python", "meters", *plant, month, readings, carbon)

            def refusal(month: str, carbon: str, old: str = "", new: str = "") -> str:
                readings = tmp_path / "readings.csv"
                readings.write_text(READINGS.read_text().replace(old, new))
                words = command(month, readings, carbon)
                done = subprocess.run(
                    words, capture_output=True, text=True, check=False
                )
                assert done.returncode == 1
                return done.stderr

            assert "give OXIDATION" in refusal("2026-03", "0.55")
            assert "needs readings" in refusal("2025-04", "0.55")
            assert "runs backwards" in refusal("2025-03", "0.55", "4860411.2", "17")
            assert "FLAG_INTENSITY" in refusal("2025-03", "0.055")
            declare = command("2025-03", READINGS, "0.5500")
            assert run(*declare) == "Unit 1: declared 199650 t\n"
            assert not faults["DeclareEmissions"], "the first response must be lost"
            assert run(*declare) == "2025-03 is already declared with these figures\n"
            assert "other figures" in refusal("2025-03", "0.56")

        listed = ["--account", account, "--year", 2025, "--all"]
        [it] = cluster.ctl(AUDITOR, "emissions", "declarations", *listed)[
            "declarations"
        ]
        assert (it["output"], it["heat_gj"], it["running_hours"]) == (
            "240000",
            "40000",
            "600",
        )
        assert it["file_sha256"] == sha256(READINGS.read_bytes()).hexdigest()
