"""Tests the dashboards against real nodes: main.py PROGRAMS PROMETHEUS.

The checks run in order, because each one continues with the cluster that the previous one left.
"""

import re
import shutil
import sys
import tempfile
import time
from collections import Counter
from datetime import datetime, timedelta, timezone
from pathlib import Path

from panels import BOARDS, every_panel, require_data, shown, variable_values
from servers import (
    JOB,
    OTHER_JOB,
    Cluster,
    Json,
    NotYet,
    Prometheus,
    eventually,
    running_cluster,
    running_prometheus,
)

DAY = "2021-12-16"
OFFICER = "registry-officer-1"
EXCHANGE = "exchange-sh"
# The last trade is held, because account 2 has no money at bank 103.
TRADES = f"""\
trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,\
quantity_tco2e,price_yuan,traded_at
1,listed,CEA-2020,2,1,104,103,10,43.06,{DAY}T10:00:00.000+08:00
2,listed,CEA-2020,3,1,105,103,10,43.06,{DAY}T10:01:00.000+08:00
3,listed,CEA-2020,2,1,103,103,10,43.06,{DAY}T10:02:00.000+08:00
"""
# These panels list alarms, so they are empty while the cluster is healthy.
ALARM_LISTS = {"Active alarms", "当前告警"}


def require_equal(found: object, expected: object, what: str) -> None:
    if found != expected:
        raise NotYet(f"{what} shows {found!r} instead of {expected!r}")


class Checks:
    def __init__(self, cluster: Cluster, prometheus: Prometheus) -> None:
        self.cluster = cluster
        self.prometheus = prometheus

    def value(self, board: str, title: str) -> Json:
        """Returns a panel's single value. A panel can be empty after a scrape has timed out."""
        values = shown(self.prometheus, board, title)
        require_equal(len(values), 1, f"the number of values of {title}")
        return values[""]

    def compare(self, board: str, values: dict[str, Json]) -> None:
        """Compares the single value of each named panel."""
        for title, value in values.items():
            require_equal(self.value(board, title), value, title)

    def await_values(self, board: str, values: dict[str, Json]) -> None:
        eventually(lambda: self.compare(board, values))

    def await_day(self) -> None:
        """Waits until the dashboard agrees with `day show`."""
        day = self.cluster.run(OFFICER, f"day show --date {DAY}")
        done = day["delivered_count"] + day["held_count"] + day["failed_count"]
        expected = {
            "Settlement day": datetime.fromisoformat(f"{DAY}T12:00+08:00").timestamp() * 1000,
            "State": day["state"].capitalize(),
            "Pending trades": day["trade_count"] - done,
            "Delivered trades": day["delivered_count"],
            "Held trades": day["held_count"],
            "Failed trades": day["failed_count"],
            "Open objections": day["open_objections"],
        }
        self.await_values("day", expected)

        def check_deadline() -> None:
            deadline = self.value("day", "Top-up deadline")
            deadline_ms = 0 if deadline == "Not set" else round(deadline)
            require_equal(deadline_ms, day["topup_deadline_ms"], "Top-up deadline")

        eventually(check_deadline)

    def enter_calendar(self) -> None:
        """Enters the coming calendar, whose absence is a business alarm in December and January."""
        today = datetime.now(timezone(timedelta(hours=8)))
        year = today.year + (today.month > 1)
        enter = f"parameter set closed-days 10-01..10-07 --year {year} --document notice"
        proposal = self.cluster.run(OFFICER, enter)
        approval = f"--proposal {proposal['proposal_id']} --sha256 {proposal['content_sha256']}"
        self.cluster.run("registry-officer-2", f"control approve {approval}")

    def compare_with_status(self, killed: set[str]) -> None:
        """Compares the service dashboard with `cluster status`."""
        status = self.cluster.status()
        leader = status["leader_name"]
        states = {
            node["name"]: "No metrics" if node["name"] in killed else "Serving"
            for node in self.cluster.nodes
        }
        cities = Counter(node["city"] for node in self.cluster.nodes if node["name"] not in killed)
        term = max(node.get("term") or 0 for node in status["nodes"])
        for title, label, expected in [
            ("Service", "", {"": "Serving"}),
            ("Leader", "node", {leader: 1}),
            ("Nodes", "node", states | {leader: "Leader"}),
            ("History of the nodes", "node", states | {leader: "Leader"}),
            ("Serving nodes", "city", cities),
            ("Cities in the quorum", "", {"": "All"}),
            ("Voters", "", {"": "Correct"}),
            ("Raft term", "", {"": term}),
        ]:
            require_equal(shown(self.prometheus, "service", title, label), expected, title)

    def every_variable_lists_the_clusters(self) -> None:
        def check() -> None:
            for name, board in BOARDS.items():
                data_source, job = board["templating"]["list"]
                assert (data_source["type"], data_source["query"]) == ("datasource", "prometheus")
                require_equal(set(variable_values(self.prometheus, job)), {JOB, OTHER_JOB}, name)

        eventually(check)

    def the_languages_differ_only_in_their_words(self) -> None:
        assert len(BOARDS) == 6, list(BOARDS)
        assert len({board["uid"] for board in BOARDS.values()}) == len(BOARDS)
        for name in ("service", "day", "capacity"):
            pairs = zip(BOARDS[f"en/{name}"]["panels"], BOARDS[f"zh/{name}"]["panels"], strict=True)
            for english, chinese in pairs:
                queries = [
                    [target["expr"] for target in of["targets"]] for of in (english, chinese)
                ]
                assert queries[0] == queries[1], english["title"]
                for key in ("title", "description"):
                    assert re.search("[\u4e00-\u9fff]", chinese[key]), chinese[key]

    def every_metric_is_selected_by_the_clusters_job(self) -> None:
        for name, panel in every_panel():
            for target in panel["targets"]:
                unselected = re.findall(r'\b(?:registry_\w+|up)\b(?!\{job="\$job")', target["expr"])
                assert not unselected, f"{name}, panel {panel['title']!r}: {unselected}"

    def a_new_cluster_has_no_day_and_no_backup(self) -> None:
        eventually(lambda: self.compare_with_status(set()))
        self.await_values("day", {"Settlement day": "No day yet", "State": "No day yet"})
        self.await_values("service", {"Last backup": "Never", "Recovery epoch": 0})
        self.await_values("service", {"Last verified backup": "Never"})

    def the_day_dashboard_follows_each_step(self) -> None:
        (self.cluster.folder / "day.csv").write_text(TRADES)
        self.enter_calendar()

        def step(identity: str, arguments: str) -> None:
            self.cluster.run(identity, f"day {arguments} --date {DAY}")
            self.await_day()

        step(OFFICER, "open")
        step(EXCHANGE, "submit --trades day.csv")
        # The date of this day is long over, so the nodes raise DAY_LATE.
        self.await_values("day", {"Pending trades": 3, "Business alarms": 1})
        step(EXCHANGE, "manifest --trades day.csv")
        step(OFFICER, "clear")
        step(EXCHANGE, "confirm --trades day.csv")
        step(EXCHANGE, "deliver")
        self.await_values("day", {"Delivered trades": 2, "Held trades": 1})
        deposit = "cash deposit --account 2 --bank 103 --amount 500.00 --bank-reference top-up"
        self.cluster.run("bank-103", deposit)
        step(OFFICER, "retry-held --trades 3")
        step(OFFICER, "statements")
        step(OFFICER, "finalize")
        self.await_values("day", {"State": "Final", "Delivered trades": 3, "Business alarms": 0})

    def disks_certificates_and_backups_match_their_sources(self) -> None:
        began = time.time()
        self.cluster.run("operator-1", "backup create --out backup --peer-ca pki/peer-ca.pem")
        expires_ms = min(of["certificate_expires_at_ms"] for of in self.cluster.status()["nodes"])

        def check() -> None:
            age = self.value("service", "Last backup")
            require_equal(age != "Never" and age <= time.time() - began, True, f"the age {age}")
            days = (expires_ms / 1000 - time.time()) // 86400
            self.compare("service", {"TLS certificates, days left": days})
            disk = shutil.disk_usage(self.cluster.folder)
            used = self.value("capacity", "Fullest disk")
            require_equal(abs(1 - disk.free / disk.total - used) < 0.02, True, f"the usage {used}")

        eventually(check)

    def every_panel_has_data_after_a_settled_day(self) -> None:
        def check() -> None:
            for name, panel in every_panel():
                if panel["title"] not in ALARM_LISTS:
                    require_data(self.prometheus, name, panel)

        eventually(check)

    def a_killed_leader_is_shown_with_its_successor_and_an_alarm(self) -> None:
        killed = self.cluster.status()["leader_name"]
        self.cluster.kill(killed)

        def check() -> None:
            self.compare_with_status({killed})
            alarms = shown(self.prometheus, "service", "Active alarms", "code")
            require_equal(alarms.get("MEMBER_UNREACHABLE"), 1, "Active alarms")
            self.compare("service", {"Alarms": len(alarms)})
            for name, panel in every_panel():
                require_data(self.prometheus, name, panel)

        eventually(check)
        self.await_day()

    def an_outage_is_shown_and_the_day_stays_visible(self) -> None:
        alive = {node["node_name"] for node in self.cluster.status()["nodes"] if not node["error"]}
        for node in self.cluster.nodes:
            if node["name"] in alive and node["city"] == "wuhan":
                self.cluster.kill(node["name"])
        self.await_values("service", {"Service": "Not serving"})
        self.await_values("day", {"State": "Final", "Delivered trades": 3})
        eventually(lambda: require_equal(shown(self.prometheus, "service", "Leader"), {}, "Leader"))


def main() -> None:
    programs, server = (Path(argument).resolve() for argument in sys.argv[1:])
    with (
        tempfile.TemporaryDirectory(prefix="dashboards.") as work,
        running_cluster(programs, Path(work) / "cluster") as cluster,
        running_prometheus(
            server, Path(work) / "prometheus", [node["metrics_address"] for node in cluster.nodes]
        ) as prometheus,
    ):
        checks = Checks(cluster, prometheus)
        steps = [
            checks.the_languages_differ_only_in_their_words,
            checks.every_metric_is_selected_by_the_clusters_job,
            checks.every_variable_lists_the_clusters,
            checks.a_new_cluster_has_no_day_and_no_backup,
            checks.the_day_dashboard_follows_each_step,
            checks.disks_certificates_and_backups_match_their_sources,
            checks.every_panel_has_data_after_a_settled_day,
            checks.a_killed_leader_is_shown_with_its_successor_and_an_alarm,
            checks.an_outage_is_shown_and_the_day_stays_visible,
        ]
        for step in steps:
            print(f"test {step.__name__} ... ", end="", flush=True)
            step()
            print("ok")
    print(f"dashboards: {len(steps)} passed, 0 failed")


if __name__ == "__main__":
    main()
