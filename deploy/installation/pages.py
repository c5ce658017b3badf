"""Reads commands and files out of the documentation, so that the test types what a reader would."""

import re
import textwrap
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from checks import Failure, require

REPOSITORY = Path(__file__).resolve().parents[2]
CODE_BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
PERSON = re.compile(r"(operator|registry officer) \d")


def substitute(text: str, values: Mapping[str, object]) -> str:
    """Replaces the page's example values and placeholders, as whole words and all in one pass."""
    if not values:
        return text
    words = "|".join(re.escape(word) for word in sorted(values, key=len, reverse=True))
    pattern = rf"(?<![A-Za-z0-9])(?:{words})(?![A-Za-z0-9])"
    return re.sub(pattern, lambda found: str(values[found[0]]), text)


@dataclass(frozen=True)
class Command:
    text: str
    source: str = "the test"
    # The certificate of the person whom the command's comment names, such as "operator-2".
    identity: str | None = None

    def filled(self, values: Mapping[str, object]) -> "Command":
        return Command(substitute(self.text, values), self.source, self.identity)

    def typed_by(self, identity: str) -> "Command":
        """For a command whose role is named in the page's prose instead of in a comment."""
        return Command(self.text, self.source, identity)


class Section:
    """The text between a heading and the next heading of any level."""

    def __init__(self, page: str, heading: str) -> None:
        self.source = f'docs/{page}.md, "{heading}"'
        lines: list[str] = []
        in_code = in_section = False
        for line in (REPOSITORY / "docs" / f"{page}.md").read_text(encoding="utf-8").splitlines():
            in_code ^= line.lstrip().startswith("```")
            if line.startswith("#") and not in_code:
                in_section = line.lstrip("# ") == heading
            elif in_section:
                lines.append(line)
        require(lines, f"{self.source} does not exist")
        self.text = "\n".join(lines)

    def _blocks(self, *languages: str) -> list[str]:
        blocks = CODE_BLOCK.findall(self.text)
        return [textwrap.dedent(body) for language, body in blocks if language in languages]

    def _commands(self) -> list[Command]:
        commands = []
        for line in "".join(self._blocks("sh", "")).replace("\\\n", " ").splitlines():
            text, _, comment = f" {line}".partition(" # ")
            person = PERSON.match(comment)
            identity = person[0].replace(" ", "-") if person else None
            if text.strip():
                commands.append(Command(" ".join(text.split()), self.source, identity))
        return commands

    def commands(self, *fragments: str) -> list[Command]:
        """Returns all commands of the section, which must contain the fragments in this order.

        A command that is added, removed or moved fails the test until the test follows the page.
        """
        commands = self._commands()
        texts = [command.text for command in commands]
        if len(texts) != len(fragments) or any(f not in t for f, t in zip(fragments, texts)):
            raise Failure(f"{self.source} has the commands {texts}, the test expects {fragments}")
        return commands

    def command(self, fragment: str) -> Command:
        """Returns the first command with the fragment, for sections that offer alternatives."""
        for command in self._commands():
            if fragment in command.text:
                return command
        raise Failure(f"{self.source} has no command with {fragment!r}")

    def file(self, language: str) -> str:
        blocks = self._blocks(language)
        require(blocks, f"{self.source} has no {language} block")
        return blocks[0]

    def require_mention(self, text: str) -> None:
        """Guards an instruction that the page gives in prose and the test carries out."""
        require(text in self.text, f"{self.source} does not mention {text}")


def runbook(name: str, heading: str) -> Section:
    return Section(f"runbooks/{name}", heading)
