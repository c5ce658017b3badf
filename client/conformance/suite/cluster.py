"""Runs real nodes on this machine, with only registry-node and registryctl."""

import json
import os
import random
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path
from threading import Lock
from typing import Any, Self

OFFICER, CHECKER = "registry-officer-1", "registry-officer-2"
OPERATOR, AUDITOR = "operator-1", "auditor-1"
TWO_CITIES = {11: "sh-1", 12: "sh-2", 13: "sh-3", 21: "wh-1", 22: "wh-2", 23: "wh-3"}
# Long enough for a very busy machine. Nothing waits this long unless it has failed.
WAIT_TIMEOUT_S = 120


class SuiteError(Exception):
    """The suite could not prepare a check. This is not the fault of a client."""


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + WAIT_TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise SuiteError(f"waited {WAIT_TIMEOUT_S} s for {what}")
        time.sleep(0.05)


# The blocks of ports of chaos-tests/src/cluster/ports.rs, whose clusters may run at the same time.
# They are below the ports that the system gives to outgoing connections.
PORT_BLOCKS = [range(first, first + 80) for first in range(20_000, 31_520, 80)]


def has_listener(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def _free_ports() -> Iterator[int]:
    """Yields ports that stay free while a node is down. Listening on the first port of a block
    reserves that block, until this process ends."""
    with ExitStack() as reservations:
        for first, *ports in random.sample(PORT_BLOCKS, len(PORT_BLOCKS)):
            try:
                reservation = socket.create_server(("127.0.0.1", first))
            except OSError:
                continue
            if any(map(has_listener, ports)):
                reservation.close()
            else:
                reservations.enter_context(reservation)
                yield from ports
    raise SuiteError("no block of ports is free")


_ports, _ports_lock = _free_ports(), Lock()


def free_address() -> str:
    with _ports_lock:
        return f"127.0.0.1:{next(_ports)}"


@dataclass
class Node:
    id: int
    name: str
    address: str = field(default_factory=free_address)
    peer_address: str = field(default_factory=free_address)
    process: subprocess.Popen[bytes] | None = None
    is_paused: bool = False

    @property
    def city(self) -> str:
        return "shanghai" if self.name.startswith("sh") else "wuhan"

    def pause(self) -> None:
        assert self.process
        self.process.send_signal(signal.SIGSTOP)
        self.is_paused = True

    def resume(self) -> None:
        assert self.process
        self.process.send_signal(signal.SIGCONT)
        self.is_paused = False

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process, self.is_paused = None, False


class Cluster:
    """A cluster with its own CAs. All of its files are in `folder`."""

    def __init__(
        self, programs: Path, folder: Path, names: dict[int, str] = TWO_CITIES
    ) -> None:
        self.programs, self.folder, self.pki = programs, folder, folder / "pki"
        self.id = f"test-{folder.name}"
        self.nodes = [Node(*named) for named in names.items()]
        self.excluded: list[Node] = []  # The nodes of a city that was lost.
        # The user's own settings could point registryctl at a real registry.
        self._environment = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith("REGISTRY")
        } | {
            "REGISTRYCTL_CONFIG": str(folder / "registryctl.toml"),
            "XDG_STATE_HOME": str(folder / "state"),
        }
        folder.mkdir(parents=True, exist_ok=True)
        options = [f"--node={node.id}:{node.name}" for node in self.nodes]
        self.offline("pki", "init", "--out", self.pki, *options)
        for node in self.nodes:
            (folder / f"{node.name}.toml").write_text(self._configuration(node))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.nodes + self.excluded:
            node.kill()

    @property
    def addresses(self) -> list[str]:
        return [node.address for node in self.nodes]

    def city(self, name: str) -> list[Node]:
        return [node for node in self.nodes if node.city == name]

    def bootstrap(self) -> None:
        self.start(self.nodes)
        recovery_city = ["--recovery-city", "wuhan"] if self.city("wuhan") else []
        self.ctl(OPERATOR, "cluster", "bootstrap", *recovery_city)

    def issue(self, role: str, name: object) -> None:
        """Creates the key and the TLS certificate of a user."""
        self.offline("pki", "issue", "--dir", self.pki, "--role", role, "--name", name)

    def start(self, nodes: Iterable[Node]) -> None:
        """Starts nodes, and waits until they listen."""
        nodes = list(nodes)
        for node in nodes:
            with (self.folder / f"{node.name}.log").open("ab") as log:
                node.process = subprocess.Popen(
                    [self.programs / "registry-node", "--config", f"{node.name}.toml"],
                    cwd=self.folder,
                    env=self._environment,
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                )
        wait_until(lambda: all(map(self._listens, nodes)), "the nodes to start")

    def leader(self) -> Node:
        """Returns the leader, as soon as there is one."""
        leaders: list[Node] = []

        def find() -> list[Node]:
            with suppress(SuiteError):  # The command fails during an election.
                name = self.ctl(OPERATOR, "cluster", "status")["leader_name"]
                leaders.extend(node for node in self.nodes if node.name == name)
            return leaders

        wait_until(find, "a leader")
        return leaders[0]

    def await_quorum(self) -> None:
        self.ctl(AUDITOR, "journal", "show")

    def fail_over_to_wuhan(self) -> None:
        """Recovers without Shanghai, whose nodes must have been killed."""
        self.excluded, self.nodes = self.city("shanghai"), self.city("wuhan")
        checker = ["--checker-identity", self.pki / "operator-2"]
        lost = ["--lost", "shanghai", "--yes"]
        self.ctl_text(OPERATOR, "failover", "recover", *lost, *checker)

    def restore_from(self, original: "Cluster", backup: Path) -> None:
        """Starts this cluster from a backup. It takes over the original's client CA,
        so that only the cluster id tells a client that it is another registry."""
        shutil.copy(original.pki / "client-ca.pem", self.pki)
        shutil.copytree(original.pki / "users", self.pki / "users", dirs_exist_ok=True)
        for node in self.nodes:
            for file in ("client.pem", "client.key"):
                path = Path("nodes", node.name, file)
                shutil.copy(original.pki / path, self.pki / path)
        source = [backup, "--peer-ca", original.pki / "peer-ca.pem"]
        end = json.loads(self.offline("backup", "verify", *source))["log_index"]
        self.offline(
            *("backup", "restore", "--from", *source, "--to-position", end),
            *("--node-config", f"{self.nodes[0].name}.toml"),
        )
        self.bootstrap()

    def ctl(self, user: str, *command: object) -> Any:
        """Runs registryctl against the running nodes, and returns its JSON output."""
        return json.loads(self.ctl_text(user, *command))

    def ctl_text(self, user: str, *command: object) -> str:
        running = [n.address for n in self.nodes if n.process and not n.is_paused]
        return self.offline(
            *command,
            *("--identity", self.pki / user, "--endpoints", ",".join(running)),
            *("--timeout", WAIT_TIMEOUT_S),
        )

    def offline(self, *command: object) -> str:
        """Runs registryctl without an identity, and returns its output."""
        words = [str(word) for word in command]
        done = subprocess.run(
            [self.programs / "registryctl", *words, "--output=json", "--lang=en"],
            cwd=self.folder,
            env=self._environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            check=False,
        )
        if done.returncode != 0:
            output = done.stdout + done.stderr
            raise SuiteError(f"`registryctl {' '.join(words)}` failed: {output}")
        return done.stdout

    def _listens(self, node: Node) -> bool:
        if node.process is None or node.process.poll() is not None:
            log = (self.folder / f"{node.name}.log").read_text()
            raise SuiteError(f"node {node.name} has exited: {log[-2000:]}")
        return has_listener(int(node.address.rpartition(":")[2]))

    def _configuration(self, node: Node) -> str:
        members = "".join(
            f'[[members]]\nid = {member.id}\nname = "{member.name}"\n'
            f'city = "{member.city}"\npeer_address = "{member.peer_address}"\n'
            f'client_address = "{member.address}"\n'
            for member in self.nodes
        )
        return f"""\
cluster_id = "{self.id}"
layout = "{"dual-city" if self.city("wuhan") else "single-city"}"
[node]
id = {node.id}
name = "{node.name}"
city = "{node.city}"
data_dir = "data/{node.name}"
client_listen = "{node.address}"
peer_listen = "{node.peer_address}"
[tls]
client_ca = "pki/client-ca.pem"
client_cert = "pki/nodes/{node.name}/client.pem"
client_key = "pki/nodes/{node.name}/client.key"
peer_ca = "pki/peer-ca.pem"
peer_cert = "pki/nodes/{node.name}/peer.pem"
peer_key = "pki/nodes/{node.name}/peer.key"
[raft]
# Longer than the defaults, so that a busy machine causes few elections.
election_timeout_min_ms = 1000
election_timeout_max_ms = 2000
{members}"""
