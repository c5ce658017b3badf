"""Follows the runbook rolling-upgrade."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event

from books import Books
from checks import eventually, require, require_equal
from cluster import Cluster, Node, download
from packages import Release
from pages import Command, Section, runbook

DEPOSIT_INTERVAL = 0.5


def _commands() -> list[Command]:
    return runbook("rolling-upgrade", "Steps").commands(
        *("can-stop", "systemctl stop", "apt install", "systemctl start", "status"),
        *("rules activate", "control show", "control approve"),
    )


@contextmanager
def deposits_meanwhile(books: Books) -> Iterator[None]:
    """A client keeps writing. Each of its requests must succeed."""
    done = Event()

    def write() -> None:
        while not done.wait(DEPOSIT_INTERVAL):
            books.deposit()

    with ThreadPoolExecutor() as pool:
        client = pool.submit(write)
        try:
            yield
        finally:
            done.set()
        client.result()


def _running_program(node: Node) -> str:
    return node.terminal.run(f"sha256sum < /proc/{node.unit_property('MainPID')}/exe")


def _restart_with(cluster: Cluster, node: Node, release: Release, install: Command) -> None:
    can_stop, stop, _, start, status = (c.filled({"wh-1": node.name}) for c in _commands()[:5])
    before = _running_program(node)
    download(release, node.host)
    eventually(lambda: cluster.office.run(can_stop))
    node.terminal.run(stop)
    require_equal(node.unit_property("Result"), "success", f"the result of stopping {node.name}")
    node.terminal.run(install)
    node.terminal.run(start)
    cluster.await_level(status)
    require(_running_program(node) != before, f"{node.name} runs the same program as before")


def upgrade_node(cluster: Cluster, node: Node, release: Release) -> None:
    _restart_with(cluster, node, release, _commands()[2].filled({"VERSION": release.version}))


def downgrade_node(cluster: Cluster, node: Node, previous: Release) -> None:
    (install,) = runbook("rolling-upgrade", "Going back").commands("apt install")
    _restart_with(cluster, node, previous, install.filled({"PREVIOUS": previous.version}))


def upgrade_office(cluster: Cluster, release: Release) -> None:
    download(release, cluster.office.host)
    install = Section("operation/install", "registryctl").command("apt install")
    cluster.office.run(install.filled({"VERSION": release.version}))
    cluster.release = release


def rules_known(cluster: Cluster) -> int:
    """The newest rules that all nodes support. Before the bootstrap the status exits with 1."""
    nodes = cluster.office.query("registryctl cluster status", 0, 1)["nodes"]
    return min(int(node["rules_known"]) for node in nodes)


def activate_rules(cluster: Cluster) -> None:
    office = cluster.office
    activate, show, approve = _commands()[5:]
    status, record = runbook("rolling-upgrade", "Verify the result").commands("status", "record")
    newest = rules_known(cluster)
    for version in range(office.query(record)["rules_version"] + 1, newest + 1):
        cluster.approve(office.query(activate.filled({"3": version})), show, approve)
    versions = {node["version"] for node in cluster.await_healthy(status)["nodes"]}
    require_equal(len(versions), 1, f"the number of versions in {versions}")
    require_equal(office.query(record)["rules_version"], newest, "rules_version")
