"""Runs a program in a pseudo-terminal, which wine presents as a Windows console."""

import fcntl
import os
import pty
import re
import signal
import struct
import subprocess
import termios
import threading
from contextlib import suppress

from harness import TIMEOUT_S, WORK, wait_for

# Wine draws a run of spaces by moving the cursor.
CURSOR_FORWARD = re.compile(r"\x1b\[\d*C")
ESCAPE_SEQUENCE = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


class Terminal:
    def __init__(self, command: list[str], environment: dict[str, str]) -> None:
        self.keyboard, device = pty.openpty()
        fcntl.ioctl(device, termios.TIOCSWINSZ, struct.pack("HHHH", 200, 400, 0, 0))
        self.output = b""
        self.process = subprocess.Popen(
            ["setsid", "--ctty", *command],
            env=environment,
            cwd=WORK,
            stdin=device,
            stdout=device,
            stderr=device,
        )
        os.close(device)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        with suppress(OSError):
            while data := os.read(self.keyboard, 65536):
                self.output += data

    def text(self) -> str:
        return ESCAPE_SEQUENCE.sub(
            "", CURSOR_FORWARD.sub(" ", self.output.decode(errors="replace"))
        )

    def expect(self, pattern: str) -> str:
        """Waits until the output matches the pattern, and returns the matching text."""
        with suppress(AssertionError):
            wait_for(pattern, lambda: re.search(pattern, self.text()) or not self.reader.is_alive())
        match = re.search(pattern, self.text())
        if not match:
            raise AssertionError(f"{pattern} does not appear in:\n{self.text()}")
        return match[0]

    def press(self, keys: str) -> None:
        os.write(self.keyboard, keys.encode())

    def exit_code(self) -> int:
        return self.process.wait(TIMEOUT_S)

    def close(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
        os.close(self.keyboard)
