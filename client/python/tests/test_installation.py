"""pip installs the library from source, and a program with its own stubs can move to it."""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from mocks import Nodes

from carbon_registry.v1.cash_pb2 import ListBanksReply

ROOT = Path(__file__).parents[3]
WITH_OWN_STUB = """
import sys
from carbon_registry import Identity, Registry
from carbon_registry.v1 import cash_pb2
from registry.v1.cash_pb2_grpc import CashServiceStub
with Registry(sys.argv[1], Identity.from_pki(".", "bank-102")) as registry:
    request = cash_pb2.ListBanksRequest()
    print(registry.call(lambda channel: CashServiceStub(channel).ListBanks, request).stamp.log_index)
"""


def run(folder: Path, *command: object, **environment: str) -> str:
    words = [str(word) for word in command]
    return subprocess.check_output(words, cwd=folder, env=os.environ | environment, text=True)


def git_url(folder: Path) -> str:
    """Commits the parts of the working tree that the build needs to a new repository."""
    for part in ("client/python", "proto"):
        shutil.copytree(ROOT / part, folder / part)
    for file in ("Cargo.toml", "LICENSE"):
        shutil.copy(ROOT / file, folder)
    author = "-c user.name=test -c user.email=test@example.com"
    for command in ("init --quiet", "add .", f"{author} commit --quiet --message test"):
        run(folder, "git", *command.split())
    return f"git+{folder.as_uri()}#subdirectory=client/python"


def source_distribution(folder: Path) -> str:
    run(ROOT, "client/python/build", folder)
    [archive] = folder.glob("*.tar.gz")
    return str(archive)


@pytest.mark.parametrize("source", [git_url, source_distribution])
def test_pip_builds_a_complete_package(tmp_path: Path, source: Callable[[Path], str]) -> None:
    requirement, installed = source(tmp_path / "source"), tmp_path / "installed"
    # pip must fetch the build's tools itself, so it does not get this test's packages.
    pip = [sys.executable, "-m", "pip", "install", "--quiet", "--no-cache-dir", "--no-deps"]
    run(tmp_path, *pip, "--target", installed, requirement, PYTHONPATH="")
    program = "import carbon_registry.aio as it; print(it.__file__)"
    path = f"{installed}{os.pathsep}{os.environ['PYTHONPATH']}"
    assert run(tmp_path, sys.executable, "-c", program, PYTHONPATH=path).startswith(str(installed))


def test_a_generated_stub_works_after_the_documented_change(nodes: Nodes, tmp_path: Path) -> None:
    protoc = [sys.executable, "-m", "grpc_tools.protoc", f"-I{ROOT}/proto", "--grpc_python_out=."]
    run(tmp_path, *protoc, "registry/v1/cash.proto")
    stub = tmp_path / "registry" / "v1" / "cash_pb2_grpc.py"
    stub.write_text(
        re.sub(r"(?m)^from registry\.v1 ", "from carbon_registry.v1 ", stub.read_text())
    )
    nodes.authority.identity("bank-102")
    node = nodes.start(ListBanksReply(stamp={"log_index": 7}))
    assert run(tmp_path, sys.executable, "-c", WITH_OWN_STUB, node.address) == "7\n"
