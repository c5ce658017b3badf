"""Follows the runbooks sealed-override and city-lost."""

import json

from books import Books
from checks import eventually, require, require_equal
from cluster import CITIES, Cluster, Node
from pages import Command, runbook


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


def damage_ledger(node: Node) -> None:
    """The node notices nothing until it checks its files or opens them again."""
    node.terminal.run(f"echo damaged > /var/lib/registry/{node.name}/data/ledger/CURRENT")


def check_doctor_advises_failover(cluster: Cluster, lost: str, damaged: list[Node]) -> None:
    """Follows the runbook of a page until the damaged survivors have repaired themselves."""
    doctor = runbook("paged", "Steps").command("doctor")
    findings = cluster.office.query(doctor, 1)["findings"]
    codes = {finding["code"] for finding in findings}
    require({"CITY_LOST", "DATA_DAMAGED"} <= codes, f"doctor has found {codes}")
    advice = f"failover recover --lost {lost} --dry-run"
    require(any(advice in finding["remedy"] for finding in findings), f"no advice: {findings}")

    def check_repaired() -> None:
        for node in damaged:
            node.terminal.run(f"test -d /var/lib/registry/{node.name}/data/damaged")
        status = cluster.office.query("registryctl cluster status", 1)
        require_equal(status["answering_nodes"], len(cluster.members), "answering_nodes")
        alarms = status["node_alarms"]
        codes = {alarm["code"] for alarm in alarms}
        require(not codes & {"DATA_DAMAGED", "NODE_REPAIRING"}, f"alarms: {alarms}")

    eventually(check_repaired)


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
