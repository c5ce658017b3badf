"""Starts six real nodes, and a Prometheus that scrapes them."""

import json
import os
import re
import signal
import subprocess
import time
import tomllib
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypeVar

Json = Any
Result = TypeVar("Result")

JOB = "registry"
# A second job scrapes the same nodes, so a sum that ignores the job's label is twice too large.
OTHER_JOB = "another-cluster"
WAIT_TIMEOUT = 120
POLL_INTERVAL = 0.5
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class NotYet(AssertionError):
    """A condition that does not hold now, but may hold after the next scrape."""


def eventually(check: Callable[[], Result]) -> Result:
    deadline = time.monotonic() + WAIT_TIMEOUT
    while True:
        try:
            return check()
        except NotYet:
            if time.monotonic() > deadline:
                raise
            time.sleep(POLL_INTERVAL)


class Cluster:
    def __init__(self, programs: Path, folder: Path) -> None:
        self.programs = programs
        self.folder = folder
        target = tomllib.loads((folder / "drill-target.toml").read_text(encoding="utf-8"))
        self.nodes: list[Json] = [node for node in target["nodes"] if not node.get("spare")]

    def run(self, identity: str, arguments: str, may_fail: bool = False) -> Json:
        """Runs registryctl in the cluster's folder, and returns its JSON."""
        endpoints = ",".join(node["endpoint"] for node in self.nodes)
        command = [str(self.programs / "registryctl"), "--output", "json", "--timeout", "60"]
        command += ["--endpoints", endpoints, "--identity", f"pki/{identity}", *arguments.split()]
        environment = {
            "REGISTRYCTL_CONFIG": str(self.folder / "contexts.toml"),
            "XDG_STATE_HOME": str(self.folder / "state"),
        }
        done = subprocess.run(
            command, cwd=self.folder, env=environment, capture_output=True, text=True, check=False
        )
        if done.returncode != 0 and not (may_fail and done.stdout):
            raise AssertionError(f"registryctl {arguments} failed: {done.stderr}")
        return json.loads(done.stdout)

    def status(self) -> Json:
        return self.run("operator-1", "cluster status", may_fail=True)

    def kill(self, name: str) -> None:
        os.kill(int((self.folder / "pids" / f"{name}.pid").read_text()), signal.SIGKILL)


@contextmanager
def running_cluster(programs: Path, folder: Path) -> Iterator[Cluster]:
    demo = str(programs / "demo")
    environment = os.environ | {"REGISTRYCTL_CONFIG": str(folder.with_suffix(".toml"))}

    def run(*arguments: str) -> None:
        command = [demo, *arguments, "--work-dir", str(folder)]
        subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True)

    run("cluster", "--rtt-ms", "4")
    try:
        yield Cluster(programs, folder)
    finally:
        run("stop")


class Prometheus:
    def __init__(self, address: str) -> None:
        self.address = address
        self.started_at = time.time()

    def get(self, path: str, parameters: dict[str, str | float]) -> Json:
        url = f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        try:
            with DIRECT.open(url, timeout=WAIT_TIMEOUT) as response:
                body = json.load(response)
        except urllib.error.HTTPError as error:
            # Prometheus returns 503 while it starts.
            failure = NotYet if error.code == 503 else AssertionError
            raise failure(f"{parameters}: {error.read().decode()}") from error
        if body.get("warnings"):
            raise AssertionError(f"{parameters}: {body['warnings']}")
        return body["data"]


@contextmanager
def running_prometheus(program: Path, folder: Path, targets: list[str]) -> Iterator[Prometheus]:
    jobs = [{"job_name": job, "static_configs": [{"targets": targets}]} for job in (JOB, OTHER_JOB)]
    folder.mkdir()
    settings = {"global": {"scrape_interval": "1s"}, "scrape_configs": jobs}
    (folder / "prometheus.yml").write_text(json.dumps(settings))
    command = [str(program), "--config.file=prometheus.yml", "--storage.tsdb.path=data"]
    log = folder / "log"
    with log.open("w") as output:
        server = subprocess.Popen(
            [*command, "--web.listen-address=127.0.0.1:0"], cwd=folder, stderr=output
        )

    def address() -> str:
        found = re.search(r'msg="Listening on".* address=(\S+)', log.read_text())
        if found is None:
            failure = NotYet if server.poll() is None else AssertionError
            raise failure(f"Prometheus does not listen: {log.read_text()}")
        return found[1]

    try:
        yield Prometheus(eventually(address))
    finally:
        server.kill()
        server.wait()
