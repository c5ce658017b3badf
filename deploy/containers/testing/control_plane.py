"""Starts a real Kubernetes control plane on loopback: etcd, API server and controller manager."""

import json
import secrets
import ssl
import subprocess
import urllib.request
from pathlib import Path
from typing import Any

from .harness import run, wait_for

API_SERVER = "https://127.0.0.1:6443"
ETCD = "http://127.0.0.1:2379"
CONTROLLERS = [
    "statefulset",
    "endpointslice",
    "disruption",
    "serviceaccount",
    "pvc-protection",
]


class ControlPlane:
    def __init__(self, programs: Path, work: Path, advertised_address: str) -> None:
        self._programs, self._work = programs, work
        self._processes: list[subprocess.Popen[bytes]] = []
        self._token = secrets.token_hex()
        self.kubeconfig = work / "kubeconfig"
        certificate, account_key = work / "certificates/apiserver.crt", work / "accounts.key"
        run("openssl", "genrsa", "-out", account_key, "2048")
        (work / "tokens").write_text(f"{self._token},admin,1,system:masters\n")
        self._write_kubeconfig(certificate)
        self._start(
            "etcd",
            f"--data-dir={work}/etcd",
            f"--listen-client-urls={ETCD}",
            f"--advertise-client-urls={ETCD}",
            "--listen-peer-urls=http://127.0.0.1:2380",
        )
        self._start(
            "kube-apiserver",
            f"--etcd-servers={ETCD}",
            f"--cert-dir={certificate.parent}",
            "--bind-address=127.0.0.1",
            f"--advertise-address={advertised_address}",
            "--endpoint-reconciler-type=none",
            f"--token-auth-file={work}/tokens",
            f"--service-account-key-file={account_key}",
            f"--service-account-signing-key-file={account_key}",
            "--service-account-issuer=test",
            "--service-cluster-ip-range=10.98.0.0/24",
        )
        wait_for("the API server is ready", lambda: self._connect(certificate))
        self._start(
            "kube-controller-manager",
            f"--kubeconfig={self.kubeconfig}",
            "--leader-elect=false",
            "--secure-port=0",
            f"--controllers={','.join(CONTROLLERS)}",
        )
        account = "/api/v1/namespaces/default/serviceaccounts/default"
        wait_for("the controllers are running", lambda: self.request("GET", account))

    def _write_kubeconfig(self, certificate: Path) -> None:
        cluster = {"server": API_SERVER, "certificate-authority": str(certificate)}
        configuration = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        self.kubeconfig.write_text(json.dumps(configuration))

    def _start(self, program: str, *flags: str) -> None:
        with (self._work / f"{program}.log").open("w") as log:
            command = [str(self._programs / program), *flags]
            self._processes.append(subprocess.Popen(command, stdout=log, stderr=log))

    def _connect(self, certificate: Path) -> Any:
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=certificate))
        self._opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)
        return self.request("GET", "/api/v1/namespaces/default")

    def request(self, method: str, path: str, body: object = None) -> Any:
        """Calls the API server. A status other than success raises `urllib.error.HTTPError`."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": kind}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(API_SERVER + path, data, headers, method=method)
        with self._opener.open(request, timeout=60) as response:
            return json.load(response)

    def stop(self) -> None:
        for process in self._processes:
            process.kill()
            process.wait()
