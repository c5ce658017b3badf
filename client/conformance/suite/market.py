"""Prepares and reads the books with registryctl, independently of a client under test."""

import csv
import itertools
import json
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

from .cluster import AUDITOR, CHECKER, OFFICER, Cluster

BANK, OTHER_BANK = 102, 103
INSTRUMENT = "CEA-2020"
PLEDGED_TONNES = 1000

BOOKS = f"""\
uscc,name,kind,instrument,registered_tco2e,trading_tco2e,bank_id,amount_yuan
91330100799655058B,Example Power,emitter,{INSTRUMENT},0,100000,,
9144030071526726XG,Example Steel,emitter,{INSTRUMENT},0,100000,,
"""
TRADE_COLUMNS = (
    "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,"
    "quantity_tco2e,price_yuan,traded_at"
)


class Market:
    """The books of a cluster. After `populate`, they have two firms that can trade."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.ctl = cluster.ctl
        self.firm = 0  # The first firm's account. The second firm has the next number.
        self._serials = itertools.count(1)
        days = [beijing_now() - timedelta(days=ago) for ago in range(7, 0, -1)]
        self._days = [f"{day:%Y-%m-%d}" for day in days if day.weekday() < 5]

    def populate(self) -> None:
        """Opens the firms, and settles one day, because a pledge needs a closing price."""
        folder, pki = self.cluster.folder, self.cluster.pki
        for bank in (BANK, OTHER_BANK):
            self.open_bank(bank)
        self.by_two_officers(
            *("instrument", "register", "--instrument", INSTRUMENT),
            *("--reference-price", "43.00"),
        )
        (folder / "books.csv").write_text(BOOKS)
        loaded = self.ctl(
            *(OFFICER, "account", "load", folder / "books.csv", "--document", "1"),
            *("--checker-identity", pki / CHECKER),
        )
        self.firm = int(loaded["opened"][0]["first_account_id"])
        self.deposit(self.firm, "5000000.00")
        self.deposit(self.firm + 1, "5000000.00", OTHER_BANK)
        self.cluster.issue("firm", self.firm)
        # Within its daily limits, the firm's only representative can offer pledges.
        self.by_two_officers(
            *("account", "limits", "--account", self.firm, "--document", "1"),
            *("--tonnes", 100_000, "--yuan", "0.00"),
        )
        date = self.next_day()
        self.cluster.ctl_text(
            *(OFFICER, "settle-day", "--date", date),
            *("--trades", self.trades(folder / "first-day.csv", date, 10)),
            *("--registry-identity", pki / OFFICER),
            *("--exchange-identity", pki / "exchange-sh"),
        )

    def open_account(self) -> int:
        serial = next(self._serials)
        holder = ["--uscc", credit_code(serial), "--name", f"Example Firm {serial}"]
        return int(self.ctl(OFFICER, "account", "open", *holder)["account_id"])

    def open_bank(self, bank: int) -> None:
        self.by_two_officers("bank", "open", "--bank", bank, "--name", f"Bank {bank}")

    def deposit(self, account: int, yuan: str, bank: int = BANK) -> None:
        payment = ["--account", account, "--bank", bank, "--amount", yuan]
        reference = ["--bank-reference", f"suite-{next(self._serials)}"]
        self.ctl(f"bank-{bank}", "cash", "deposit", *payment, *reference)

    def balance(self, account: int) -> Decimal:
        cash = self.ctl(AUDITOR, "account", "get", "--account", account)["cash"]
        return sum((Decimal(at_bank["available_yuan"]) for at_bank in cash), Decimal(0))

    def events(self, *subject: object) -> list[Any]:
        """Returns the events that an option such as `--account 17` selects."""
        listed = self.cluster.ctl_text(AUDITOR, "events", "list", *subject)
        return [json.loads(line) for line in listed.splitlines()]

    def by_two_officers(self, *command: object) -> None:
        proposed = self.ctl(OFFICER, *command)
        self.ctl(
            *(CHECKER, "control", "approve", "--proposal", proposed["proposal_id"]),
            *("--sha256", proposed["content_sha256"]),
        )

    def next_day(self) -> str:
        """Returns a past trading day that has not been settled."""
        return self._days.pop(0)

    def trades(self, path: Path, date: str, count: int) -> Path:
        """Writes a file of trades of one tonne. The first firm sells in two of three."""
        first, second = (self.firm, BANK), (self.firm + 1, OTHER_BANK)
        with path.open("w", newline="") as file:
            rows = csv.writer(file)
            rows.writerow(TRADE_COLUMNS.split(","))
            for number in range(1, count + 1):
                buyer, seller = (first, second) if number % 3 == 0 else (second, first)
                price = Decimal(price_fen(number)).scaleb(-2)
                rows.writerow(
                    [number, "listed", INSTRUMENT, buyer[0], seller[0], buyer[1]]
                    + [seller[1], 1, price, f"{date}T10:00:00.000+08:00"]
                )
        return path

    def offer_pledge(self) -> tuple[int, int]:
        """Has the first firm offer a pledge to its bank. Returns its id and version."""
        [instrument] = self.ctl(AUDITOR, "instrument", "list")["instruments"]
        offered = self.ctl(
            f"firm-{self.firm}",
            *("pledge", "propose", "--account", self.firm, "--bank", BANK),
            *(
                "--instrument",
                INSTRUMENT,
                "--quantity",
                PLEDGED_TONNES,
                "--from",
                "trading",
            ),
            *("--reference-price", instrument["last_close_yuan"]),
            *("--reference-date", instrument["last_close_date"]),
            *("--warning-price", "38.00", "--disposal-price", "34.00"),
            *("--contract", f"loan {next(self._serials)}", "--principal", "10000.00"),
            *("--maturity", "2199-06-30", "--loan-to-value-bp", 5000),
            *("--max-secured", "12000.00", "--cure-period-ms", 86_400_000),
        )
        return int(offered["pledge_id"]), int(offered["version"])

    def pledge_state(self, pledge: int) -> Any:
        return self.ctl(AUDITOR, "pledge", "verify", "--pledge", pledge)

    def pledge_version(self, pledge: int) -> int:
        return int(self.pledge_state(pledge)["version"])

    def activate_pledge(self, pledge: int) -> None:
        seen = ["--pledge", pledge, "--version", self.pledge_version(pledge)]
        filing = ["--filing-reference", f"filing {pledge}"]
        self.by_two_officers("pledge", "activate", *seen, *filing)

    def require_bank_signatures(self) -> Path:
        """Makes signatures mandatory for banks. Returns the signing key of `BANK`."""
        key = self.cluster.folder / "bank-signing.key"
        self.require_signatures(f"bank/{BANK}", key)
        return key

    def require_signatures(self, holder: str, key: Path) -> None:
        """Creates and registers a holder's key, and makes its role sign from today."""
        created = json.loads(self.cluster.offline("signing", "new-key", "--out", key))
        register = ["--holder", holder, "--public-key", created["public_key"]]
        role = holder.partition("/")[0]
        demand = ["--role", role, "--from-date", f"{beijing_now():%Y-%m-%d}"]
        for command in (["register", *register], ["demand", *demand]):
            self.by_two_officers("signing", *command, "--document", "1")


def beijing_now() -> datetime:
    return datetime.now(UTC) + timedelta(hours=8)


def price_fen(trade_number: int) -> int:
    return 4_300 + trade_number % 10


def credit_code(serial: int) -> str:
    """Returns a unified social credit code with valid check characters (GB 32100)."""
    alphabet = "0123456789ABCDEFGHJKLMNPQRTUWXY"
    organisation = f"{serial:08}"
    weights = (3, 7, 9, 10, 5, 8, 4, 2)
    inner = -sum(int(d) * w for d, w in zip(organisation, weights, strict=True)) % 11
    body = f"91310000{organisation}{'0123456789X'[inner]}"
    outer = -sum(alphabet.index(c) * 3**index for index, c in enumerate(body)) % 31
    return body + alphabet[outer]
