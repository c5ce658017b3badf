"""Keeps encrypted backups in object storage, and restores them on hosts that playbooks set up."""

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import playbooks
from books import Books
from checks import eventually, require, require_equal
from cluster import Cluster, Lab
from hosts import TEST_ADDRESS
from pages import REPOSITORY, runbook
from restore import RestorePoint, restore_and_start

PORT = 18330
STORE_FILE = "/backup/store.toml"


@contextmanager
def object_store(lab: Lab) -> Iterator[Path]:
    """Runs SeaweedFS outside the hosts, and yields its folder."""
    folder = lab.disks / "object-store"
    command = [REPOSITORY / ".ci/object-store", lab.tools / "object-store", folder]
    with subprocess.Popen([*command, TEST_ADDRESS, str(PORT)]) as server:
        try:
            eventually(lambda: require((folder / "ready").exists(), "SeaweedFS has not started"))
            yield folder
        finally:
            server.terminate()


def take_backup(cluster: Cluster, store: Path) -> Path:
    """Returns the folder with what is kept off site: the store file, its files and the key."""
    safe = cluster.lab.disks / "safe"
    safe.mkdir()
    keygen, key = cluster.lab.tools / "object-store/age-keygen", safe / "backup.key"
    subprocess.run([keygen, "-o", key], check=True, capture_output=True)
    recipient = subprocess.check_output([keygen, "-y", key], text=True).strip()
    shutil.copy(store / "s3.env", safe)
    shutil.copy(cluster.office.host.path("pki/peer-ca.pem"), safe)
    (safe / "store.toml").write_text(
        f'endpoint = "http://{TEST_ADDRESS}:{PORT}"\n'
        "allow_http = true\n"
        'bucket = "registry-backups"\n'
        f'cluster_id = "{cluster.cluster_id}"\n'
        'peer_ca = "peer-ca.pem"\n'
        f'recipients = ["{recipient}"]\n'
        'credentials_file = "s3.env"\n'
    )
    # The machine that writes the backups never has the key that decrypts them.
    for name in ("store.toml", "s3.env", "peer-ca.pem"):
        cluster.office.host.receive(safe / name, f"/backup/{name}")
    cluster.office.run(f"registryctl backup create --store {STORE_FILE}")
    probe_bucket(cluster)
    return safe


def probe_bucket(cluster: Cluster) -> None:
    """Only the findings about the store count."""
    command = f"registryctl doctor --store {STORE_FILE}"
    codes = [finding["code"] for finding in cluster.office.query(command, 0, 1)["findings"]]
    found = [code for code in codes if code.startswith("STORE_")]
    require_equal(found, ["STORE_UNPROTECTED"], "the findings about a bucket without versioning")


def archive_log(cluster: Cluster) -> None:
    cluster.office.run(f"registryctl backup follow --store {STORE_FILE} --once")


def restore(old: Cluster, safe: Path, point: RestorePoint, books: Books) -> Cluster:
    cluster = Cluster(old.lab, old.release, f"{old.cluster_id}-restored")
    playbooks.set_up_office(cluster)
    playbooks.set_up_empty_hosts(cluster, cluster.nodes())
    playbooks.page("Changing the installation").require_mention("`--skip-tags start`")
    playbooks.run_until_started(cluster, "--skip-tags start")

    *prepare, _, _, start, bootstrap = runbook("restore-from-backup", "Steps").commands(
        *("chown", "chmod", "install -d", "cd", "umask"),
        *("verify", "restore", "systemctl", "bootstrap"),
    )
    verify, restore_data = runbook("restore-from-backup", "Restoring from object storage").commands(
        "backup verify", "backup restore"
    )
    restore_and_start(cluster, safe, point, [*prepare, verify, restore_data, start])
    playbooks.select_context(cluster)
    cluster.office.run(bootstrap)
    cluster.await_level()

    record = runbook("restore-from-backup", "Verify the result").command("record")
    recorded = cluster.await_voters(record, cluster.nodes())
    require_equal(recorded["restored_from"], old.cluster_id, "restored_from")
    require_equal(recorded["restored_to_log_index"], point.log_index, "restored_to_log_index")
    playbooks.enrol_people(cluster)
    books.cluster, books.deposits = cluster, point.deposits
    books.check()
    books.audit()
    return cluster
