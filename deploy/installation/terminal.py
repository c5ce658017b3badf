"""A person's shell on a host."""

import json
import re
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from checks import Failure, eventually, require
from hosts import Host
from pages import Command

COMMAND_TIMEOUT = 600.0
REGISTRYCTL = re.compile(r"(runuser .* -- )?registryctl [^|>]*")
SHELL_SETTING = re.compile(r"(cd|export|umask) ")

Json = dict[str, Any]


class Job:
    """A command that has been started."""

    def __init__(self, host: Host, script: str, command: Command, transcript: Path) -> None:
        self._label = f"{host.name}$ {command.text}    # {command.identity or ''} {command.source}"
        self._transcript = transcript
        with tempfile.NamedTemporaryFile(dir=transcript.parent, delete=False) as output:
            self._output = Path(output.name)
            self._errors = self._output.with_suffix(".errors")
            with self._errors.open("wb") as errors:
                self._process = subprocess.Popen(
                    host.shell(script), stdin=subprocess.DEVNULL, stdout=output, stderr=errors
                )

    def await_note(self, pattern: str) -> re.Match[str]:
        """Waits until the running command prints the pattern on standard error."""

        def search() -> re.Match[str] | None:
            has_ended = self._process.poll() is not None
            found = re.search(pattern, self._errors.read_text())
            require(found or has_ended, f"{self._label}\nhas not printed {pattern}")
            return found

        found = eventually(search)
        if found is None:
            raise Failure(f"{self._label}\nended without printing {pattern}:\n{self.finish()}")
        return found

    def finish(self, *exit_codes: int) -> str:
        """Returns the standard output. The exit code must be 0, or one of the given codes."""
        try:
            code = self._process.wait(COMMAND_TIMEOUT)
        except subprocess.TimeoutExpired as timeout:
            raise Failure(f"{self._label}\ndid not end") from timeout
        output = self._output.read_text()
        record = f"{self._label}\n{output}{self._errors.read_text()}exit code {code}\n"
        self._output.unlink()
        self._errors.unlink()
        with self._transcript.open("a") as transcript:
            transcript.write(f"{time.strftime('%T')} {record}\n")
        require(code in (exit_codes or (0,)), record)
        return output


class Terminal:
    """Types commands unchanged, except that `registryctl` is asked for JSON."""

    def __init__(self, host: Host, transcript: Path) -> None:
        self.host = host
        self._transcript = transcript
        # Each command has a new shell, so `cd`, `export` and `umask` are repeated before it.
        self._settings: list[str] = []

    def start(self, command: Command | str) -> Job:
        command = Command(command) if isinstance(command, str) else command
        lines = list(self._settings)
        if command.identity:
            lines.append(f"export REGISTRY_IDENTITY=/root/pki/{command.identity}")
        is_registryctl = REGISTRYCTL.fullmatch(command.text)
        lines.append(f"{command.text} --output json" if is_registryctl else command.text)
        if SHELL_SETTING.match(command.text):
            self._settings.append(command.text)
        return Job(self.host, "\n".join(lines), command, self._transcript)

    def run(self, command: Command | str, *exit_codes: int) -> str:
        return self.start(command).finish(*exit_codes)

    def query(self, command: Command | str, *exit_codes: int) -> Json:
        """Runs `registryctl` and returns its response."""
        output = self.run(command, *exit_codes)
        try:
            response: Json = json.loads(output)
        except json.JSONDecodeError as error:
            raise Failure(f"{command} printed no JSON: {output!r}") from error
        return response
