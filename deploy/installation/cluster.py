"""The installed registry: its nodes, the operators' machine, and the states to wait for."""

import re
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from checks import eventually, require, require_equal
from hosts import DOMAIN, SITES, Hardware, Host
from packages import PROGRAMS, Release
from pages import Command
from terminal import Json, Terminal

CITIES = {"sh": "shanghai", "wh": "wuhan"}
FIRST_NODES = ("sh-1", "sh-2", "sh-3", "wh-1", "wh-2", "wh-3")


@dataclass(frozen=True)
class Lab:
    """What a scenario is given."""

    hardware: Hardware
    release: Release
    previous: Release | None
    # The programs that `setup` installs outside the hosts.
    tools: Path
    disks: Path
    transcript: Path
    hosts: list[Host]

    def new_machine(self, name: str) -> Terminal:
        host = Host(name, self.hardware, self.disks / f"{len(self.hosts):02}-{name}")
        self.hosts.append(host)
        return self.another_terminal(host)

    def another_terminal(self, host: Host) -> Terminal:
        return Terminal(host, self.transcript)


class Node:
    def __init__(self, terminal: Terminal, name: str | None = None) -> None:
        """The first node on a machine has the machine's name."""
        self.terminal = terminal
        self.host = terminal.host
        self.name = name or self.host.name
        self.site, number = self.name.split("-")
        self.city = CITIES[self.site]
        self.id = SITES[self.site] * 10 + int(number)
        self.unit = f"registry-node@{self.name}"
        self.configuration = f"/etc/registry/{self.name}.toml"

    def unit_property(self, name: str) -> str:
        return self.terminal.run(f"systemctl show --value --property={name} {self.unit}").strip()


def in_parallel(action: Callable[[Node], object], nodes: Iterable[Node]) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(action, nodes))


def download(release: Release, host: Host) -> None:
    for program in PROGRAMS:
        host.receive(release.package(program), release.package(program).name)


class Cluster:
    def __init__(self, lab: Lab, release: Release, cluster_id: str) -> None:
        self.lab = lab
        self.release = release
        self.cluster_id = cluster_id
        # The operators' machine also holds the development CAs and the archive.
        self.office = lab.new_machine("office-1")
        self.members = {name: Node(lab.new_machine(name)) for name in FIRST_NODES}

    def nodes(self, city: str | None = None) -> list[Node]:
        return [node for node in self.members.values() if city in (None, node.city)]

    def endpoints(self) -> str:
        return ",".join(f"{node.host.name}.{DOMAIN}:7100" for node in self.nodes())

    def approve(self, proposal: Json, show: Command, approve: Command) -> None:
        """The second person's part of every decision that needs two people."""
        number = {"N": proposal["proposal_id"]}
        shown = self.office.query(show.filled(number))
        self.office.run(approve.filled(number | {"HASH": shown["content_sha256"]}))

    def await_level(self, status: Command | str = "registryctl cluster status") -> Json:
        """Waits until the cluster serves and every running member has caught up."""
        expected = {node.name for node in self.nodes() if node.host.is_on}
        target = 0

        def check() -> Json:
            nonlocal target
            response = self.office.query(status)
            applied = {
                node["node_name"]: node["applied_log_index"] or 0 for node in response["nodes"]
            }
            target = target or max(applied.values())
            lagging = [name for name in expected if applied.get(name, 0) < target]
            require(not lagging, f"{lagging} have not applied log index {target}: {applied}")
            require_equal(response["digests_agree"], True, "digests_agree")
            return response

        return eventually(check)

    def await_healthy(self, status: Command | str = "registryctl cluster status") -> Json:
        """Waits until exactly the members respond, and no alarm is active."""
        self.await_level(status)

        def check() -> Json:
            response = self.office.query(status)
            require_equal(response["answering_nodes"], len(self.members), "answering_nodes")
            active = response.get("node_alarms", [])
            require(not active, f"alarms: {active}")
            return response

        return eventually(check)

    def await_voters(self, record: Command, nodes: Iterable[Node]) -> Json:
        expected = sorted(node.id for node in nodes)

        def check() -> Json:
            response = self.office.query(record)
            in_force = response["voters_in_force"]
            require_equal(in_force, response["voters_commanded"], "voters_in_force")
            require_equal(sorted(map(int, re.findall(r"\d+", in_force))), expected, "the voters")
            return response

        return eventually(check)
