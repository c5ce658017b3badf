"""Runs a check for all clients concurrently, so that they share each fault."""

from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .cluster import SuiteError
from .driver import Driver, Violation
from .trial import Steps, Trial
from .world import World

# A check that affects the whole cluster is a generator. It yields a method of `World`,
# and continues after the runner has called that method once for all clients.
Check = Callable[[Trial], Steps | None]
# Returns the violations that a check found, or the error that prevented the check.
Verdicts = Callable[[Check], dict[str, str] | SuiteError]


class Client:
    """A client under test, with the two processes of its driver."""

    def __init__(self, name: str, command: list[str], folder: Path) -> None:
        self.name, self.folder = name, folder / name
        self.folder.mkdir(parents=True)
        self.driver = Driver(command, self.folder / "driver.log")
        self.reader = Driver(command, self.folder / "driver.log")

    def kill(self) -> None:
        self.driver.kill()
        self.reader.kill()


def run_check(check: Check, world: World, clients: list[Client]) -> dict[str, str]:
    """Returns the broken rule of each client that failed, by the client's name."""
    violations: dict[str, str] = {}

    def steps(client: Client) -> Generator[Callable[[World], None], None, None]:
        client.driver.note(f"# check {check.__name__}")
        folder = client.folder / check.__name__
        trial = Trial(world, client.driver, client.reader, folder)
        with trial.cleanup:
            try:
                yield from check(trial) or ()
            except Violation as violation:
                violations[client.name] = f"{violation}\nLog: {client.driver.log}"
                client.kill()  # It may be in the middle of a request.

    world.heal()
    running = [steps(client) for client in clients]
    pool = ThreadPoolExecutor(len(clients))
    try:
        while shared := set(pool.map(lambda it: next(it, None), running)) - {None}:
            step = shared.pop()
            if shared or step is None:
                raise SuiteError(f"the clients disagree on a step of {check.__name__}")
            step(world)
    except BaseException:
        for client in clients:
            client.kill()
        raise
    finally:
        pool.shutdown()
        for unfinished in running:
            unfinished.close()
        world.stop_extra_nodes()
    return violations
