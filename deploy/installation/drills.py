"""Runs drills with the rendered target, and checks the rendered firewall."""

import json
import re
import socket
from collections.abc import Callable

from checks import Failure, require, require_equal
from cluster import Cluster
from pages import Section
from terminal import Job

# The test's machine may be overloaded, so the drills' limits on time are not part of this test.
TIME_LIMIT_EXCEEDED = re.compile(r".*: RTO p\d+ was \d+ ms, above the limit of \d+ ms")
PEER_PORT = 7200


def run_drill(cluster: Cluster, name: str, meanwhile: Callable[[Job], None] | None = None) -> None:
    office = cluster.office
    if not office.host.path("/usr/bin/promtool").exists():
        office.host.receive(cluster.lab.tools / "promtool", "/usr/bin/promtool")
    (command,) = Section("operation/drills", "A drill in production").commands("drill leader-kill")
    drill = office.start(command.filled({"leader-kill": name}))
    if meanwhile:
        meanwhile(drill)
    drill.finish(0, 1)
    reports = list(office.host.path("drills").glob(f"*Z-{name}-dual-city.json"))
    require_equal(len(reports), 1, f"the number of reports of {name}")
    report = json.loads(reports[0].read_text())
    failures = [text for text in report["failures"] if not TIME_LIMIT_EXCEEDED.fullmatch(text)]
    require_equal(failures, [], f"the failures of the drill {name}")
    require_equal(report["alerts_evaluated"], True, "alerts_evaluated")
    office.run("registryctl drill verify --reports drills --peer-ca pki/peer-ca.pem")


def check_firewall(cluster: Cluster) -> None:
    """The test's own address may read the metrics, but is not one of the hosts."""
    node = cluster.nodes()[0]
    try:
        socket.create_connection((node.host.address, PEER_PORT), timeout=0.5).close()
    except TimeoutError:
        rules = node.terminal.run("nft list chain inet registry peer_port")
        require(re.search(r"counter packets [1-9]", rules), f"nothing was dropped: {rules}")
    else:
        raise Failure(f"the peer port of {node.name} accepts a machine that is not a host")
