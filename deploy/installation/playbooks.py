"""Follows "Installing from a topology file" in docs/operation/install.md, over real SSH."""

import re

from checks import eventually, require, require_equal
from cluster import Cluster, Node, download, in_parallel
from hosts import DOMAIN
from install import metrics_page
from packages import PROGRAMS, Release
from pages import Command, Section

EXAMPLE = "/usr/share/doc/registryctl/examples/topology.toml"
CREATE_CAS = "/usr/share/registryctl/openssl/create-ca ca"
TOPOLOGY = "topology.toml"
# The holders that the scenarios need in addition to the first operator.
PEOPLE = (
    ("operator", "2"),
    ("registry", "officer-1"),
    ("registry", "officer-2"),
    ("exchange", "sh"),
    ("auditor", "1"),
    # The sample day's firms have their money at these banks.
    *(("bank", code) for code in ("102", "103", "104", "105", "301", "302", "308", "310")),
)


def page(heading: str) -> Section:
    return Section("operation/install", heading)


def five_commands() -> list[Command]:
    return page("The five commands").commands(
        "deploy render", "prepare.yml", "pki sign", "start.yml", "bootstrap"
    )


def set_up_office(cluster: Cluster) -> None:
    """Provides what the page requires of the operator's machine, including the external CAs."""
    office = cluster.office
    office.host.power_on()
    download(cluster.release, office.host)
    install = page("registryctl").command("apt install")
    office.run(install.filled({"VERSION": cluster.release.version}))
    provide_packages(cluster, cluster.release)
    page("What you need").require_mention(f"`{CREATE_CAS}`")
    office.run(CREATE_CAS)
    office.run("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519")
    page("What you need").require_mention(f"`{EXAMPLE}`")
    office.run(f"cp {EXAMPLE} {TOPOLOGY}")
    edit_topology(cluster, '"carbon-registry"', f'"{cluster.cluster_id}"')


def provide_packages(cluster: Cluster, release: Release) -> None:
    cluster.office.run("rm -rf packages")
    for package in map(release.package, PROGRAMS):
        cluster.office.host.receive(package, f"packages/{package.name}")


def set_up_empty_hosts(cluster: Cluster, nodes: list[Node], with_python: bool = False) -> None:
    """Boots hosts on which the operator can only log in and use sudo."""
    office = cluster.office.host

    def set_up(node: Node) -> None:
        node.host.power_on()
        node.terminal.run("useradd --create-home --password '*' admin")
        if not with_python:
            # A host's Python may be too old for the operator's Ansible, so the playbooks use none.
            node.terminal.run("rm /usr/bin/python3*")
        node.host.path("/etc/sudoers.d/admin").write_text("admin ALL=(ALL) NOPASSWD: ALL\n")
        node.host.receive(office.path(".ssh/id_ed25519.pub"), "/home/admin/.ssh/authorized_keys")

    in_parallel(set_up, nodes)
    with office.path(".ssh/known_hosts").open("a") as known_hosts:
        for node in nodes:
            key = node.host.path("/etc/ssh/ssh_host_ed25519_key.pub").read_text()
            known_hosts.write(f"{node.name}.{DOMAIN} {key}")


def edit_topology(cluster: Cluster, old: str, new: str) -> None:
    path = cluster.office.host.path(TOPOLOGY)
    text = path.read_text()
    require(old in text, f"the topology file does not contain {old}")
    path.write_text(text.replace(old, new, 1))


def host_line(node: Node, spare: bool = False) -> str:
    keys = f'id = {node.id}, name = "{node.name}", ip = "{node.host.address}"'
    ending = ", spare = true" if spare else ""
    return f'  {{ {keys}, dns = "{node.name}.{DOMAIN}"{ending} }},\n'


def run_until_started(cluster: Cluster, start_options: str = "") -> str:
    """Runs the first four commands, and returns the output of the two playbooks."""
    render, prepare, sign, start, _ = five_commands()
    office = cluster.office
    office.run(render)
    output = office.run(prepare)
    office.run(sign)
    return output + office.run(start.filled({"start.yml": f"start.yml {start_options}"}))


def select_context(cluster: Cluster) -> Command:
    """Returns the page's command that shows the status."""
    export, status = page("After the five commands").commands("REGISTRYCTL_CONFIG", "status")
    cluster.office.run(export)
    return status


def check_old_host_is_refused(cluster: Cluster) -> None:
    """One host reports an old nftables and seems to run firewalld. No host may be changed."""
    render, prepare, *_ = five_commands()
    old = cluster.nodes()[-1]
    old.host.path("old-nft").write_text("#!/bin/sh\necho 'nftables v0.8.5 (Joe Btfsplk)'\n")
    old.terminal.run("chmod +x old-nft && mount --bind old-nft /usr/sbin/nft")
    old.terminal.run("systemd-run --unit firewalld sleep infinity")
    cluster.office.run(render)
    output = cluster.office.run(prepare, 2)
    for cause in ("needs nftables 0.9.0 or later, but this host has 0.8.5", "--add-port=7200/tcp"):
        require(cause in output, f"the playbook did not report {cause!r}:\n{output}")
    for node in cluster.nodes():
        node.terminal.run("test ! -e /usr/bin/registry-node -a ! -e /var/cache/registry")
    old.terminal.run("umount /usr/sbin/nft && systemctl stop firewalld")


def missing_precautions(cluster: Cluster) -> set[str]:
    status = cluster.office.query("registryctl cluster status")
    return {line["code"] for line in status.get("missing_precautions", [])}


def install(cluster: Cluster) -> None:
    run_until_started(cluster)
    cluster.office.run(five_commands()[4])
    cluster.await_level(select_context(cluster))
    in_parallel(lambda node: eventually(lambda: metrics_page(node, "/serving")), cluster.nodes())


def check_keys_stay_on_hosts(cluster: Cluster) -> None:
    office = cluster.office
    found = office.run("grep -rl 'PRIVATE KEY' rendered requests replies pki").split()
    require_equal(set(found) - {"pki/log.key"}, {"pki/users/operator-1.key"}, "the private keys")
    log_key = office.host.path("pki/log.key").read_text()
    for node in cluster.nodes():
        installed = node.host.path("/etc/registry/tls/log.key").read_text()
        require(installed == log_key, f"{node.name} has another log.key")
        readable = node.terminal.run("find /etc/registry/tls -name '*.key' -perm /007")
        require_equal(readable, "", f"the keys that other users of {node.name} may access")


def enrol_people(cluster: Cluster) -> None:
    """Has the external CA certify the other people. They share the operators' machine here."""
    office = cluster.office
    office.host.path("people.txt").write_text("".join(f"{role} {name}\n" for role, name in PEOPLE))
    for role, name in PEOPLE:
        office.run(f"registryctl pki request --role {role} --name {name} --dir pki --out people")
    sign = five_commands()[2]
    office.run(sign.filled({"requests": "people", "rendered/holders.txt": "people.txt"}))
    for role, name in PEOPLE:
        office.run(f"registryctl pki accept replies/{role}-{name}.reply --dir pki")
    # The runbooks expect this file in the working folder.
    office.run("cp pki/peer-ca.pem .")


def process_ids(cluster: Cluster) -> dict[str, str]:
    return {node.name: node.unit_property("MainPID") for node in cluster.nodes()}


def check_repeating_changes_nothing(cluster: Cluster) -> None:
    before = process_ids(cluster)
    output = run_until_started(cluster)
    require_equal(set(re.findall(r" changed=(\d+)", output)), {"0"}, "the numbers of changes")
    require_equal(process_ids(cluster), before, "the nodes' processes")


def upgrade(cluster: Cluster, options: str = "", exit_code: int = 0) -> str:
    render, playbook = page("A rolling upgrade").commands("deploy render", "upgrade.yml")
    cluster.office.run(render)
    return cluster.office.run(playbook.filled({"upgrade.yml": f"upgrade.yml {options}"}), exit_code)


def check_upgrade_is_refused(cluster: Cluster, cause: str, options: str = "") -> None:
    """The playbook must fail with the cause, and leave every node and configuration as it was."""

    def state() -> object:
        files = [node.host.path(node.configuration).read_text() for node in cluster.nodes()]
        return process_ids(cluster), files

    before = state()
    page("Changing the installation").require_mention("`--skip-tags packages`")
    output = upgrade(cluster, f"--skip-tags packages {options}", exit_code=2)
    require(cause in output, f"the playbook did not report {cause!r}:\n{output}")
    require_equal(state(), before, "the nodes' processes and configurations")


def check_upgrade(cluster: Cluster) -> None:
    """Every node must run the newly installed program, and the leader must be restarted last."""

    def program_file(node: Node) -> str:
        return node.terminal.run(f"stat -L -c %i /proc/{node.unit_property('MainPID')}/exe")

    before = {node.name: program_file(node) for node in cluster.nodes()}
    leader = cluster.await_healthy()["leader_name"]
    output = upgrade(cluster)
    for node in cluster.nodes():
        installed = node.terminal.run("stat -c %i /usr/bin/registry-node")
        require(before[node.name] != installed, f"the package was not installed on {node.name}")
        require_equal(program_file(node), installed, f"the program of {node.name}")
    order = re.findall(r"TASK \[Restart the node\].*\nchanged: \[(.*)\]", output)
    require_equal(sorted(order), sorted(cluster.members), "the restarted nodes")
    require_equal(order[-1], leader, "the node that was restarted last")
    cluster.await_healthy()
