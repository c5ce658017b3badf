"""Simulates the scheduler and the kubelets: runs the pods of the namespace `default`."""

import shlex
import subprocess
import threading
import time
import urllib.request
from pathlib import Path
from typing import Any

from .control_plane import ControlPlane
from .image import Image
from .pod_network import PodNetwork, host_lines
from .pod_volumes import NAMESPACE, PodVolumes

POLL_INTERVAL_SECONDS = 0.5
RESTART_DELAY_SECONDS = 5
ENDPOINT_SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"

# `kubectl exec` needs a real kubelet, so this wrapper enters the simulated container instead.
KUBECTL_WRAPPER = """#!/bin/sh -eu
[ "$1" = exec ] || exec {kubectl} "$@"
shift
case $1 in -i | -it) shift ;; *) exec </dev/null ;; esac
pod=$1
[ "$2" = -- ]
shift 2
exec sh {launchers}/"$pod" "$@"
"""


class Kubelet:
    def __init__(self, api: ControlPlane, network: PodNetwork, image: Image, work: Path) -> None:
        self.api, self.network, self.image, self.work = api, network, image, work
        self.launchers = work / "launchers"
        self.launchers.mkdir()
        # The newest pod of each name.
        self.pods: dict[str, Pod] = {}
        # For each node that was stopped: its pod, and the city's other pods that were not up.
        self.stops: list[tuple[str, list[str]]] = []
        self.stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def write_kubectl_wrapper(self, file: Path, kubectl: Path) -> None:
        paths = {"kubectl": kubectl, "launchers": self.launchers}
        quoted = {name: shlex.quote(str(path)) for name, path in paths.items()}
        file.write_text(KUBECTL_WRAPPER.format(**quoted))
        file.chmod(0o755)

    def _run(self) -> None:
        while not self.stopping.wait(POLL_INTERVAL_SECONDS):
            try:
                for manifest in self.api.request("GET", f"{NAMESPACE}/pods")["items"]:
                    name, uid = manifest["metadata"]["name"], manifest["metadata"]["uid"]
                    if name in self.pods and self.pods[name].uid == uid:
                        self.pods[name].manifest = manifest
                    else:
                        self.pods[name] = Pod(self, manifest)
                self.image.set_hosts(host_lines(self.api.request("GET", ENDPOINT_SLICES)["items"]))
            except OSError as error:
                self.log(f"cannot list the pods: {error}")

    def log(self, line: str) -> None:
        with (self.work / "kubelet.log").open("a") as log:
            print(time.strftime("%T"), line, file=log)

    def stop(self) -> None:
        self.stopping.set()
        self._thread.join()
        for pod in self.pods.values():
            pod.thread.join()


class Pod:
    """Runs one pod on a machine of its own, until the pod is deleted."""

    def __init__(self, kubelet: Kubelet, manifest: Any) -> None:
        self._kubelet, self._api, self.manifest = kubelet, kubelet.api, manifest
        self.name: str = manifest["metadata"]["name"]
        self.uid: str = manifest["metadata"]["uid"]
        self.city: str | None = manifest["metadata"]["labels"].get("city")
        self._url = f"{NAMESPACE}/pods/{self.name}"
        self._container = manifest["spec"]["containers"][0]
        self._network_namespace, self._address = kubelet.network.attach()
        self.volumes: PodVolumes | None = None
        self._process: subprocess.Popen[bytes] | None = None
        self._lock = threading.Lock()
        self._is_halted = False
        self._next_start = self._next_probe = 0.0
        self._failed_probes = 0
        self._reported_ready: bool | None = None
        self._was_ready_since_start = False
        self._is_scheduled = False
        self.starts = 0
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def halt(self) -> None:
        """Kills the container and disconnects the pod. The pod stays down until it is deleted."""
        with self._lock:
            self._is_halted = True
            self._kubelet.network.disconnect(self._network_namespace)
            self._kill()

    def is_up(self) -> bool:
        """Whether the container is running, has become ready, and is not being deleted."""
        is_deleted = "deletionTimestamp" in self.manifest["metadata"]
        return self._is_running() and self._was_ready_since_start and not is_deleted

    def _kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def _is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def _run(self) -> None:
        while not self._kubelet.stopping.wait(POLL_INTERVAL_SECONDS):
            try:
                with self._lock:
                    if "deletionTimestamp" in self.manifest["metadata"]:
                        self._terminate()
                        return
                    self._reconcile()
            except OSError as error:
                self._kubelet.log(f"{self.name}: {error}")
        self._kill()

    def _reconcile(self) -> None:
        if self.volumes is None:
            self.volumes = PodVolumes(self._api, self.manifest, self._kubelet.work)
        if not self._is_scheduled:
            self._schedule()
        if not self._is_running() and not self._is_halted and time.monotonic() > self._next_start:
            self._start(self.volumes)
        if time.monotonic() > self._next_probe:
            self.volumes.refresh()
            self._probe()

    def _schedule(self) -> None:
        machine = f"machine-{self.uid}"
        nodes = self._api.request("GET", "/api/v1/nodes")["items"]
        if all(node["metadata"]["name"] != machine for node in nodes):
            self._api.request("POST", "/api/v1/nodes", {"metadata": {"name": machine}})
        binding = {"metadata": {"name": self.name, "uid": self.uid}, "target": {"name": machine}}
        self._api.request("POST", f"{self._url}/binding", binding)
        self._is_scheduled = True

    def _start(self, volumes: PodVolumes) -> None:
        fields = {"metadata.name": self.name, "metadata.labels['city']": self.city or ""}
        environment = {
            entry["name"]: entry.get("value") or fields[entry["valueFrom"]["fieldRef"]["fieldPath"]]
            for entry in self._container["env"]
        }
        security = self.manifest["spec"]["securityContext"]
        launcher = ["nsenter", f"--net=/run/netns/{self._network_namespace}"]
        launcher += self._kubelet.image.launcher(
            volumes.mounts(self._container, environment),
            environment,
            read_only=self._container["securityContext"]["readOnlyRootFilesystem"],
            user=f"{security['runAsUser']}:{security['runAsGroup']}",
            working_directory=self._container.get("workingDir"),
        )
        (self._kubelet.launchers / self.name).write_text(f'exec {shlex.join(launcher)} "$@"\n')
        command = [*launcher, *self._container["command"], *self._container.get("args", [])]
        with (self._kubelet.work / f"{self.name}.log").open("a") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log)
        self._next_start = time.monotonic() + RESTART_DELAY_SECONDS
        self._was_ready_since_start = False
        self.starts += 1
        self._kubelet.log(f"{self.name}: started at {self._address}")

    def responds_to(self, probe_name: str) -> bool:
        """Runs one of the container's HTTP probes. Without that probe, a running pod passes."""
        if not self._is_running():
            return False
        if not (probe := self._container.get(probe_name)):
            return True
        ports = {port["name"]: port["containerPort"] for port in self._container["ports"]}
        url = f"http://{self._address}:{ports[probe['httpGet']['port']]}{probe['httpGet']['path']}"
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            opener.open(url, timeout=probe["timeoutSeconds"]).close()
        except OSError:
            return False
        return True

    def _probe(self) -> None:
        probe = self._container.get("readinessProbe", {})
        passed = self.responds_to("readinessProbe")
        self._was_ready_since_start |= passed
        self._failed_probes = 0 if passed else self._failed_probes + 1
        is_tolerated = self._is_running() and self._failed_probes < probe.get("failureThreshold", 1)
        is_ready = passed or (bool(self._reported_ready) and is_tolerated)
        if is_ready != self._reported_ready:
            status = {
                "phase": "Running",
                "podIP": self._address,
                "podIPs": [{"ip": self._address}],
                "conditions": [{"type": "Ready", "status": str(is_ready)}],
            }
            patch = {"metadata": {"uid": self.uid}, "status": status}
            self._api.request("PATCH", f"{self._url}/status", patch)
            self._reported_ready = is_ready
            self._kubelet.log(f"{self.name}: {'ready' if is_ready else 'not ready'}")
        self._next_probe = time.monotonic() + probe.get("periodSeconds", 5)

    def _terminate(self) -> None:
        if self._process and self._is_running():
            if self.city:
                others = [pod for pod in list(self._kubelet.pods.values()) if pod is not self]
                in_city = [pod for pod in others if pod.city == self.city]
                down = [pod.name for pod in in_city if not pod.is_up()]
                self._kubelet.stops.append((self.name, down))
            self._process.terminate()
            try:
                self._process.wait(self.manifest["spec"]["terminationGracePeriodSeconds"])
            except subprocess.TimeoutExpired:
                self._kill()
        (self._kubelet.launchers / self.name).unlink(missing_ok=True)
        self._kubelet.network.disconnect(self._network_namespace)
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}}
        self._api.request("DELETE", self._url, options)
        self._kubelet.log(f"{self.name}: deleted")
