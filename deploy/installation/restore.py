"""Follows docs/operation/backup.md and the runbooks backup-behind and restore-from-backup."""

import shutil
from dataclasses import dataclass
from pathlib import Path

from books import DAY, Books
from checks import eventually, require, require_equal
from city import issue_override
from cluster import Cluster
from install import await_listening, install_all, set_up_operator
from pages import Command, Section, runbook
from policy import ACCEPTED, ORIGIN, set_policy

ARCHIVE_USER = "registry-archive"


@dataclass(frozen=True)
class RestorePoint:
    log_index: int
    state_digest: str
    deposits: int


def start_archive(cluster: Cluster) -> None:
    """Takes a backup, and runs the unit from docs/operation/backup.md as its own user."""
    office = cluster.office
    office.run(f"useradd --system {ARCHIVE_USER} && mkdir -p /backup /etc/registry")
    office.run(runbook("backup-behind", "Steps").command("--out /backup/NEW ").filled({"NEW": DAY}))
    office.run(f"chown -R {ARCHIVE_USER} /backup")
    files = "pki/client-ca.pem pki/users/operator-1.pem pki/users/operator-1.key"
    office.run(f"install -m 600 -o {ARCHIVE_USER} -t /etc/registry {files}")
    office.host.path("/etc/registry/archive.env").write_text(
        f"REGISTRY_ENDPOINTS={cluster.endpoints()}\n"
        f"REGISTRY_CLUSTER_ID={cluster.cluster_id}\n"
        "REGISTRY_CA=/etc/registry/client-ca.pem\n"
        "REGISTRY_CERT=/etc/registry/operator-1.pem\n"
        "REGISTRY_KEY=/etc/registry/operator-1.key\n"
    )
    unit = Section("operation/backup", "Keeping it running").file("ini")
    office.host.path("/etc/systemd/system/registry-archive.service").write_text(unit)
    office.run(runbook("backup-behind", "Steps").command("systemctl start"))


def note_restore_point(cluster: Cluster, books: Books) -> RestorePoint:
    status = cluster.await_level()
    # A node that does not respond has no digest.
    digest = next(node["digest"] for node in status["nodes"] if node["digest"])
    return RestorePoint(status["compared_log_index"], digest, books.deposits)


def await_archived(cluster: Cluster) -> None:
    written = cluster.await_level()["compared_log_index"]
    verify = (
        runbook("backup-behind", "Verify the result").command("backup verify").filled({"DATE": DAY})
    )

    def check() -> None:
        archived = cluster.office.query(verify)["archive_last_index"] or 0
        require(archived >= written, f"the archive ends at {archived}, the log at {written}")

    eventually(check)


def lose_everything(cluster: Cluster) -> Path:
    """Ends all machines, and returns the folder with the only files that are left."""
    for node in cluster.nodes():
        node.host.power_off()
    office = cluster.office
    office.run("systemctl stop registry-archive")
    saved = cluster.lab.disks / "off-site"
    shutil.copytree(office.host.path("/backup"), saved)
    shutil.copy(office.host.path("peer-ca.pem"), saved / "old-peer-ca.pem")
    shutil.copy(office.host.path(ACCEPTED), saved)
    office.host.power_off()
    return saved


def restore_and_start(
    cluster: Cluster, saved: Path, point: RestorePoint, commands: list[Command]
) -> None:
    """Restores the data of sh-1 with the runbook's commands, and starts every node."""
    *prepare, verify, restore_data, start = commands
    first = cluster.members["sh-1"]
    first.host.receive(saved, "/backup")
    shell = cluster.lab.another_terminal(first.host)
    for command in (*prepare, verify):
        shell.run(command)
    restored = shell.query(restore_data.filled({"N": point.log_index}))
    require_equal(restored["state_digest"], point.state_digest, "the restored digest")
    for node in cluster.nodes():
        node.terminal.run(start.filled({"sh-1": node.name}))
        await_listening(node)


def restore(old: Cluster, saved: Path, point: RestorePoint, books: Books) -> Cluster:
    page = runbook("restore-from-backup", "Steps")
    *prepare, verify, restore_data, start, bootstrap = page.commands(
        *("chown", "chmod", "install -d", "cd", "umask"),
        *("verify", "restore", "systemctl", "bootstrap"),
    )
    cluster = Cluster(old.lab, old.release, f"{old.cluster_id}-restored")
    install_all(cluster)
    restore_and_start(cluster, saved, point, [*prepare, verify, restore_data, start])
    set_up_operator(cluster)
    cluster.office.run(bootstrap)
    cluster.await_level()
    issue_override(cluster, "shanghai")
    start_archive(cluster)
    page.require_mention("**new origin**")
    cluster.office.host.receive(saved / ACCEPTED, ACCEPTED)
    set_policy(cluster, f"{ORIGIN}-restored")

    record, status, audit = runbook("restore-from-backup", "Verify the result").commands(
        "record", "status", "audit"
    )
    recorded = cluster.await_voters(record, cluster.nodes())
    require_equal(recorded["restored_from"], old.cluster_id, "restored_from")
    require_equal(recorded["restored_to_log_index"], point.log_index, "restored_to_log_index")
    require_equal(recorded["recovery_city"], "wuhan", "recovery_city")
    cluster.await_healthy(status)
    books.cluster, books.deposits = cluster, point.deposits
    books.check()
    books.audit(audit)
    await_archived(cluster)
    return cluster
