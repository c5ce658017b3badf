"""Follows the runbook for checkpoints: the nodes' signing keys and their policy."""

from checks import eventually, require
from cluster import Cluster
from install import TLS_FOLDER, install_tls_files
from pages import Command, runbook

ORIGIN = "ets.example/registry"
ACCEPTED = "accepted-policies.txt"


def set_policy(cluster: Cluster, origin: str = ORIGIN) -> None:
    office = cluster.office
    page = runbook("checkpoints", "The first policy")
    office.run(page.command("pki signing-keys"))
    for node in cluster.nodes():
        if not node.host.path(f"{TLS_FOLDER}/cosigner.key").exists():
            install_tls_files(cluster, node, f"pki/nodes/{node.name}/cosigner.key", "pki/log.key")
    adopt_policy(cluster, origin)


def adopt_policy(cluster: Cluster, origin: str = ORIGIN) -> None:
    """Sets a policy with the keys that the nodes already have."""
    office = cluster.office
    page = runbook("checkpoints", "The first policy")
    office.run("rm -f policy.txt")
    draft = page.command("policy draft").filled({ORIGIN: origin}).typed_by("registry-officer-1")
    # A node finds its new keys within seconds.
    eventually(lambda: office.run(draft))
    proposal = office.query(page.command("policy set").typed_by("registry-officer-1"))
    office.run(runbook("checkpoints", "Accepting a policy").command(ACCEPTED))
    for node in cluster.nodes():
        install_tls_files(cluster, node, ACCEPTED)
    cluster.approve(
        proposal,
        Command("registryctl control show --proposal N", identity="registry-officer-2"),
        Command(
            "registryctl control approve --proposal N --sha256 HASH", identity="registry-officer-2"
        ),
    )
    publish(cluster, origin)


def publish(cluster: Cluster, origin: str) -> None:
    """Publishing succeeds only when nodes of both cities sign as the policy requires."""
    folder = f"/srv/www/{origin}"
    command = runbook("checkpoints", "Publishing").command("journal publish")
    eventually(lambda: cluster.office.run(command.filled({"/srv/www/log": folder})))
    checkpoint = cluster.office.host.path(f"{folder}/checkpoint").read_text()
    require(checkpoint.startswith(f"{origin}\n"), f"another log was published: {checkpoint}")
