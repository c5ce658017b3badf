"""The complete programs on the Python library's page, against the sandbox."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from decimal import Decimal
from itertools import takewhile
from pathlib import Path

import pytest

PAGE = Path(__file__).parents[3] / "docs/integration/python.md"
REGISTRYCTL = Path(os.environ["REGISTRY_PROGRAMS"]) / "registryctl"
DOCUMENTED_ADDRESS = "127.0.0.1:7190"


@dataclass
class Sandbox:
    parent_folder: Path
    address: str

    def balance_of_first_account(self) -> Decimal:
        # The sandbox's script hides the user's own contexts and connection variables.
        script = (
            '. registry-sandbox/env.sh && "$0" --context sandbox --as auditor-1'
            " account get --account=1 --output=json"
        )
        command = ["sh", "-c", script, str(REGISTRYCTL)]
        account = subprocess.check_output(command, cwd=self.parent_folder)
        return Decimal(json.loads(account)["cash"][0]["available_yuan"])


@pytest.fixture
def sandbox(tmp_path: Path) -> Iterator[Sandbox]:
    command = [str(REGISTRYCTL), "sandbox", "--port=0", "--output=json"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout
            # The output stays open, so only the closing brace marks the object's end.
            lines = takewhile(lambda line: line != b"}\n", process.stdout)
            yield Sandbox(tmp_path, json.loads(b"".join(lines) + b"}")["endpoint"])
        finally:
            process.terminate()


def program_under(heading: str) -> str:
    """Returns the first Python program after a heading of the page."""
    section = PAGE.read_text(encoding="utf-8").split(f"\n## {heading}\n")[1]
    return re.split(r"```(?:python)?\n", section)[1]


@pytest.mark.parametrize(
    ("heading", "payment"), [("A first program", "1200.29"), ("asyncio", "300.00")]
)
def test_a_program_books_its_payment_once_when_it_runs_twice(
    sandbox: Sandbox, heading: str, payment: str
) -> None:
    program = program_under(heading)
    assert DOCUMENTED_ADDRESS in program
    program = program.replace(DOCUMENTED_ADDRESS, sandbox.address)
    expected = sandbox.balance_of_first_account() + Decimal(payment)
    for _ in range(2):
        command = [sys.executable, "-c", program]
        subprocess.run(command, cwd=sandbox.parent_folder, check=True)
        assert sandbox.balance_of_first_account() == expected
