"""The installed wheel covers the protos, and its types reach the programs that use it."""

import re
import subprocess
import sys
from importlib.metadata import version
from pathlib import Path

import carbon_registry
from carbon_registry import services

ROOT = Path(__file__).parents[3]


def test_every_call_in_the_protos_has_a_method() -> None:
    protos = "".join(path.read_text("utf-8") for path in ROOT.glob("proto/registry/v1/*.proto"))
    missing = [
        call
        for service, body in re.findall(r"(?ms)^service (\w+) \{(.*?)^\}", protos)
        for call in re.findall(r"rpc (\w+)\(", body)
        if not hasattr(getattr(services, service), re.sub(r"\B([A-Z])", r"_\1", call).lower())
    ]
    # `submit_trades` chooses this call if the identity has a signer.
    assert missing == ["SubmitSignedTrades"]


def test_the_wheel_has_the_version_of_the_workspace() -> None:
    assert version("carbon-registry") == vars(carbon_registry)["__version__"]
    assert f'\nversion = "{version("carbon-registry")}"\n' in (ROOT / "Cargo.toml").read_text()


def test_a_type_checker_refuses_a_float_amount_and_a_misspelled_field(tmp_path: Path) -> None:
    program = """
from carbon_registry import Registry
def book(registry: Registry) -> None:
    registry.cash.deposit(amount_yuan="1.50").balance.available_yuan
    registry.cash.deposit(amount_yuan=1.5)
    registry.cash.deposit().balanse
"""
    command = [sys.executable, "-m", "mypy", "--strict", "-c", program]
    report = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert re.findall(r":(\d+): error", report.stdout) == ["5", "6"], report.stdout
