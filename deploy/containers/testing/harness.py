"""Runs commands, waits for states and reports results."""

import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

CONTAINERS = Path(__file__).resolve().parent.parent
REPOSITORY = CONTAINERS.parent.parent
# Only a failing test waits this long, so the timeout is generous enough for an overloaded machine.
STATE_TIMEOUT_SECONDS = 300
ISOLATED = "CONTAINER_TEST_IS_ISOLATED"


class CommandError(Exception):
    """A command ended with an exit code other than 0."""


def run(*command: str | Path) -> str:
    """Returns the standard output of a command that must succeed."""
    done = subprocess.run(command, text=True, capture_output=True, stdin=subprocess.DEVNULL)
    if done.returncode:
        line = shlex.join(map(str, command))
        raise CommandError(f"{line}\nexit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def failure_of(action: Callable[[], object]) -> str:
    """Returns the error text of an action that must fail."""
    try:
        output = action()
    except CommandError as error:
        return str(error)
    raise AssertionError(f"the command should have failed, but it printed:\n{output}")


def wait_for(state: str, is_reached: Callable[[], object]) -> None:
    """Polls until `is_reached` returns a true value. A failed command counts as "not yet"."""
    deadline = time.monotonic() + STATE_TIMEOUT_SECONDS
    while True:
        last_error = None
        try:
            if is_reached():
                return
        except (CommandError, OSError) as error:
            last_error = error
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting until {state}") from last_error
        time.sleep(0.5)


def isolate() -> Path:
    """Restarts this program in new network, mount and PID namespaces, and returns a clean Debian.

    The network has no route to the outside, and every child process ends with this program.
    """
    if ISOLATED not in os.environ:
        os.environ[ISOLATED] = run(REPOSITORY / ".ci/setup-debian").strip()
        unshare = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp(unshare[0], [*unshare, sys.executable, *sys.argv])
    run("ip", "link", "set", "lo", "up")
    return Path(os.environ[ISOLATED])


def run_tests(*tests: Callable[[], None]) -> None:
    """Runs tests in order and stops at the first failure, because each builds on the one before."""
    for test in tests:
        print(f"test {test.__name__.replace('_', ' ')} ... ", end="", flush=True)
        try:
            test()
        except BaseException:
            print("FAILED", flush=True)
            raise
        print("ok", flush=True)
    print(f"\n{len(tests)} passed, 0 failed")


def print_log_tails(directory: Path) -> None:
    for log in sorted(directory.glob("*.log")):
        lines = log.read_text(errors="replace").splitlines()[-15:]
        print(f"--- {log.name}", *lines, sep="\n", file=sys.stderr)
