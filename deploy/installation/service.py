"""Checks that systemd confines and restarts a node as the shipped unit promises."""

import re

from checks import eventually, require, require_equal
from cluster import Cluster, Node
from install import await_listening
from pages import runbook


def check_confinement(node: Node) -> None:
    """Inspects the running process, so that a setting without effect fails too."""
    run = node.terminal.run
    pid = node.unit_property("MainPID")
    status = dict(re.findall(r"(?m)^(\w+):\s*(\S+)", run(f"cat /proc/{pid}/status")))
    require_equal(status["Uid"], run("id -u registry").strip(), "the node's user")
    require(status["Uid"] != "0", "the node runs as root")
    require_equal(int(status["CapBnd"], 16), 0, "the node's capabilities")
    require_equal(status["Umask"], "0077", "the node's umask")
    require_equal(status["Seccomp"], "2", "the node's system call filter mode")
    folder = f"/var/lib/registry/{node.name}"
    require_equal(run(f"readlink /proc/{pid}/cwd").strip(), folder, "the working directory")
    require(node.host.path(f"{folder}/data").is_dir(), f"the ledger is not in {folder}/data")
    require_equal(run(f"find {folder} -perm /077 ! -type l"), "", "what other users may access")
    for path, mode in (("/etc", "ro"), ("/var/lib/registry", "ro"), (folder, "rw")):
        mounts = run(f"nsenter --target {pid} --mount findmnt -no VFS-OPTIONS --target {path}")
        require_equal(mounts.split()[-1][:2], mode, f"the node's access to {path}")
    # systemd cannot exceed the hard limit of the machine that runs the test.
    possible = int(run("prlimit --pid 1 --nofile --noheadings --output HARD"))
    limit = int(run(f"awk '/Max open files/ {{ print $4 }}' /proc/{pid}/limits"))
    require_equal(limit, min(65536, possible), "the node's limit of open files")


def check_never_restarted(cluster: Cluster) -> None:
    """A restart by systemd would hide a crash from every other check."""
    for node in cluster.nodes():
        require_equal(node.unit_property("NRestarts"), "0", f"the restart count of {node.name}")
        require_equal(node.unit_property("ActiveState"), "active", f"the state of {node.name}")


def crash(cluster: Cluster, node: Node) -> None:
    node.terminal.run(f"systemctl kill --signal=KILL {node.unit}")
    eventually(lambda: require_equal(node.unit_property("NRestarts"), "1", "the restart count"))
    cluster.await_healthy()


def start_with_wrong_configuration(cluster: Cluster, node: Node) -> None:
    path = node.host.path(node.configuration)
    correct = path.read_text()
    path.write_text(f"misspelt_key = 1\n{correct}")
    node.terminal.run(f"systemctl restart {node.unit}", 0, 1)
    # A unit that is going to be restarted is "activating", never "failed".
    eventually(lambda: require_equal(node.unit_property("ActiveState"), "failed", "the state"))
    require_equal(node.unit_property("ExecMainStatus"), "2", "the exit code")
    page = runbook("member-unreachable", "Steps")
    name = {"sh-2": node.name}
    journal = page.command("journalctl").filled(name)
    eventually(lambda: require("misspelt_key" in node.terminal.run(journal), "no cause is logged"))
    path.write_text(correct)
    node.terminal.run(page.command("systemctl start").filled(name))
    cluster.await_healthy()


def reboot(cluster: Cluster, nodes: list[Node]) -> None:
    for node in nodes:
        node.host.power_off()
    for node in nodes:
        node.host.power_on()
    for node in nodes:
        await_listening(node)
    cluster.await_healthy()
