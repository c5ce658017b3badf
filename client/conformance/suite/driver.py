"""Talks to a driver, the program that connects a client under test to the suite."""

import json
import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path
from queue import Empty, Queue
from threading import Thread
from typing import IO, Any

from .cluster import WAIT_TIMEOUT_S

OUTCOMES = ("ok", "rejected", "unknown", "failed")
Result = dict[str, Any]


class Violation(Exception):
    """The client under test, or its driver, broke a rule."""


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise Violation(otherwise)


class Driver:
    """A driver's process. It starts at the first request, and again after `kill`.

    The file `log` receives the requests, the results and the driver's standard error.
    """

    def __init__(self, command: list[str], log: Path) -> None:
        self.log = log
        self._command = command
        self._process: subprocess.Popen[bytes] | None = None
        self._lines: Queue[bytes] = Queue()
        self._op = ""

    def call(self, op: str, **arguments: object) -> Result:
        self.send(op, **arguments)
        return self.result()

    def send(self, op: str, **arguments: object) -> None:
        process = self._process or self._start()
        line = json.dumps({"op": op, **arguments})
        self._op = op
        self.note(f"> {line}")
        assert process.stdin
        with suppress(BrokenPipeError):  # `receive` reports that the driver has exited.
            process.stdin.write(f"{line}\n".encode())

    def result(self) -> Result:
        result = self.receive()
        require(
            result.get("outcome") in OUTCOMES,
            f"the result of `{self._op}` needs an `outcome` of {OUTCOMES}: {result}",
        )
        return result

    def receive(self) -> Result:
        """Returns the next line of output, which is a result or an event."""
        try:
            line = self._lines.get(timeout=WAIT_TIMEOUT_S).decode(errors="replace")
        except Empty:
            raise Violation(
                f"no output for {WAIT_TIMEOUT_S} s after `{self._op}`: the client hangs, "
                "or the driver does not flush its output"
            ) from None
        require(line, f"the driver exited during `{self._op}`")
        self.note(f"< {line.rstrip()}")
        with suppress(ValueError):
            if isinstance(parsed := json.loads(line), dict):
                return parsed
        raise Violation(
            f"the driver's output {line!r} is not a JSON object: log to standard error"
        )

    def has_output(self) -> bool:
        return not self._lines.empty()

    def kill(self) -> None:
        """Ends the driver and its child processes without warning."""
        if process := self._process:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            assert process.stdin
            process.stdin.close()
            self.note("# the suite killed the driver")
        self._process = None

    def note(self, line: str) -> None:
        with self.log.open("a", encoding="utf-8") as log:
            print(line, file=log)

    def _start(self) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            try:
                self._process = subprocess.Popen(
                    self._command,
                    bufsize=0,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=log,
                    start_new_session=True,
                )
            except OSError as error:
                raise Violation(f"the driver cannot be started: {error}") from None
        self._lines = Queue()
        arguments = (self._process.stdout, self._lines)
        Thread(target=read_lines, args=arguments, daemon=True).start()
        return self._process


def read_lines(output: IO[bytes], lines: Queue[bytes]) -> None:
    """Queues each line, and an empty line at the end of the output."""
    with output:
        for line in output:
            lines.put(line)
    lines.put(b"")
