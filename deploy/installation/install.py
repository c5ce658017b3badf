"""Follows docs/operation/install.md: packages, configuration, certificates and the first start."""

import re
from collections.abc import Iterable
from datetime import datetime, timedelta, timezone
from urllib.request import ProxyHandler, build_opener

from checks import Failure, eventually, require, require_equal
from cluster import Cluster, Node, download, in_parallel
from pages import Command, Section, runbook, substitute

TLS_FOLDER = "/etc/registry/tls"
BEIJING = timezone(timedelta(hours=8))


def _node_commands() -> list[Command]:
    return Section("operation/install", "A node").commands(
        "apt install", "/examples/", TLS_FOLDER, "systemctl"
    )


def install_office(cluster: Cluster) -> None:
    office = cluster.office
    office.host.power_on()
    download(cluster.release, office.host)
    install = Section("operation/install", "registryctl").command("apt install")
    office.run(install.filled({"VERSION": cluster.release.version}))
    create_pki = "registryctl pki init --out pki"
    Section("operation/install", "A node").require_mention(f"`{create_pki}`")
    office.run(create_pki)
    office.run("cp pki/peer-ca.pem .")


def install_node(cluster: Cluster, node: Node) -> None:
    """Does everything up to the start of the service."""
    install, copy_example, install_certificates, _ = _node_commands()
    node.host.power_on()
    download(cluster.release, node.host)
    node.terminal.run(install.filled({"VERSION": cluster.release.version}))
    node.terminal.run(copy_example.filled({"sh-1": f"{node.site}-1", "sh-2": node.name}))
    configure(node, "cluster_id", f'"{cluster.cluster_id}"')
    configure(node, "node.id", str(node.id))
    configure(node, "node.name", f'"{node.name}"')
    configure(node, "node.metrics_listen", f'"{node.host.address}:7300"')
    pki = cluster.office.host.path("pki")
    for file in [*pki.glob("*-ca.pem"), *(pki / "nodes" / node.name).iterdir()]:
        node.host.receive(file, file.name)
    node.terminal.run(install_certificates)


def install_tls_files(cluster: Cluster, node: Node, *files: str) -> None:
    """Brings files from the operators' machine, and installs them while the node may be running."""
    (command,) = Section("operation/install", "Replacing keys and certificates").commands(
        TLS_FOLDER
    )
    names = [file.rpartition("/")[2] for file in files]
    for file, name in zip(files, names):
        node.host.receive(cluster.office.host.path(file), name)
    node.terminal.run(command.filled({"client.key client.pem": " ".join(names)}))


def configure(node: Node, key: str, value: str) -> None:
    """Changes one key of the example. The page must tell the reader to change that key."""
    Section("operation/install", "A node").require_mention(f"`{key}`")
    path = node.host.path(node.configuration)
    name = key.rpartition(".")[2]
    # The first occurrence is the one before [[members]].
    text, count = re.subn(rf"(?m)^{name} = .*$", f"{name} = {value}", path.read_text(), count=1)
    require(count, f"the example configuration has no key {key}")
    path.write_text(text)


def configure_members(node: Node, members: Iterable[Node]) -> None:
    entry = runbook("node-replaced", "A new node").file("toml")
    entries = [
        substitute(entry, {"14": member.id, "sh-4": member.name, "shanghai": member.city})
        for member in members
    ]
    path = node.host.path(node.configuration)
    path.write_text(re.split(r"(?m)^\[\[members\]\]", path.read_text())[0] + "\n".join(entries))


def metrics_page(node: Node, path: str) -> str:
    """Fetches a page from another machine, as Prometheus or a load balancer would."""
    url = f"http://{node.host.address}:7300{path}"
    try:
        with build_opener(ProxyHandler({})).open(url, timeout=10) as response:
            return str(response.read().decode())
    except OSError as error:
        raise Failure(f"{url}: {error}") from error


def await_listening(node: Node) -> None:
    eventually(lambda: metrics_page(node, "/metrics"))


def install_all(cluster: Cluster) -> None:
    install_office(cluster)
    in_parallel(lambda node: install_node(cluster, node), cluster.nodes())


def start_all(cluster: Cluster) -> None:
    start = _node_commands()[3]
    for node in cluster.nodes():
        node.terminal.run(start.filled({"sh-2": node.name}))
    in_parallel(await_listening, cluster.nodes())


def _first_start_commands() -> list[Command]:
    return Section("operation/install", "The first start").commands(
        "REGISTRY_ENDPOINTS", "REGISTRY_CLUSTER_ID", "REGISTRY_IDENTITY", "bootstrap", "status"
    )


def set_up_operator(cluster: Cluster) -> None:
    for export in _first_start_commands()[:3]:
        cluster.office.run(export.filled({"carbon-registry": cluster.cluster_id}))


def enter_calendar(cluster: Cluster) -> None:
    """Enters the coming calendar, without which the nodes raise an alarm in December and January."""
    Section("operation/install", "The first start").require_mention("calendar-missing.md")
    today = datetime.now(BEIJING)
    year = today.year + (today.month > 1)
    enter, show, approve = runbook("calendar-missing", "Steps").commands(
        "parameter set", "control show", "control approve"
    )
    # The holidays must not have passed yet, even if the test runs in January.
    enter = enter.filled({"2027": year, "01-01..01-03": "10-01..10-07"})
    proposal = cluster.office.query(enter.typed_by("registry-officer-1"))
    checker = "registry-officer-2"
    cluster.approve(proposal, show.typed_by(checker), approve.typed_by(checker))


def bootstrap(cluster: Cluster) -> None:
    form, status = _first_start_commands()[3:]
    require_equal(cluster.office.query(form)["cluster_id"], cluster.cluster_id, "cluster_id")
    enter_calendar(cluster)
    cluster.await_healthy(status)
    in_parallel(lambda node: eventually(lambda: metrics_page(node, "/serving")), cluster.nodes())
