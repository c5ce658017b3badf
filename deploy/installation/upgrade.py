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
        "can-stop", "systemctl stop", "apt install", "systemctl start", "status"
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
    can_stop, stop, _, start, status = (c.filled({"wh-1": node.name}) for c in _commands())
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


def await_newest_rules(cluster: Cluster) -> None:
    status, record = runbook("rolling-upgrade", "Verify the result").commands("status", "record")
    nodes = cluster.await_healthy(status)["nodes"]
    releases = {(node["version"], node["rules_known"]) for node in nodes}
    require_equal(len(releases), 1, f"the number of releases in {releases}")
    newest = nodes[0]["rules_known"]
    eventually(
        lambda: require_equal(cluster.office.query(record)["rules_version"], newest, "the rules")
    )
