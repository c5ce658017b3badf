"""Follows the runbook city-returns, with the playbook and by hand."""

from dataclasses import replace

from checks import eventually, require, require_equal
from city import other_city
from cluster import Cluster, Node, in_parallel
from hosts import DOMAIN
from install import await_listening
from pages import Command, Section, runbook
from policy import adopt_policy, set_policy
from replacement import admit, announce_addresses, set_up_new_nodes, wipe

# `ansible-playbook` exits with this code if a task fails.
EXIT_TASK_FAILED = 2


def _page(heading: str) -> Section:
    return runbook("city-returns", heading)


def with_playbook(cluster: Cluster, old_nodes: list[Node]) -> None:
    """The lost machines boot with their old nodes, whose data the playbook must keep."""
    in_parallel(lambda node: node.host.power_on(), old_nodes)
    in_parallel(await_listening, old_nodes)
    run_playbook(cluster, old_nodes)
    for old in old_nodes:
        old.terminal.run(f"test -d /var/lib/registry/{old.name}/data/ledger")
    adopt_policy(cluster)
    _verify(cluster)


def run_playbook(cluster: Cluster, old_nodes: list[Node]) -> None:
    """Brings Shanghai back on its machines. The first run of the playbook is interrupted."""
    office = cluster.office
    playbook, sign, approve = _page("Steps").commands("return.yml", "pki sign", "approve-rebuild")
    impatient = replace(playbook, text=f"{playbook.text} -e registry_return_timeout=1")
    output = office.run(impatient, EXIT_TASK_FAILED)
    require("is not signed yet" in output, f"the playbook did not wait for the CA:\n{output}")
    office.run(sign)
    returning = office.start(playbook)
    office.run(approve)
    output = returning.finish()
    require("the override for shanghai is sealed" in output, f"no override was sealed:\n{output}")

    for number, old in enumerate(old_nodes, start=4):
        require_equal(old.unit_property("UnitFileState"), "disabled", f"the unit of {old.name}")
        cluster.members[f"sh-{number}"] = Node(old.terminal, f"sh-{number}")
    _page("Afterwards").require_mention("`override-N.json`")
    office.run("mv override-1.json sealed.json")


def _commands_by_hand() -> list[Command]:
    return _page("Without the playbooks").commands(
        "wipe", "disable", "systemctl", "failover rebuild", "approve-rebuild"
    )


def wipe_old_nodes(cluster: Cluster, old_nodes: list[Node]) -> None:
    """The lost machines get power again, and their nodes start with the data from before."""
    wipe_node, disable = _commands_by_hand()[:2]

    def boot_and_wipe(node: Node) -> None:
        node.host.power_on()
        name = {"sh-1": node.name}
        wipe(cluster, node, wipe_node.filled(name), disable.filled(name))
        node.host.power_off()

    in_parallel(boot_and_wipe, old_nodes)


def start_new_nodes(cluster: Cluster, *names: str) -> None:
    start = _commands_by_hand()[2]
    for node in set_up_new_nodes(cluster, *names):
        node.terminal.run(start.filled({"sh-4": node.name}))
        await_listening(node)
        cluster.members[node.name] = node


def _rebuild_commands(cluster: Cluster, city: str) -> list[Command]:
    examples = (f"sh-{number}.{DOMAIN}" for number in (4, 5, 6))
    hosts = (f"{node.host.name}.{DOMAIN}" for node in cluster.nodes(city))
    values = {"shanghai": city, **dict(zip(examples, hosts, strict=True))}
    return [command.filled(values) for command in _commands_by_hand()[3:]]


def by_hand(cluster: Cluster, city: str) -> None:
    office = cluster.office
    rebuild, approve = _rebuild_commands(cluster, city)
    rebuilding = office.start(rebuild)
    office.run(approve)
    rebuilding.finish()
    office.run("mv override.json sealed.json")

    page = _page("Afterwards")
    page.require_mention("`registryctl failover prefer --city shanghai`")
    office.run(f"registryctl failover prefer --city {city}")
    announce_addresses(cluster)
    eventually(lambda: require_equal(cluster.await_level()["leader_city"], city, "leader_city"))
    page.require_mention("checkpoints.md")
    set_policy(cluster)
    _verify(cluster)


def replace_during_return(cluster: Cluster, late: Node, dead: Node, new_name: str) -> None:
    """Two new nodes lose power, so the return waits. One starts again, the other is replaced."""
    office, city = cluster.office, dead.city
    leave, show, approve, record, start, add, status, seat = _page(
        "The return waits for dead nodes"
    ).commands("leave", "show", "approve", "record", "systemctl", "admit", "status", "seat")
    # The command ends without an approval, and leaves its proposals open.
    office.run(_rebuild_commands(cluster, city)[0].filled({"3600": 20}), 1)
    late.host.power_off()
    dead.host.power_off()
    # `approve-rebuild` would refuse now, so the second operator approves the return directly.
    cluster.approve(office.query("registryctl control list")["proposals"][-1], show, approve)

    def check_alarm() -> None:
        alarms = office.query("registryctl cluster status")["node_alarms"]
        require(any(alarm["code"] == "RETURN_WAITS" for alarm in alarms), f"alarms: {alarms}")

    eventually(check_alarm)
    del cluster.members[dead.name]
    (new,) = set_up_new_nodes(cluster, new_name)
    values = {"shanghai": city, "sh-7": new.name, "17": new.id, "16": dead.id}
    cluster.approve(office.query(leave.filled(values)), show, approve)
    cluster.await_voters(record, cluster.nodes(other_city(city)))
    admit(cluster, new, start.filled(values), add.filled(values))
    late.host.power_on()
    cluster.await_level(status)
    office.run(seat.filled(values))


def _verify(cluster: Cluster) -> None:
    status, record = _page("Verify the result").commands("status", "record")
    precautions = cluster.await_healthy(status).get("missing_precautions", [])
    require(all(line["code"] != "NO_OVERRIDE" for line in precautions), "an override is missing")
    cluster.await_voters(record, cluster.nodes())
    verify = runbook("sealed-override", "Verify the result").command("verify-override")
    cluster.office.run(verify)
