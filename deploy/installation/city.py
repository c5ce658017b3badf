"""Follows the runbooks sealed-override, city-lost and city-returns."""

import json

from books import Books
from checks import eventually, require, require_equal
from cluster import CITIES, Cluster, Node, in_parallel
from pages import Command, runbook
from policy import set_policy
from replacement import admit, announce_addresses, example_values, set_up_new_nodes, wipe


def other_city(city: str) -> str:
    return next(other for other in CITIES.values() if other != city)


def issue_override(cluster: Cluster, city: str) -> None:
    office = cluster.office
    propose, show, approve, seal = runbook("sealed-override", "Steps").commands(
        "failover override", "control show", "control approve", "failover seal"
    )
    office.run("rm -f sealed.json")
    cluster.approve(office.query(propose.filled({"shanghai": city})), show, approve)
    office.run(seal)

    verify, record = runbook("sealed-override", "Verify the result").commands(
        "verify-override", "record"
    )
    verified, recorded = office.query(verify), office.query(record)
    require_equal(set(verified["signed_in"].split(", ")), set(CITIES.values()), "signed_in")
    require_equal(verified["recovery_epoch"], recorded["recovery_epoch"], "the override's epoch")
    require(city in recorded["overrides_issued"], f"no override is recorded for {city}")


def lose_city(cluster: Cluster, city: str) -> list[Node]:
    lost = cluster.nodes(city)
    for node in lost:
        node.host.unplug()
    for node in lost:
        node.host.power_off()
        del cluster.members[node.name]
    eventually(lambda: cluster.office.run("registryctl cluster status", 1))
    return lost


def recover(cluster: Cluster, books: Books, lost: str) -> None:
    """Two operators recover, with the sealed override if the recovery city is the lost one."""
    office = cluster.office
    page = runbook("city-lost", "Steps")
    before = office.query(page.command("cluster record"))
    needs_override = before["recovery_city"] == lost
    if needs_override:
        page = runbook("city-lost", "If the recovery city is lost")
    # The page recovers from the loss of shanghai by right, and of wuhan with an override.
    example = "wuhan" if needs_override else "shanghai"
    override = " --override sealed.json" if needs_override else ""

    def command(fragment: str) -> Command:
        return page.command(fragment).filled({example: lost})

    if needs_override:
        office.run(page.command("verify-override"))
    office.run("rm -f recovery.json")
    office.run(command(f"recover --lost {example}{override} --dry-run"))
    recovery = office.start(command(f"recover --lost {example}{override} --report"))
    plan = recovery.await_note(r"--plan ([0-9a-f]{64})")[1]
    office.run(command(f"approve --lost {example}").filled({"SHA256": plan}))
    require_equal(json.loads(recovery.finish())["rpo_entries"], 0, "rpo_entries")

    page = runbook("city-lost", "Verify the result")
    report = office.query(page.command("verify-report"))
    require_equal(report["with_override"], needs_override, "with_override in the report")
    after = cluster.await_voters(page.command("cluster record"), cluster.nodes())
    require_equal(after["recovery_epoch"], before["recovery_epoch"] + 1, "recovery_epoch")
    require(f"{lost} is out" in after["one_city"], f"{lost} is not out: {after['one_city']}")
    books.check()
    books.audit(page.command("audit"))


def _return_commands() -> list[Command]:
    return runbook("city-returns", "Steps").commands(
        *("wipe", "disable", "systemctl", "admit", "status"),
        *("return", "control show", "control approve", "record", "prefer"),
    )


def wipe_old_nodes(cluster: Cluster, old_nodes: list[Node]) -> None:
    """The lost machines get power again, and their nodes start with the data from before."""
    wipe_node, disable = _return_commands()[:2]

    def boot_and_wipe(node: Node) -> None:
        node.host.power_on()
        name = {"sh-1": node.name}
        wipe(cluster, node, wipe_node.filled(name), disable.filled(name))
        node.host.power_off()

    in_parallel(boot_and_wipe, old_nodes)


def admit_new_nodes(cluster: Cluster, *names: str) -> None:
    start, add, status = _return_commands()[2:5]
    for node in set_up_new_nodes(cluster, *names):
        values = example_values(node)
        admit(cluster, node, start.filled(values), add.filled(values))
    cluster.await_level(status)


def request_return(cluster: Cluster, city: str) -> None:
    propose, show, approve = _return_commands()[5:8]
    cluster.approve(cluster.office.query(propose.filled({"shanghai": city})), show, approve)


def replace_during_return(cluster: Cluster, late: Node, dead: Node, new_name: str) -> None:
    """Two new nodes lose power, so the return waits. One starts again, the other is replaced."""
    office = cluster.office
    late.host.power_off()
    dead.host.power_off()
    request_return(cluster, dead.city)

    def check_alarm() -> None:
        alarms = office.query("registryctl cluster status")["node_alarms"]
        require(any(alarm["code"] == "RETURN_WAITS" for alarm in alarms), f"alarms: {alarms}")

    eventually(check_alarm)
    del cluster.members[dead.name]
    (new,) = set_up_new_nodes(cluster, new_name)
    values = {"shanghai": new.city, "sh-7": new.name, "17": new.id, "16": dead.id}
    leave, record, start, add, status, seat = (
        command.filled(values)
        for command in runbook("city-returns", "The return waits for dead nodes").commands(
            "leave", "record", "systemctl", "admit", "status", "seat"
        )
    )
    show, approve = _return_commands()[6:8]
    cluster.approve(office.query(leave), show, approve)
    cluster.await_voters(record, cluster.nodes(other_city(new.city)))
    admit(cluster, new, start, add)
    late.host.power_on()
    cluster.await_level(status)
    office.run(seat)


def finish_return(cluster: Cluster, city: str) -> None:
    office = cluster.office
    record, prefer = _return_commands()[8:]
    eventually(lambda: require_equal(office.query(record)["one_city"], "", "one_city"))
    office.run(prefer.filled({"shanghai": city}))
    announce_addresses(cluster)
    eventually(lambda: require_equal(cluster.await_level()["leader_city"], city, "leader_city"))
    require_equal(office.query(record)["recovery_city"], other_city(city), "recovery_city")
    issue_override(cluster, city)
    runbook("city-returns", "Steps").require_mention("checkpoints.md")
    set_policy(cluster)

    status, record = runbook("city-returns", "Verify the result").commands("status", "record")
    names = dict(zip(("sh-4", "sh-5", "sh-6"), (node.name for node in cluster.nodes(city))))
    cluster.await_healthy(status.filled(names))
    cluster.await_voters(record, cluster.nodes())
