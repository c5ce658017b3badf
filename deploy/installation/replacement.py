"""Follows the runbook node-replaced."""

from checks import eventually, require, require_equal
from cluster import Cluster, Node, in_parallel
from install import await_listening, configure_members, install_node, install_tls_files
from pages import Command, runbook
from policy import ACCEPTED, set_policy


def example_values(node: Node) -> dict[str, object]:
    """The runbooks call the new node sh-4."""
    return {"sh-4": node.name, "14": node.id, "shanghai": node.city}


def set_up_new_nodes(cluster: Cluster, *names: str) -> list[Node]:
    (issue,) = runbook("node-replaced", "A new node").commands("pki issue")
    current = cluster.nodes()
    nodes = [Node(cluster.lab.new_machine(name)) for name in names]
    for node in nodes:
        cluster.office.run(issue.filled(example_values(node)))

    def set_up(node: Node) -> None:
        install_node(cluster, node)
        install_tls_files(cluster, node, ACCEPTED)
        configure_members(node, [*current, node])

    in_parallel(set_up, nodes)
    return nodes


def admit(cluster: Cluster, node: Node, start: Command, add: Command) -> None:
    node.terminal.run(start)
    await_listening(node)
    cluster.office.run(add)
    cluster.members[node.name] = node


def wipe(cluster: Cluster, node: Node, command: Command, disable: Command) -> None:
    await_listening(node)
    # The node agrees once it has learnt from its peers that it is no longer a member.
    eventually(lambda: cluster.office.run(command))
    eventually(lambda: require_equal(node.unit_property("ActiveState"), "inactive", "the state"))
    data = node.host.path(f"/var/lib/registry/{node.name}/data")
    require(not data.exists() or not any(data.iterdir()), f"{node.name} still has its data")
    node.terminal.run(disable)
    require_equal(node.unit_property("UnitFileState"), "disabled", "the unit of the wiped node")


def announce_addresses(cluster: Cluster) -> None:
    page = runbook("node-replaced", "Distributing the new addresses")
    page.require_mention("`REGISTRY_ENDPOINTS`")
    cluster.office.run(f"export REGISTRY_ENDPOINTS={cluster.endpoints()}")
    page.require_mention("`[[members]]`")
    for node in cluster.nodes():
        configure_members(node, cluster.nodes())


def replace_node(cluster: Cluster, old_name: str, new_name: str) -> None:
    """Replaces a node that has lost power. Its machine comes back afterwards and is wiped."""
    page = runbook("node-replaced", "Steps")
    old = cluster.members.pop(old_name)
    old.host.power_off()
    (new,) = set_up_new_nodes(cluster, new_name)
    values = example_values(new) | {"sh-2": old.name, "12": old.id}
    start, add, seat, record, wipe_old, disable = (
        command.filled(values)
        for command in page.commands("systemctl", "admit", "seat", "record", "wipe", "disable")
    )
    admit(cluster, new, start, add)
    cluster.await_level()
    cluster.office.run(seat, 0, 1)
    cluster.await_voters(record, cluster.nodes())
    old.host.power_on()
    wipe(cluster, old, wipe_old, disable)
    announce_addresses(cluster)
    page.require_mention("checkpoints.md")
    set_policy(cluster)

    record, status = runbook("node-replaced", "Verify the result").commands("record", "status")
    cluster.await_voters(record, cluster.nodes())
    cluster.await_healthy(status)
