"""Tests the programs of the ARM64 Debian packages under qemu, with glibc 2.17."""

import configparser
import json
import signal
import socket
import subprocess
import unittest
from contextlib import ExitStack
from pathlib import Path

import client
from harness import ENVIRONMENT, TIMEOUT_S, WORK, run, start_cluster, wait_for

ROOT = WORK / "arm64"
REGISTRYCTL = ["qemu-aarch64", str(ROOT / "usr/bin/registryctl")]
NODE = ["qemu-aarch64", str(ROOT / "usr/bin/registry-node")]
CONFIGURATION = """
cluster_id = "arm64"
layout = "single-city"

[node]
id = 11
name = "sh-1"
city = "shanghai"
data_dir = "arm64-data"
client_listen = "{client}"
peer_listen = "{peer}"
metrics_listen = "{metrics}"

[tls]
client_ca = "arm64-pki/client-ca.pem"
client_cert = "arm64-pki/nodes/sh-1/client.pem"
client_key = "arm64-pki/nodes/sh-1/client.key"
peer_ca = "arm64-pki/peer-ca.pem"
peer_cert = "arm64-pki/nodes/sh-1/peer.pem"
peer_key = "arm64-pki/nodes/sh-1/peer.key"

[[members]]
id = 11
name = "sh-1"
city = "shanghai"
peer_address = "{peer}"
client_address = "{client}"
"""


def setUpModule() -> None:
    for package in (WORK / "packages").glob("*_arm64.deb"):
        run(["dpkg-deb", "--extract", str(package), str(ROOT)], ENVIRONMENT)
    start_cluster()


class Arm64Client(client.ClientTests):
    program = REGISTRYCTL
    environment = ENVIRONMENT
    settings = WORK / ".config/registryctl"
    interrupted = -signal.SIGINT

    def assert_protected(self, key: Path) -> None:
        self.assertEqual(key.stat().st_mode & 0o777, 0o600, key)

    def test_the_menu_entry_opens_the_first_page(self) -> None:
        entry = configparser.ConfigParser()
        entry.read(ROOT / "usr/share/applications/registryctl.desktop", encoding="utf-8")
        commands = WORK / "commands"
        commands.mkdir()
        (commands / "registryctl").write_text(f'#!/bin/sh\nexec {" ".join(REGISTRYCTL)} "$@"\n')
        (commands / "registryctl").chmod(0o755)
        path = f"{commands}:{ENVIRONMENT['PATH']}"
        terminal = self.terminal(
            ["sh", "-c", entry["Desktop Entry"]["Exec"]], PATH=path, BROWSER="true"
        )
        self.assertIn("setup/app.js", client.request(terminal.expect(client.LINK), "/"))


class Arm64Node(unittest.TestCase):
    def test_the_packages_name_their_architecture(self) -> None:
        for program in ("registry-node", "registryctl"):
            [deb] = (WORK / "packages").glob(f"{program}_*_arm64.deb")
            self.assertEqual(
                run(["dpkg-deb", "--field", str(deb), "Architecture"], ENVIRONMENT), "arm64\n"
            )
            [rpm] = (WORK / "packages").glob(f"{program}-*.aarch64.rpm")
            self.assertEqual(
                run(["rpm", "-qp", "--queryformat", "%{ARCH}", str(rpm)], ENVIRONMENT), "aarch64"
            )

    def test_the_allocator_is_built_for_pages_of_64_kib(self) -> None:
        # jemalloc prints its build settings when the program exits.
        command = ["qemu-aarch64", "-E", "MALLOC_CONF=stats_print:true", NODE[1], "--version"]
        done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, check=True)
        self.assertIn("Page size: 65536", done.stderr)

    def start_node(self, configuration: Path) -> subprocess.Popen[bytes]:
        log = WORK / "arm64-node.log"
        with log.open("wb") as output:
            command = [*NODE, "--config", str(configuration)]
            node = subprocess.Popen(
                command, env=ENVIRONMENT, cwd=WORK, stdout=output, stderr=output
            )
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        wait_for(
            "the node", lambda: node.poll() is not None or "client port open" in log.read_text()
        )
        self.assertIsNone(node.poll(), log.read_text())
        return node

    def test_a_node_serves_and_keeps_its_data_across_a_restart(self) -> None:
        with ExitStack() as stack:
            sockets = [
                stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(3)
            ]
            address, peer, metrics = (f"127.0.0.1:{bound.getsockname()[1]}" for bound in sockets)
        configuration = WORK / "arm64.toml"
        configuration.write_text(CONFIGURATION.format(client=address, peer=peer, metrics=metrics))

        def ctl(identity: str, line: str) -> str:
            flags = [
                "--endpoints",
                address,
                "--identity",
                f"arm64-pki/{identity}",
                "--timeout",
                "120",
            ]
            return run(
                [*REGISTRYCTL, *flags, *line.split()],
                ENVIRONMENT | {"REGISTRYCTL_CONFIG": "/dev/null"},
            )

        run([*REGISTRYCTL, "pki", "init", "--out", "arm64-pki", "--node", "11:sh-1"], ENVIRONMENT)
        node = self.start_node(configuration)
        ctl("operator-1", "cluster bootstrap")
        ctl("registry-officer-1", "account open --uscc 91420100MA4EXAMP9F --name 示例电力")
        node.terminate()
        self.assertEqual(node.wait(TIMEOUT_S), 0)
        self.start_node(configuration)
        accounts = json.loads(ctl("registry-officer-1", "account list --output json"))["accounts"]
        self.assertEqual([account["name"] for account in accounts], ["示例电力"])
