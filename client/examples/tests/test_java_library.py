"""The Java library's streams and signed chunks against real nodes."""

import os
from decimal import Decimal
from pathlib import Path

from suite.cluster import Cluster
from suite.market import BANK
from trading import EXAMPLES, TradingMarket, example, moved, run

TRADES = 500


def test_a_signed_day_with_immediate_trades_is_settled(tmp_path: Path) -> None:
    # The program is compiled into the last folder of the class path, next to the examples.
    classes = os.environ["CLASSPATH"].split(os.pathsep)[-1]
    source = EXAMPLES.parent / "java/src/test/RealNodes.java"
    run("javac", "-Xlint:all,-path", "-Werror", "-proc:none", "-d", classes, source)
    with Cluster(Path(os.environ["REGISTRY_PROGRAMS"]), tmp_path) as cluster:
        cluster.bootstrap()
        market = TradingMarket(cluster)
        market.populate()
        pledge = market.pledge()
        market.require_exchange_signatures()
        date = market.next_day()
        trades = market.trades(tmp_path / "day.csv", date, TRADES)
        # With the leader last, every stream of writes is first refused by a follower.
        leader = cluster.leader().address
        nodes = ",".join(sorted(market.nodes, key=lambda node: node == leader))
        arguments = (nodes, market.pki, date, trades, tmp_path / "ids", pledge)
        output = run(*example("java", "real_nodes", *arguments))
    assert output.splitlines() == [
        "reserved 1",
        "settled {UNKNOWN_ACCOUNT=1, ok=300}",
        "DAY_STATE_FINAL",
        f"listed {TRADES}",
        f"net {Decimal(moved(TRADES)[1]).scaleb(-2)}",
        "verified {UNKNOWN_PLEDGE=1, ok=1}",
    ]


def test_a_program_runs_with_only_the_libraries_of_the_pom(tmp_path: Path) -> None:
    jar, client = os.environ["CLASSPATH"].split(os.pathsep)[0], EXAMPLES.parent
    source = EXAMPLES / "java" / "ShortBank.java"
    classpath = run(client / "java/with-maven", jar, tmp_path / "bank", source).strip()
    assert "tcnative" not in classpath
    programs = Path(os.environ["REGISTRY_PROGRAMS"])
    with Cluster(programs, tmp_path / "registry", {11: "sh-1"}) as cluster:
        cluster.bootstrap()
        market = TradingMarket(cluster)
        market.populate()
        account = market.open_account()
        java8 = run(client / "java/java8-command", classpath, tmp_path / "java8")
        for java in (["java", "-cp", classpath], [java8.strip()]):
            output = run(
                *java,
                "ShortBank",
                *(market.nodes[0], market.pki, BANK, tmp_path / "ids"),
                *(account, "12.34", "in-1"),
            )
            assert output == "in-1: booked, 12.34 yuan available\n"
