"""Reads the named code blocks of docs/operation/containers.md, so that the tests can run them."""

import re
import textwrap
from pathlib import Path

from .harness import REPOSITORY

# The name follows the language in the opening fence, where Markdown renderers ignore it.
NAMED_BLOCK = re.compile(r"^ *```\w+ (\S+)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)


class Page:
    def __init__(self) -> None:
        text = (REPOSITORY / "docs/operation/containers.md").read_text()
        self._blocks = {name: textwrap.dedent(body) for name, body in NAMED_BLOCK.findall(text)}
        self.unused = set(self._blocks)

    def block(self, name: str) -> str:
        self.unused.discard(name)
        return self._blocks[name]

    def apply_diff(self, name: str, file: Path) -> None:
        """Edits a file as a `diff` block shows."""
        lines = self.block(name).splitlines()
        before = "\n".join(line[1:] for line in lines if line[0] != "+")
        after = "\n".join(line[1:] for line in lines if line[0] != "-")
        replace_once(file, before, after)


def replace_once(file: Path, before: str, after: str) -> None:
    text = file.read_text()
    assert text.count(before) == 1, f"{file} must contain this text once:\n{before}"
    file.write_text(text.replace(before, after))
