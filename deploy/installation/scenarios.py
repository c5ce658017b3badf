"""What happens to the installation. Each scenario begins with new, empty machines."""

from collections.abc import Callable

import certificates
import city
import city_return
import drills
import install
import link
import off_site
import playbooks
import policy
import rendered
import replacement
import restore
import service
import upgrade
from books import BANK, OFFICER, Books
from checks import Failure, eventually, require, require_equal, step
from cluster import Cluster, Lab, Node, in_parallel
from packages import Release
from pages import Command
from terminal import Job

CLUSTER_ID = "carbon-registry"


def _install(lab: Lab, release: Release) -> Cluster:
    cluster = Cluster(lab, release, CLUSTER_ID)
    with step("the packages install on six hosts, and the nodes start"):
        install.install_all(cluster)
        install.start_all(cluster)
        install.set_up_operator(cluster)
    return cluster


def _settle(cluster: Cluster, depositor: str = BANK) -> Books:
    with step("a published trading day settles to the fen"):
        books = Books(cluster, depositor)
        books.check()
    return books


def _first_start(lab: Lab) -> tuple[Cluster, Books]:
    cluster = _install(lab, lab.release)
    with step("the cluster is formed, with a calendar, a sealed override and a policy"):
        install.bootstrap(cluster)
        city.issue_override(cluster, "shanghai")
        policy.set_policy(cluster)
    with step("systemd confines every node"):
        in_parallel(service.check_confinement, cluster.nodes())
    return cluster, _settle(cluster)


def _lose(cluster: Cluster, books: Books, lost: str) -> None:
    with step(f"{lost} is lost, and the other city continues alone"):
        old_nodes = city.lose_city(cluster, lost)
        city.recover(cluster, books, lost)
        service.check_never_restarted(cluster)
    with step(f"the old nodes of {lost} start again and are wiped"):
        city_return.wipe_old_nodes(cluster, old_nodes)


def _bring_back(cluster: Cluster, books: Books, lost: str, *new_nodes: str) -> None:
    with step(f"{lost} returns with new nodes"):
        city_return.start_new_nodes(cluster, *new_nodes)
        city_return.by_hand(cluster, lost)
        books.check()
        service.check_never_restarted(cluster)


def city_loss(lab: Lab) -> None:
    cluster, books = _first_start(lab)
    _lose(cluster, books, "shanghai")
    _bring_back(cluster, books, "shanghai", "sh-4", "sh-5", "sh-6")


def recovery_city_loss(lab: Lab) -> None:
    cluster, books = _first_start(lab)
    _lose(cluster, books, "wuhan")
    with step("the return of wuhan waits for a dead node, which is replaced"):
        city_return.start_new_nodes(cluster, "wh-4", "wh-5", "wh-6")
        late, dead = cluster.members["wh-5"], cluster.members["wh-6"]
        city_return.replace_during_return(cluster, late, dead, "wh-7")
    _bring_back(cluster, books, "wuhan")
    # The returned city now depends on nodes that joined later, and on its new override.
    _lose(cluster, books, "shanghai")
    _bring_back(cluster, books, "shanghai", "sh-4", "sh-5", "sh-6")
    with step("all nodes start after a power failure in both cities"):
        service.reboot(cluster, cluster.nodes())
        books.check()
        books.audit()


def bad_link(lab: Lab) -> None:
    cluster, books = _first_start(lab)
    with step("a link that loses a fifth of its packets raises an alarm"):
        link.lose_packets(cluster)
    with step("a flapping link raises an alarm"):
        link.flap(cluster)
    with step("wuhan continues during a long cut, and shanghai stays stopped"):
        stopped = link.continue_during_cut(cluster, books)
        link.check_stays_stopped(stopped[0])


def node_replacement(lab: Lab) -> None:
    cluster, books = _first_start(lab)
    with step("sh-4 replaces sh-2"):
        replacement.replace_node(cluster, "sh-2", "sh-4")
        books.check()
        service.check_never_restarted(cluster)
    with step("systemd restarts a node that crashed"):
        service.crash(cluster, cluster.members["wh-1"])
    with step("systemd does not restart a node with a wrong configuration"):
        service.start_with_wrong_configuration(cluster, cluster.members["wh-2"])
    with step("all nodes start after a power failure in both cities"):
        service.reboot(cluster, cluster.nodes())
        books.check()
        books.audit()


def backup_and_restore(lab: Lab) -> None:
    cluster, books = _first_start(lab)
    with step("a backup is taken, and the archive follows the log"):
        restore.start_archive(cluster)
        books.deposit()
        point = restore.note_restore_point(cluster, books)
        # The restore must leave out this deposit, although the archive has it.
        books.deposit()
        restore.await_archived(cluster)
    with step("both cities are lost, and the registry is restored on new machines"):
        cluster = restore.restore(cluster, restore.lose_everything(cluster), point, books)
        in_parallel(service.check_confinement, cluster.nodes())
        service.check_never_restarted(cluster)


def certificate_changes(lab: Lab) -> None:
    cluster, books = _first_start(lab)
    with step("the certificates of all nodes and of an officer are renewed"):
        for node in cluster.nodes():
            certificates.renew_node(cluster, node, reload=node.city == "shanghai")
        certificates.renew_person(cluster)
        books.check()
    with step("every node refuses a revoked bank, also after a reboot"):
        certificates.revoke_bank(cluster)
        service.check_never_restarted(cluster)
        service.reboot(cluster, [cluster.members["wh-1"]])
        certificates.await_bank_refused(cluster, cluster.members["wh-1"])
    with step("the bank gets in with a new key"):
        certificates.readmit_bank(cluster)
    with step("both CAs are replaced"):
        certificates.replace_authorities(cluster)
        city.issue_override(cluster, "shanghai")
        cluster.await_healthy()
        books.check()
        service.check_never_restarted(cluster)


def _previous_release(lab: Lab) -> Release:
    if lab.previous is None:
        raise Failure("this scenario needs --previous and --previous-commit")
    return lab.previous


def _settle_under_previous_rules(cluster: Cluster) -> Books:
    """In a registry of the previous release, an officer books the deposits by default."""
    books = _settle(cluster, depositor=OFFICER)
    with step("the bank takes over the deposits before the upgrade"):
        strict = Command("registryctl parameter set controls strict --document upgrade")
        show = Command("registryctl control show --proposal N")
        approve = Command("registryctl control approve --proposal N --sha256 HASH")
        checker = "registry-officer-2"
        proposal = cluster.office.query(strict.typed_by(OFFICER))
        cluster.approve(proposal, show.typed_by(checker), approve.typed_by(checker))
        books.depositor = BANK
    return books


def _recover_with_old_override(cluster: Cluster, books: Books) -> None:
    with step("the override from before the upgrade recovers from the loss of wuhan"):
        city.lose_city(cluster, "wuhan")
        city.recover(cluster, books, "wuhan")
        service.check_never_restarted(cluster)


def rolling_upgrade(lab: Lab) -> None:
    previous = _previous_release(lab)
    cluster = _install(lab, previous)
    with step("the previous release forms a cluster"):
        install.bootstrap(cluster)
        city.issue_override(cluster, "shanghai")
    books = _settle_under_previous_rules(cluster)
    leader = cluster.await_level()["leader_name"]
    nodes = sorted(cluster.nodes(), key=lambda node: node.name == leader)
    with step("one node is upgraded and downgraded"), upgrade.deposits_meanwhile(books):
        upgrade.upgrade_node(cluster, nodes[0], lab.release)
        upgrade.downgrade_node(cluster, nodes[0], previous)
    with step("all nodes are upgraded, and no request fails"), upgrade.deposits_meanwhile(books):
        for node in nodes:
            upgrade.upgrade_node(cluster, node, lab.release)
    with step("the newest rules are activated"):
        upgrade.upgrade_office(cluster, lab.release)
        upgrade.await_newest_rules(cluster)
        books.check()
        in_parallel(service.check_confinement, cluster.nodes())
    _recover_with_old_override(cluster, books)


def _install_from_topology(lab: Lab) -> tuple[Cluster, Books]:
    cluster = Cluster(lab, lab.release, CLUSTER_ID)
    with step("six empty hosts boot, and the organisation has its own CAs"):
        playbooks.set_up_office(cluster)
        playbooks.set_up_empty_hosts(cluster, cluster.nodes())
    with step("a host with an old system is refused before anything is changed"):
        playbooks.check_old_host_is_refused(cluster)
    with step("five commands lead from the topology file to a serving cluster"):
        playbooks.install(cluster)
    with step("the keys stayed on their hosts, and the nodes are confined"):
        playbooks.check_keys_stay_on_hosts(cluster)
        drills.check_firewall(cluster)
        in_parallel(service.check_confinement, cluster.nodes())
    with step("two officers enter the calendar, and no alarm is active"):
        playbooks.enrol_people(cluster)
        install.enter_calendar(cluster)
        cluster.await_healthy()
    with step("the installation ends with a sealed override"):
        playbooks.page("After the five commands").require_mention("sealed-override.md")
        require("NO_OVERRIDE" in playbooks.missing_precautions(cluster), "no alarm is raised")
        city.issue_override(cluster, "shanghai")
        require_equal(playbooks.missing_precautions(cluster), {"NO_ARCHIVE"}, "what is missing")
    return cluster, _settle(cluster)


def topology(lab: Lab) -> None:
    cluster, books = _install_from_topology(lab)
    with step("the nodes sign log checkpoints with the distributed log.key"):
        policy.adopt_policy(cluster)
    with step("the files of every layout and runtime are accepted by their consumers"):
        rendered.check_consumers(cluster)
    with step("a drill kills the leader through the rendered target"):
        drills.run_drill(cluster, "leader-kill")
        books.check()
    with step("shanghai is lost, and wuhan continues alone"):
        old_nodes = city.lose_city(cluster, "shanghai")
        city.recover(cluster, books, "shanghai")
    with step("three commands bring shanghai back on its machines, and no request fails"):
        with upgrade.deposits_meanwhile(books):
            city_return.with_playbook(cluster, old_nodes)
        books.check()
    with off_site.object_store(lab) as store:
        with step("an encrypted backup and the log go to object storage"):
            safe = off_site.take_backup(cluster, store)
            books.deposit()
            point = restore.note_restore_point(cluster, books)
            books.deposit()
            off_site.archive_log(cluster)
        with step("all machines are lost, and the restore on new hosts has the same digest"):
            for host in lab.hosts:
                host.power_off()
            service.check_never_restarted(off_site.restore(cluster, safe, point, books))


def topology_upgrade(lab: Lab) -> None:
    cluster, books = _install_from_topology(lab)
    with step("repeating the commands changes nothing"):
        playbooks.check_repeating_changes_nothing(cluster)
    with step("the upgrade stops no node if a setting is wrong"):
        playbooks.edit_topology(cluster, "[ssh]", '[settings.log]\nformt = "json"\n[ssh]')
        playbooks.check_upgrade_is_refused(cluster, "formt")
        playbooks.edit_topology(cluster, 'formt = "json"', 'format = "json"')
    with step("the playbook upgrades all nodes, and no request fails"):
        with upgrade.deposits_meanwhile(books):
            playbooks.check_upgrade(cluster)
        for node in cluster.nodes():
            logged = node.terminal.run(f"journalctl --output=cat --unit={node.unit}")
            require('\n{"' in logged, f"{node.name} does not use the new setting")
    with step("the upgrade stops no node that the quorum depends on"):
        stopped = cluster.members["sh-3"]
        stopped.terminal.run(f"systemctl stop {stopped.unit}")
        eventually(lambda: cluster.office.run("registryctl cluster status"))
        # Without the limit, the playbook might begin with sh-3 and start it.
        playbooks.check_upgrade_is_refused(cluster, "voters left", "--limit sh-1,sh-2")
    with step("the nodes and their firewalls start after a power failure"):
        service.reboot(cluster, cluster.nodes())
        drills.check_firewall(cluster)
        books.check()


def playbook_upgrade(lab: Lab) -> None:
    cluster = Cluster(lab, _previous_release(lab), CLUSTER_ID)
    with step("the previous release installs itself with its own playbooks"):
        playbooks.set_up_office(cluster)
        playbooks.set_up_empty_hosts(cluster, cluster.nodes(), with_python=True)
        playbooks.install(cluster)
        playbooks.enrol_people(cluster)
        install.enter_calendar(cluster)
        city.issue_override(cluster, "shanghai")
    books = _settle_under_previous_rules(cluster)
    with step("the playbook upgrades all nodes from the same topology file, and no request fails"):
        upgrade.upgrade_office(cluster, lab.release)
        playbooks.provide_packages(cluster, lab.release)
        with upgrade.deposits_meanwhile(books):
            playbooks.check_upgrade(cluster)
    with step("the newest rules are activated"):
        upgrade.await_newest_rules(cluster)
        books.check()
        books.audit()
    with step("the nodes and their firewalls start after a power failure"):
        service.reboot(cluster, cluster.nodes())
        drills.check_firewall(cluster)
        in_parallel(service.check_confinement, cluster.nodes())
    _recover_with_old_override(cluster, books)


def topology_drills(lab: Lab) -> None:
    cluster, books = _install_from_topology(lab)
    old_nodes = cluster.nodes("shanghai")
    spares = [Node(lab.new_machine(name)) for name in ("sh-4", "sh-5", "sh-6")]
    old_lines = "".join(map(playbooks.host_line, old_nodes))
    spare_lines = "".join(playbooks.host_line(node, spare=True) for node in spares)
    with step("three spare hosts are added"):
        playbooks.set_up_empty_hosts(cluster, spares)
        playbooks.edit_topology(cluster, old_lines, old_lines + spare_lines)
        playbooks.run_until_started(cluster)
        for node in spares:
            require_equal(node.unit_property("ActiveState"), "inactive", f"the spare {node.name}")
    for name in ("switchover", "node-loss", "rolling-restart", "city-isolation", "city-loss"):
        with step(f"the drill {name} runs with the rendered target"):
            drills.run_drill(cluster, name)
    with step("the upgrade refuses a topology that does not list the new members"):
        cluster.members = {node.name: node for node in (*spares, *cluster.nodes("wuhan"))}
        playbooks.check_upgrade_is_refused(cluster, "does not list them as members")
    with step("the topology file is updated, and the next drill uses the new members"):
        new_lines = "".join(map(playbooks.host_line, spares))
        playbooks.edit_topology(cluster, old_lines + spare_lines, new_lines)
        render, _, _, start, _ = playbooks.five_commands()
        cluster.office.run(render)
        cluster.office.run(start)
        drills.run_drill(cluster, "leader-kill")
        cluster.await_healthy()
        books.check()


def topology_two_faults(lab: Lab) -> None:
    cluster, books = _install_from_topology(lab)
    old_nodes = cluster.nodes("shanghai")

    def bring_back(drill: Job) -> None:
        eventually(lambda: drill.await_note("waiting for the operators to bring shanghai back"))
        for node in old_nodes:
            del cluster.members[node.name]
        city_return.run_playbook(cluster, old_nodes)

    with step("the drill city-loss waits while the playbook brings shanghai back"):
        drills.run_drill(cluster, "city-loss", bring_back)
        books.check()
    with step("shanghai is lost, and doctor finds that two survivors have damaged ledgers"):
        city.lose_city(cluster, "shanghai")
        damaged = cluster.nodes()[:2]
        in_parallel(city.damage_ledger, damaged)
        city.check_doctor_advises_failover(cluster, "shanghai", damaged)
    with step("wuhan continues alone with all three nodes"):
        city.recover(cluster, books, "shanghai")


SCENARIOS: dict[str, Callable[[Lab], None]] = {
    "topology": topology,
    "topology-upgrade": topology_upgrade,
    "topology-drills": topology_drills,
    "topology-two-faults": topology_two_faults,
    "city-loss": city_loss,
    "recovery-city-loss": recovery_city_loss,
    "bad-link": bad_link,
    "node-replacement": node_replacement,
    "restore": backup_and_restore,
    "certificates": certificate_changes,
    "upgrade": rolling_upgrade,
    "upgrade-playbook": playbook_upgrade,
}
NEED_PREVIOUS_RELEASE = {"upgrade", "upgrade-playbook"}
