"""Runs the services of the compose file, each node at a loopback address of its own."""

import json
import os
import shlex
import shutil
import subprocess
from pathlib import Path
from typing import Any

from .harness import CONTAINERS, REPOSITORY, STATE_TIMEOUT_SECONDS, run
from .image import Image, Mount

COMPOSE_FILE = CONTAINERS / "compose.yaml"


class Compose:
    def __init__(self, image: Image, work: Path, tools: Path) -> None:
        self._image, self._work = image, work
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        compose: list[str | Path] = [tools / "bin/docker-compose", "-f", COMPOSE_FILE]
        text = run(*compose, "--profile", "*", "config", "--format", "json")
        self._services: dict[str, Any] = json.loads(text)["services"]
        self.nodes = [
            name for name in self._services if "REGISTRY__NODE__ID" in self.environment(name)
        ]
        self._addresses = {name: f"127.0.1.{index}" for index, name in enumerate(self.nodes, 1)}
        hosts = []
        for name, address in self._addresses.items():
            aliases = self._services[name]["networks"]["default"]["aliases"]
            hosts.append(" ".join([address, name, *aliases]))
        image.set_hosts(hosts)

    def environment(self, name: str) -> dict[str, str]:
        return dict(self._services[name].get("environment") or {})

    def execute(self, line: str) -> str:
        """Does what a line from the documentation makes Docker Compose do."""
        match shlex.split(line):
            case ["export", variable]:
                assert variable == f"COMPOSE_FILE={COMPOSE_FILE.relative_to(REPOSITORY)}", line
            case ["docker", "compose", "up", "--build", "--detach"]:
                run(*self.command("pki"))
                self.start(self.nodes)
            case ["docker", "compose", "kill", *names]:
                for name in names:
                    process = self.processes.pop(name)
                    process.kill()
                    process.wait()
            case ["docker", "compose", "run", "--rm", name, *arguments]:
                return run(*self.command(name, *arguments))
            case _:
                raise NotImplementedError(line)
        return ""

    def start(self, names: list[str]) -> None:
        for name in names:
            with (self._work / f"{name}.log").open("a") as log:
                self.processes[name] = subprocess.Popen(self.command(name), stdout=log, stderr=log)

    def stop(self) -> dict[str, int]:
        """Sends SIGTERM to the running nodes, and returns their exit codes."""
        processes, self.processes = self.processes, {}
        for process in processes.values():
            process.terminate()
        return {name: process.wait(STATE_TIMEOUT_SECONDS) for name, process in processes.items()}

    def command(self, name: str, *arguments: str) -> list[str]:
        service = self._services[name]
        entrypoint = service.get("entrypoint") or self._image.entrypoint
        inherited = [] if service.get("entrypoint") else self._image.default_arguments
        words = [*entrypoint, *(arguments or service.get("command") or inherited)]
        return [*self.launcher(name), *(word.replace("$$", "$") for word in words)]

    def launcher(self, name: str) -> list[str]:
        service, environment = self._services[name], self.environment(name)
        if address := self._addresses.get(name):
            for kind, port in (("CLIENT", 7100), ("PEER", 7200), ("METRICS", 7300)):
                environment[f"REGISTRY__NODE__{kind}_LISTEN"] = f"{address}:{port}"
        mounts = [self._mount(volume) for volume in service["volumes"]]
        return self._image.launcher(mounts, environment, read_only=service.get("read_only", False))

    def _mount(self, volume: dict[str, Any]) -> Mount:
        source = self._work / "volumes" / volume["source"]
        if not source.exists():
            # A new volume gets the owner and the mode of the directory in the image.
            target = self._image.path(volume["target"])
            source.mkdir(parents=True)
            shutil.copystat(target, source)
            os.chown(source, target.stat().st_uid, target.stat().st_gid)
        source /= volume["volume"].get("subpath", "")
        return Mount(source, volume["target"], volume.get("read_only", False))
