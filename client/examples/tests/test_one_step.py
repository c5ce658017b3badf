"""The exchange settles the published day with one call, while it or the leader is killed."""

import os
import subprocess
from contextlib import closing
from pathlib import Path

from suite.cluster import AUDITOR, CHECKER, OFFICER, Cluster
from suite.lossy import Fault, LossyNodes
from trading import EXAMPLES, example, run

DATE = "2021-12-16"
FIGURES = EXAMPLES.parent.parent / "deploy/sample-days/figures.csv"
PATIENCE_S = 60


def load_published_day(cluster: Cluster) -> Path:
    """Opens the firms' accounts, and returns the file of the day's trades."""
    cluster.offline("generate-population", "--firms", 100, "--out", "firms.csv")
    cluster.offline(
        *("generate-day", "--figures", FIGURES, "--date", DATE),
        *("--population", "firms.csv", "--funded-population", "funded.csv"),
        *("--goods-short", 0, "--cash-short", 0, "--out", "trades.csv"),
    )
    cluster.ctl(
        *(OFFICER, "load-population", "--population", "funded.csv"),
        *("--reference-price", "43.06", "--checker-identity", cluster.pki / CHECKER),
        *("--trades", "trades.csv", "--trades-out", "day.csv"),
    )
    return cluster.folder / "day.csv"


def test_the_program_has_at_most_30_lines() -> None:
    assert len((EXAMPLES / "python/settle.py").read_text().splitlines()) <= 30


def test_the_day_is_settled_once_whoever_is_killed_at_whichever_step(
    tmp_path: Path,
) -> None:
    with Cluster(Path(os.environ["REGISTRY_PROGRAMS"]), tmp_path) as cluster:
        cluster.bootstrap()
        file = load_published_day(cluster)

        def settle(nodes: list[str]) -> list[str]:
            return example("python", "settle", ",".join(nodes), cluster.pki, DATE, file)

        for call in ("OpenNextDay", "SubmitTrades", "SubmitManifest", "SettleDay"):
            faults = {call: [Fault.SILENCE]}
            with closing(LossyNodes(cluster.addresses, cluster.pki, faults)) as nodes:
                command = settle(nodes.addresses)
                program = subprocess.Popen(command, stdout=subprocess.PIPE)
                assert nodes.silent.wait(PATIENCE_S), call
                program.kill()
                assert program.communicate()[0] == b""
            leader = cluster.leader()
            leader.kill()
            cluster.start([leader])
        count = len(file.read_text().splitlines()) - 1
        output = run(*settle(cluster.addresses))
        assert output == f"{DATE} is FINAL: {count} delivered, 0 held\n"
        day = cluster.ctl(AUDITOR, "day", "show", "--date", DATE)
        assert day["quantity_tco2e"] == "20480941"
        assert day["amount_yuan"] == "817218117.95"
        cluster.ctl(AUDITOR, "audit")
