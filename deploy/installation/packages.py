"""Builds the Debian packages that the test installs."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from checks import require
from pages import REPOSITORY

PROGRAMS = ("registry-node", "registryctl")
# Lower than every real version, so that apt treats the previous release as older even when the
# version in Cargo.toml has not been raised since.
PREVIOUS_VERSION = "0.0.1"


@dataclass(frozen=True)
class Release:
    folder: Path
    version: str

    def package(self, program: str) -> Path:
        return self.folder / f"{program}_{self.version}_amd64.deb"


def _find(folder: Path) -> Release | None:
    packages = list(folder.glob("registry-node_*_amd64.deb"))
    require(len(packages) <= 1, f"{folder} has packages of several versions")
    return Release(folder, packages[0].name.split("_")[1]) if packages else None


def release(programs: Path, work: Path, commit: str | None = None) -> Release:
    """Packs the programs, unless their folder already holds packages.

    The programs of an earlier commit are packed with that commit's scripts, unit and examples.
    """
    if packed := _find(programs):
        return packed
    stripped = work / "programs"
    stripped.mkdir(parents=True)
    for program in PROGRAMS:
        subprocess.run(["strip", "-o", stripped / program, programs / program], check=True)
    source, version = REPOSITORY, []
    if commit:
        source, version = work / "source", [PREVIOUS_VERSION]
        source.mkdir()
        archive = subprocess.check_output(["git", "-C", REPOSITORY, "archive", commit])
        subprocess.run(["tar", "-x", "-C", source], input=archive, check=True)
    subprocess.run(
        [source / "deploy/packages/build", stripped, work / "packages", *version],
        env=os.environ | {"QUICK": "1", "ONLY_DEBIAN": "1", "SOURCE_DATE_EPOCH": "1700000000"},
        stdout=subprocess.DEVNULL,
        check=True,
    )
    packed = _find(work / "packages")
    if packed is None:
        raise RuntimeError(f"deploy/packages/build made no package of {programs}")
    return packed
