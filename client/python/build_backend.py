"""Builds the wheel and the source distribution from a clone of the repository (PEP 517).

It copies the sources, adds the generated code and the version, and lets Flit pack that copy. The
source distribution contains the generated code, so it needs neither the protos nor this file.
"""

import re
import shutil
import tomllib
from collections.abc import Iterator
from contextlib import chdir, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from flit_core import buildapi

import generate

LIBRARY = Path(__file__).resolve().parent
ROOT = LIBRARY.parents[1]
FLIT = """[build-system]
requires = ["flit_core>=3.11,<5"]
build-backend = "flit_core.buildapi"
"""


@contextmanager
def _in_complete_copy() -> Iterator[None]:
    if not (ROOT / "proto" / "registry").is_dir():
        raise RuntimeError(
            f"{LIBRARY} is not in a clone of the registry, whose protos it needs: install from "
            "the git URL, or from a release's wheel or source distribution"
        )
    workspace = tomllib.loads((ROOT / "Cargo.toml").read_text("utf-8"))["workspace"]
    project = (LIBRARY / "pyproject.toml").read_text("utf-8")
    with TemporaryDirectory() as folder, chdir(folder):
        shutil.copy(ROOT / "LICENSE", ".")
        shutil.copytree(LIBRARY / "src", "src", ignore=shutil.ignore_patterns("__pycache__"))
        Path("pyproject.toml").write_text(re.sub(r"(?s)^.*?\n(?=\n\[project])", FLIT, project))
        package = Path("src", "carbon_registry")
        with (package / "__init__.py").open("a", encoding="utf-8") as module:
            module.write(f'\n__version__ = "{workspace["package"]["version"]}"\n')
        generate.main(ROOT / "proto", package)
        yield


def build_wheel(
    wheel_directory: str, config_settings: object = None, metadata_directory: object = None
) -> str:
    target = str(Path(wheel_directory).resolve())
    with _in_complete_copy():
        return str(buildapi.build_wheel(target))


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    target = str(Path(sdist_directory).resolve())
    with _in_complete_copy():
        return str(buildapi.build_sdist(target))
