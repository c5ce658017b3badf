"""A cluster of real nodes, and helpers that run registryctl for another platform against it."""

import json
import os
import select
import socket
import subprocess
import threading
import time
import unittest
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

NATIVE = Path(os.environ["REGISTRY_PROGRAMS"])
WORK = Path(os.environ["DESKTOP_WORK"])
CLUSTER = WORK / "cluster"
PKI = CLUSTER / "pki"
TIMEOUT_S = 180
# The programs under test must not see the developer's own settings.
ENVIRONMENT = {name: os.environ[name] for name in ("PATH", "QEMU_LD_PREFIX") if name in os.environ}
ENVIRONMENT |= {"LANG": "C.UTF-8", "HOME": str(WORK)}

T = TypeVar("T")


def run(command: list[str], environment: dict[str, str], code: int = 0) -> str:
    """Runs a command that must exit with `code`. Returns its output, or else its error output."""
    done = subprocess.run(
        command,
        env=environment,
        cwd=WORK,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        timeout=TIMEOUT_S,
        check=False,
    )
    if done.returncode != code:
        raise AssertionError(
            f"{command} exited with {done.returncode}:\n{done.stdout}{done.stderr}"
        )
    return done.stderr if code else done.stdout


def wait_for(what: str, find: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + TIMEOUT_S
    while not (found := find()):
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}")
        time.sleep(0.05)
    return found


def run_native(program: str, *arguments: str) -> str:
    environment = ENVIRONMENT | {"REGISTRYCTL_CONFIG": str(WORK / "native.toml")}
    return run([str(NATIVE / program), *arguments], environment)


def query(line: str, identity: str = "registry-officer-1") -> Any:
    """Runs this machine's own registryctl on the cluster, and parses its JSON."""
    return json.loads(
        run_native("registryctl", "--as", identity, "--output", "json", *line.split())
    )


def start_cluster() -> None:
    """Starts six nodes, which run until the tests of the calling module have ended."""
    folder = ("--work-dir", str(CLUSTER))
    unittest.addModuleCleanup(run_native, "demo", "stop", *folder)
    # The programs under test set the first policy themselves.
    options = ("--firms", "60", "--history-days", "0", "--skip", "years,policy")
    run_native("demo", "--keep", "--free-ports", *options, *folder)


def endpoints() -> str:
    return ",".join(query("whoami")["endpoints"])


def leader() -> str:
    nodes = query("cluster status", "operator-1")["nodes"]
    return str(next(node["endpoint"] for node in nodes if node["raft_state"] == "leader"))


def has_account(name: str) -> bool:
    accounts = query("account list --page-size 1000")["accounts"]
    return any(account["name"] == name for account in accounts)


class LossyRelay:
    """Relays connections to a node, and drops all responses once `is_applied` returns true."""

    def __init__(self, node: str, is_applied: Callable[[], bool]) -> None:
        host, port = node.rsplit(":", 1)
        self.node = (host, int(port))
        self.is_applied = is_applied
        self.has_dropped = threading.Event()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                threading.Thread(target=self.relay, args=(client,), daemon=True).start()

    def relay(self, client: socket.socket) -> None:
        with suppress(OSError), client, socket.create_connection(self.node) as node:
            while True:
                source = select.select([client, node], [], [])[0][0]
                data = source.recv(65536)
                if not data:
                    return
                if source is client:
                    node.sendall(data)
                elif self.is_applied():
                    self.has_dropped.set()
                else:
                    client.sendall(data)
