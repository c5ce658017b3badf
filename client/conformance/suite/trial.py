"""One client's run through one check, with the steps that the checks share."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from decimal import Decimal, InvalidOperation
from pathlib import Path

from .cluster import OFFICER, WAIT_TIMEOUT_S, SuiteError, wait_until
from .driver import Driver, Result, Violation, require
from .lossy import Fault, LossyNodes
from .market import BANK
from .world import World

DEPOSITOR = f"bank-{BANK}"
AMOUNT = Decimal("10.01")
ATTEMPT_TIMEOUT_S = 2
# For calls that must succeed. It ends before the suite stops waiting for the driver.
LONG_CALL_TIMEOUT_S = WAIT_TIMEOUT_S - 30
# For calls that cannot succeed.
SHORT_CALL_TIMEOUT_S = 3

Steps = Iterator[Callable[[World], None]]


class Trial:
    """Has an account of its own, so its balance shows how often a client has booked.

    `driver` makes the calls. `reader` is a second process, for feeds.
    """

    def __init__(
        self, world: World, driver: Driver, reader: Driver, folder: Path
    ) -> None:
        self.world, self.cluster, self.market = world, world.cluster, world.market
        self.driver, self.reader, self.folder = driver, reader, folder
        self.account = self.market.open_account()
        self.cleanup = ExitStack()
        self._received: list[int] = []
        (folder / "state").mkdir(parents=True)
        (folder / "reader-state").mkdir()

    def proxies(
        self, nodes: list[str] | None = None, certificate: bytes | None = None
    ) -> LossyNodes:
        nodes = nodes or self.cluster.addresses
        lossy = LossyNodes(nodes, self.cluster.pki, certificate=certificate)
        return self.cleanup.enter_context(lossy)

    def leader_first(self) -> list[str]:
        leader = self.world.leader.address
        return sorted(self.cluster.addresses, key=lambda address: address != leader)

    def try_open(
        self,
        endpoints: list[str],
        timeout_s: int = LONG_CALL_TIMEOUT_S,
        *,
        driver: Driver | None = None,
        user: str = DEPOSITOR,
        cert: Path | None = None,
        signing_key: Path | None = None,
    ) -> Result:
        users = self.cluster.pki / "users"
        return (driver or self.driver).call(
            "open",
            endpoints=endpoints,
            ca=str(self.cluster.pki / "client-ca.pem"),
            cert=str(cert or users / f"{user}.pem"),
            key=str(users / f"{user}.key"),
            signing_key=signing_key and str(signing_key),
            state_dir=str(self.folder / ("reader-state" if driver else "state")),
            attempt_timeout_ms=ATTEMPT_TIMEOUT_S * 1000,
            call_timeout_ms=timeout_s * 1000,
        )

    def open(
        self,
        endpoints: list[str],
        timeout_s: int = LONG_CALL_TIMEOUT_S,
        *,
        user: str = DEPOSITOR,
    ) -> None:
        expect_ok(self.try_open(endpoints, timeout_s, user=user), "`open`")

    def payment(self, name: str) -> str:
        """Makes a payment's name unique among all clients and checks."""
        return f"{name}-{self.account}"

    def send_deposit(self, name: str, amount: object = AMOUNT) -> None:
        self.driver.send(
            "deposit",
            payment=self.payment(name),
            account_id=self.account,
            bank_id=BANK,
            amount_yuan=str(amount),
        )

    def deposit(self, name: str, amount: object = AMOUNT) -> Result:
        self.send_deposit(name, amount)
        return self.driver.result()

    def deposit_in_doubt(
        self, name: str, lossy: LossyNodes, faults: list[Fault]
    ) -> Result:
        """Makes a deposit that the ledger books, with `faults` as its only responses."""
        for timeout_s in (SHORT_CALL_TIMEOUT_S, 10, 30, LONG_CALL_TIMEOUT_S):
            lossy.faults["Deposit"], injected = list(faults), len(lossy.injected)
            self.open(lossy.addresses, timeout_s)
            result = self.deposit(name)
            # On a busy machine, the call can end before it has reached the leader.
            if len(lossy.injected) > injected:
                return result
        raise Violation(f"the deposit never reached the leader: {result}")

    def await_fault(self, lossy: LossyNodes, driver: Driver, count: int = 1) -> None:
        """Waits until `count` responses are lost, or the driver has written a line."""
        try:
            wait_until(lambda: len(lossy.injected) >= count or driver.has_output(), "")
        except SuiteError:
            raise Violation("the client's call never reached a node") from None

    def read_balance(self) -> Result:
        return self.driver.call("balance", account_id=self.account, bank_id=BANK)

    def expect_bookings(self, count: int) -> None:
        """Checks the ledger with registryctl, without the client under test."""
        booked = self.market.balance(self.account) / AMOUNT
        require(
            booked == count,
            f"the ledger has {booked:.4g} bookings, but must have {count}",
        )

    def book(self) -> None:
        """Adds one event to the account, without the client under test."""
        self.market.deposit(self.account, str(AMOUNT))

    def events(self) -> list[int]:
        listed = self.market.events("--account", self.account)
        return [int(event["event"]) for event in listed]

    def watch(self, endpoints: list[str], more: int) -> None:
        """Starts a feed of the account's existing events and of `more` new events."""
        expect_ok(self.try_open(endpoints, driver=self.reader, user=OFFICER), "`open`")
        count = len(self.events()) + more
        self.reader.send("watch", account_id=self.account, after_event=0, count=count)
        self.expect_feed_complete()

    def expect_feed_complete(self) -> None:
        """Reads the feed up to the account's last event, and compares it with the journal."""
        journal = self.events()
        while len(self._received) < len(journal):
            line = self.reader.receive()
            require("event" in line, f"the feed ended instead of resuming: {line}")
            event, due = line["event"], journal[len(self._received)]
            require(event not in self._received, f"the feed repeated event {event}")
            require(event == due, f"the feed skipped event {due}, and sent {event!r}")
            self._received.append(event)

    def expect_feed_ends(self) -> None:
        self.expect_feed_complete()
        expect_ok(self.reader.result(), "the feed")


def expect_ok(result: Result, what: str) -> None:
    require(result["outcome"] == "ok", f"{what} must succeed, but gave {result}")


def expect_unknown(result: Result, situation: str) -> None:
    require(
        result["outcome"] == "unknown",
        f"{situation}, so the outcome must be `unknown`, but it was {result}",
    )


def expect_refusal(result: Result, reason: str, what: str) -> None:
    require(
        result.get("outcome") in ("rejected", "failed")
        and result.get("reason") == reason,
        f"{what} must be refused with {reason}, but gave {result}",
    )


def expect_amount(result: Result, amount: Decimal, what: str) -> None:
    expect_ok(result, what)
    reported = result.get("available_yuan")
    try:
        is_exact = isinstance(reported, str) and Decimal(reported) == amount
    except InvalidOperation:
        is_exact = False
    require(is_exact, f'{what} must report "{amount}" yuan, but reported {reported!r}')
