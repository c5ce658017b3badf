"""Business on the registry, and the check that none of it is ever lost."""

import csv
from decimal import Decimal

from checks import require, require_equal
from cluster import Cluster
from pages import REPOSITORY, Command, Section
from terminal import Json

DAY = "2021-12-16"
FIGURES = "deploy/sample-days/figures.csv"
FIRMS = 60
OFFICER = "registry-officer-1"
BANK = "bank-102"


class Books:
    """Settles a published trading day, and then remembers every acknowledged deposit."""

    def __init__(self, cluster: Cluster, depositor: str = BANK) -> None:
        self.cluster = cluster
        self.deposits = 0
        self.depositor = depositor
        self._settle_day()
        opened = self._officer("account open --uscc 91420100MA4EXAMP9F --name Depositor")
        self._account = opened["account_id"]

    def _officer(self, arguments: str) -> Json:
        return self.cluster.office.query(Command(f"registryctl {arguments}").typed_by(OFFICER))

    def _settle_day(self) -> None:
        office = self.cluster.office
        office.host.receive(REPOSITORY / FIGURES, FIGURES)
        for command in Section("getting-started/sample-days", "Making and settling a day").commands(
            "generate-population", "generate-day", "load-population", "settle-day"
        ):
            office.run(command.filled({"3768": FIRMS}).typed_by(OFFICER))

    def _next_deposit(self) -> Command:
        return Command(
            f"registryctl cash deposit --account {self._account} --bank 102 --amount 1.00"
            f" --bank-reference payment-{self.deposits}"
        ).typed_by(self.depositor)

    def deposit(self) -> None:
        self.cluster.office.query(self._next_deposit())
        self.deposits += 1

    def check(self) -> None:
        """Checks the day and the deposits, and that the registry accepts another write."""
        with (REPOSITORY / FIGURES).open(encoding="utf-8") as file:
            published = next(row for row in csv.DictReader(file) if row["date"] == DAY)
        day = self._officer(f"day show --date {DAY}")
        require_equal(day["state"], "FINAL", "the state of the day")
        require_equal(day["delivered_count"], day["trade_count"], "the delivered trades")
        for key, unit in (("amount_yuan", "yuan"), ("quantity_tco2e", "tco2e")):
            total = Decimal(published[f"listed_{unit}"]) + Decimal(published[f"block_{unit}"])
            require_equal(Decimal(day[key]), total, f"the day's {key}")
        self.deposit()
        cash = self._officer(f"account get --account {self._account}")["cash"]
        require_equal(cash[0]["available_yuan"], f"{self.deposits}.00", "the sum of the deposits")

    def audit(self, command: Command | str = "registryctl --identity DIR/auditor-1 audit") -> None:
        command = Command(command) if isinstance(command, str) else command
        report = self.cluster.office.query(command.filled({"DIR": "pki"}))
        require(report["final_days"] == 1, f"the audit did not cover the settled day: {report}")
