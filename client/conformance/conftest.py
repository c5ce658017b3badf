"""The suite's command line, its cluster and its report."""

import os
import re
import shlex
import shutil
import signal
from collections.abc import Iterator
from contextlib import ExitStack
from functools import cache
from pathlib import Path

# gRPC reads these when it is imported. It would log each refused TLS handshake.
os.environ.setdefault("GRPC_VERBOSITY", "NONE")
os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "0")

import pytest
from selftest.flaws import FLAWS, plain_driver
from suite.checks import CHECKS
from suite.cluster import Cluster, SuiteError
from suite.runner import Check, Client, Verdicts, run_check
from suite.world import World

COMMANDS = pytest.StashKey[dict[str, list[str]]]()
PROGRAMS = pytest.StashKey[Path]()


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("conformance")
    group.addoption(
        "--driver",
        action="append",
        default=[],
        metavar="NAME=COMMAND",
        help="A client to test, and the command line of its driver. Can be repeated.",
    )
    group.addoption(
        "--programs",
        metavar="DIR",
        help="Folder of registry-node and registryctl. Default: found in PATH.",
    )
    group.addoption(
        "--self-test",
        action="store_true",
        help="Also check that the suite catches drivers that have one flaw each.",
    )


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("help"):
        return
    config.stash[COMMANDS] = driver_commands(config)
    config.stash[PROGRAMS] = find_programs(config.getoption("programs"))
    # Stop the nodes when the suite is terminated, as after Ctrl-C.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def driver_commands(config: pytest.Config) -> dict[str, list[str]]:
    commands = {"plain": plain_driver()} if config.getoption("self_test") else {}
    for option in config.getoption("driver"):
        name, _, command = option.partition("=")
        try:
            words = shlex.split(command)
        except ValueError as error:
            raise pytest.UsageError(f"--driver {option!r}: {error}") from None
        if not re.fullmatch(r"[A-Za-z0-9_]+", name) or not words or name in commands:
            raise pytest.UsageError(
                f"--driver {option!r}: give a unique name of letters and digits, and a "
                "command, such as --driver='mine=java -jar driver.jar'"
            )
        if not shutil.which(words[0]):
            raise pytest.UsageError(
                f"--driver {option!r}: {words[0]} is not an executable file, "
                "and is not in PATH"
            )
        commands[name] = words
    if not commands:
        raise pytest.UsageError("no client to test: add --driver='NAME=COMMAND'")
    return commands


def find_programs(option: str | None) -> Path:
    folder = Path(option or Path(shutil.which("registry-node") or ".").parent).resolve()
    for program in ("registry-node", "registryctl"):
        if not os.access(folder / program, os.X_OK):
            raise pytest.UsageError(
                f"{program} is not in {folder}: give the folder that contains "
                "registry-node and registryctl with --programs=DIR"
            )
    return folder


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Makes one test for each check and client, and one for each flaw."""
    flaws = FLAWS if metafunc.config.getoption("self_test") else {}
    cases = []
    for check in CHECKS:
        names = list(metafunc.config.stash[COMMANDS])
        names += [name for name, flaw in flaws.items() if flaw.check == check.__name__]
        cases += [pytest.param(check, n, id=f"{check.__name__}-{n}") for n in names]
    metafunc.parametrize(("check", "client"), cases)


@pytest.fixture(scope="session")
def verdicts(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Verdicts]:
    """Runs a check once, for all of its selected clients, when a test first needs it."""
    folder, stash = tmp_path_factory.mktemp("conformance"), request.config.stash
    selected = [
        (item.callspec.params["check"], str(item.callspec.params["client"]))
        for item in request.session.items
        if isinstance(item, pytest.Function)
    ]
    clients = {
        name: Client(name, stash[COMMANDS].get(name) or plain_driver(name), folder)
        for name in {name for _, name in selected}
    }
    with ExitStack() as cleanup:
        cluster = cleanup.enter_context(Cluster(stash[PROGRAMS], folder / "two-cities"))
        for client in clients.values():
            cleanup.callback(client.kill)
        cluster.bootstrap()
        world = World(cluster)
        world.market.populate()

        @cache
        def run(check: Check) -> dict[str, str] | SuiteError:
            names = [
                name for selected_check, name in selected if selected_check is check
            ]
            try:
                return run_check(check, world, [clients[name] for name in names])
            except SuiteError as error:
                return error
            finally:
                for name in FLAWS.keys() & names:
                    clients[name].kill()

        yield run


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Prints a table with a row for each check and a column for each client."""
    results = {
        report.nodeid.partition("[")[2].rstrip("]"): word
        for status, word in (("passed", "pass"), ("failed", "FAIL"), ("error", "error"))
        for report in terminalreporter.stats.get(status, [])
    }
    if not results:
        return
    names = list(terminalreporter.config.stash[COMMANDS])

    def write_row(title: str, cells: list[str]) -> None:
        row = title.ljust(28) + "".join(
            cell.ljust(max(len(name), 5) + 2)
            for cell, name in zip(cells, names, strict=True)
        )
        terminalreporter.write_line(row.rstrip(), red="FAIL" in cells)

    terminalreporter.section("conformance")
    write_row("check", names)
    for check in CHECKS:
        cells = [results.get(f"{check.__name__}-{name}", "-") for name in names]
        write_row(check.__name__, cells)
    flaws = [results.get(f"{flaw.check}-{name}") for name, flaw in FLAWS.items()]
    if tried := len(flaws) - flaws.count(None):
        caught = flaws.count("pass")
        terminalreporter.write_line(
            f"The suite caught {caught} of {tried} flawed drivers."
        )
