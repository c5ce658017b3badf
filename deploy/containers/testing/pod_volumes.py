"""Simulates the volumes of a pod with directories."""

import base64
import os
import shutil
from pathlib import Path
from typing import Any

from .control_plane import ControlPlane
from .image import Mount

NAMESPACE = "/api/v1/namespaces/default"


class PodVolumes:
    def __init__(self, api: ControlPlane, pod: Any, work: Path) -> None:
        self._api, self._spec, self._work = api, pod["spec"], work
        self._directory = work / "pods" / pod["metadata"]["uid"]
        self._group: int = self._spec["securityContext"]["fsGroup"]
        self.paths = {volume["name"]: self._create(volume) for volume in self._spec["volumes"]}
        self.refresh()

    def _create(self, volume: Any) -> Path:
        path: Path = self._directory / volume["name"]
        if claim := volume.get("persistentVolumeClaim"):
            found = self._api.request(
                "GET", f"{NAMESPACE}/persistentvolumeclaims/{claim['claimName']}"
            )
            if "deletionTimestamp" in found["metadata"]:
                raise FileNotFoundError(f"the claim {claim['claimName']} is being deleted")
            # The data lives exactly as long as the claim.
            path = self._work / "claims" / found["metadata"]["uid"]
        path.mkdir(parents=True, exist_ok=True)
        os.chown(path, 0, self._group)
        path.chmod(0o2775)
        return path

    def refresh(self) -> None:
        """Writes the current contents of the pod's Secrets and ConfigMaps into their volumes."""
        for volume in self._spec["volumes"]:
            if source := volume.get("secret"):
                found = self._api.request("GET", f"{NAMESPACE}/secrets/{source['secretName']}")
                data = {key: base64.b64decode(text) for key, text in found["data"].items()}
            elif source := volume.get("configMap"):
                found = self._api.request("GET", f"{NAMESPACE}/configmaps/{source['name']}")
                data = {key: text.encode() for key, text in found["data"].items()}
            else:
                continue
            if items := source.get("items"):
                data = {item["path"]: data[item["key"]] for item in items if item["key"] in data}
            self._write(self.paths[volume["name"]], data, source["defaultMode"])

    def _write(self, directory: Path, files: dict[str, bytes], mode: int) -> None:
        for file in directory.iterdir():
            if file.name not in files:
                file.unlink()
        for name, content in files.items():
            file, draft = directory / name, self._directory / "draft"
            if not file.exists() or file.read_bytes() != content:
                draft.write_bytes(content)
                os.chown(draft, 0, self._group)
                draft.chmod(mode)
                draft.replace(file)

    def mounts(self, container: Any, environment: dict[str, str]) -> list[Mount]:
        """Returns a container's mounts. As in Kubernetes, a `subPath` file is never updated."""
        projected = {
            volume["name"]
            for volume in self._spec["volumes"]
            if "secret" in volume or "configMap" in volume
        }
        mounts = []
        for index, mount in enumerate(container["volumeMounts"]):
            source = self.paths[mount["name"]]
            if sub_path := mount.get("subPath") or mount.get("subPathExpr"):
                for name, value in environment.items():
                    sub_path = sub_path.replace(f"$({name})", value)
                source = shutil.copy(source / sub_path, self._directory / f"sub-path-{index}")
                os.chown(source, 0, self._group)
            mounts.append(Mount(source, mount["mountPath"], mount["name"] in projected))
        return mounts
