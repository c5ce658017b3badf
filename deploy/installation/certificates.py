"""Follows the runbook certificates: renewal, revocation and the replacement of the CAs."""

import hashlib
import ssl

from checks import eventually, require, require_equal
from cluster import Cluster, Node
from hosts import DOMAIN
from install import install_tls_files
from pages import Command, runbook
from terminal import Json

PORTS = ("client", "peer")
EXIT_DENIED = 6


def _served(cluster: Cluster, status: Command, node: Node) -> dict[str, Json]:
    nodes = cluster.office.query(status)["nodes"]
    certificates = [row["certificates"] for row in nodes if row["node_name"] == node.name]
    require(certificates and certificates[0], f"{node.name} does not respond")
    return {certificate["port"]: certificate for certificate in certificates[0]}


def renew_node(cluster: Cluster, node: Node, reload: bool) -> None:
    page = runbook("certificates", "Renewing the certificates of a node")
    cluster.office.run(page.command("pki renew").filled({"sh-1": node.name}))
    folder = f"pki/nodes/{node.name}"
    files = [f"{folder}/{port}.{kind}" for port in PORTS for kind in ("key", "pem")]
    install_tls_files(cluster, node, *files)
    if reload:
        runbook("certificates", "Symptoms").require_mention("systemctl reload registry-node@")
        node.terminal.run(f"systemctl reload {node.unit}")

    def check() -> None:
        served = _served(cluster, page.command("cluster status"), node)
        for port in PORTS:
            pem = cluster.office.host.path(f"{folder}/{port}.pem").read_text()
            renewed = hashlib.sha256(ssl.PEM_cert_to_DER_cert(pem)).hexdigest()
            require_equal(served[port]["certificate_sha256"], renewed, f"the {port} certificate")

    eventually(check)


def renew_person(cluster: Cluster) -> None:
    page = runbook("certificates", "Renewing the certificate of a person or a program")
    before = cluster.office.query(page.command("whoami"))
    cluster.office.run(page.command("pki renew"))
    after = cluster.office.query(page.command("whoami"))
    require(after["expires_at_ms"] != before["expires_at_ms"], "the certificate was not renewed")


def _bank_call(node: Node, bank: int) -> Command:
    call = f"registryctl --endpoints {node.name}.{DOMAIN}:7100 --timeout 5 --stale-ok bank list"
    return Command(call, identity=f"bank-{bank}")


def revoke_bank(cluster: Cluster) -> None:
    for node in cluster.nodes():
        cluster.office.run(_bank_call(node, 102))
    cluster.office.run(runbook("certificates", "A key leaked").command("--role bank --name 102"))
    for node in cluster.nodes():
        install_tls_files(cluster, node, "pki/client-ca.crl")
    for node in cluster.nodes():
        await_bank_refused(cluster, node)


def await_bank_refused(cluster: Cluster, node: Node) -> None:
    eventually(lambda: cluster.office.run(_bank_call(node, 102), EXIT_DENIED))
    # Another bank gets in, so the refusal was not an outage.
    cluster.office.run(_bank_call(node, 103))


def readmit_bank(cluster: Cluster) -> None:
    runbook("certificates", "A key leaked").require_mention("--new-key")
    cluster.office.run("registryctl pki renew --dir pki --role bank --name 102 --new-key")
    for node in cluster.nodes():
        cluster.office.run(_bank_call(node, 102))


def replace_authorities(cluster: Cluster) -> None:
    office = cluster.office
    page = runbook("certificates", "Replacing a CA")

    def change_and_distribute(change: str, trusted: int) -> None:
        for port in PORTS:
            office.run(page.command(f"{change} --dir pki --of {port}"))
        for node in cluster.nodes():
            files = ("pki/client-ca.pem", "pki/peer-ca.pem", "pki/client-ca.crl")
            install_tls_files(cluster, node, *files)

        def check() -> None:
            for node in cluster.nodes():
                for served in _served(cluster, page.command("cluster status"), node).values():
                    require_equal(len(served["authorities"]), trusted, f"the CAs of {node.name}")

        eventually(check)

    change_and_distribute("replace-authority", 2)
    for node in cluster.nodes():
        renew_node(cluster, node, reload=True)
    renew = runbook("certificates", "Renewing the certificate of a person or a program").command(
        "pki renew"
    )
    for holder in office.query(page.command("pki list"))["certificates"]:
        if holder["by_former_authority"]:
            person = f"--role {holder['role']} --name {holder['name']}"
            office.run(renew.filled({"--role registry --name officer-1": person, "90": 825}))
    change_and_distribute("forget-authority", 1)
    office.run("cp pki/peer-ca.pem .")
