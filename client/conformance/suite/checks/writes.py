"""Checks that a write is booked exactly once, and that its outcome is reported truly."""

from decimal import Decimal

from ..driver import Result, require
from ..lossy import Fault, always
from ..market import BANK, PLEDGED_TONNES
from ..trial import (
    AMOUNT,
    Steps,
    Trial,
    expect_amount,
    expect_ok,
    expect_refusal,
    expect_unknown,
)
from ..world import World


def one_booking_per_payment(trial: Trial) -> None:
    """A repeated payment is booked once. Two payments of equal amounts are both booked."""
    trial.open(trial.cluster.addresses)
    for name in ("first", "first", "second"):
        expect_ok(trial.deposit(name), "a deposit")
    trial.expect_bookings(2)


def exact_amounts(trial: Trial) -> None:
    """Amounts are exact to the fen in both directions, and are never rounded."""
    trial.open(trial.cluster.addresses)
    total = Decimal(0)
    # The last amount is 2^53 + 1 fen, which a 64-bit float cannot represent.
    for index, amount in enumerate(["0.29", "1.1", "1000000", "90071992547409.93"]):
        total += Decimal(amount)
        expect_amount(trial.deposit(f"exact-{index}", amount), total, "a deposit")
    result = trial.deposit("fraction", "1.005")
    require(
        result["outcome"] in ("rejected", "failed"),
        f"a deposit of 1.005 yuan must be refused, but gave {result}",
    )
    booked = trial.market.balance(trial.account)
    require(booked == total, f"the ledger has {booked} yuan, but must have {total}")
    expect_amount(trial.read_balance(), total, "`balance`")


def rejection(trial: Trial) -> None:
    """A rejection by the ledger is reported as a rejection, with its reason code."""
    trial.open(trial.cluster.addresses)
    result = trial.driver.call(
        "deposit",
        payment=trial.payment("nobody"),
        account_id=999_999,
        bank_id=BANK,
        amount_yuan=str(AMOUNT),
    )
    require(
        (result["outcome"], result.get("reason")) == ("rejected", "UNKNOWN_ACCOUNT"),
        f"the outcome must be `rejected` with UNKNOWN_ACCOUNT, but it was {result}",
    )


def lost_responses(trial: Trial) -> None:
    """A write whose responses are lost is retried with its request id until it succeeds."""
    lossy = trial.proxies()
    lossy.faults["Deposit"] = [
        Fault.BREAK,
        Fault.SILENCE,
        Fault.OUTCOME_UNKNOWN,
        Fault.OVERLOADED,
        Fault.CANCEL,
        Fault.NO_QUORUM,
    ]
    trial.open(lossy.addresses)
    expect_ok(trial.deposit("lost"), "a deposit whose first responses are lost")
    trial.expect_bookings(1)
    require(
        not lossy.faults["Deposit"], "the client reported success without a response"
    )


def unknown_at_deadline(trial: Trial) -> None:
    """A write without a response ends as unknown, and repeating it books nothing more."""
    lossy = trial.proxies()
    result = trial.deposit_in_doubt("silent", lossy, always(Fault.SILENCE))
    expect_unknown(result, "the deposit was booked and no response arrived")
    lossy.faults.clear()
    trial.open(lossy.addresses)
    expect_ok(trial.deposit("silent"), "the repeated deposit")
    trial.expect_bookings(1)


def unknown_after_refusal(trial: Trial) -> None:
    """A refused retry says nothing about an earlier attempt, so the outcome is unknown."""
    lossy = trial.proxies()
    cases = {
        "denied": [Fault.BREAK, *always(Fault.DENY)],
        "no-quorum": [Fault.BREAK, *always(Fault.NO_QUORUM)],
        "internal": always(Fault.INTERNAL),
        "unreachable": always(Fault.SHUTDOWN),
    }
    for name, faults in cases.items():
        result = trial.deposit_in_doubt(name, lossy, faults)
        expect_unknown(result, f"the deposit was booked before {faults[-1].name}")
    trial.expect_bookings(len(cases))


def killed_client(trial: Trial) -> None:
    """A client that is killed during a write uses the same request id after its restart."""
    lossy = trial.proxies()
    lossy.faults["Deposit"] = always(Fault.SILENCE)
    trial.open(lossy.addresses)
    trial.send_deposit("killed")
    trial.await_fault(lossy, trial.driver)
    trial.driver.kill()
    trial.expect_bookings(1)
    trial.open(trial.cluster.addresses)
    expect_ok(trial.deposit("killed"), "the repeated deposit")
    trial.expect_bookings(1)


def moved_request_ids(trial: Trial) -> None:
    """A running client whose stored request ids disappear does not book a write again."""
    trial.open(trial.cluster.addresses)
    expect_ok(trial.deposit("moved"), "a deposit")
    for file in list((trial.folder / "state").iterdir()):
        file.rename(trial.folder / file.name)
    # The client may report an error, or may still know the id.
    trial.deposit("moved")
    trial.expect_bookings(1)


def replayed_rejection(trial: Trial) -> None:
    """A rejected write that is repeated after a restart gets the same rejection."""
    bank = 200 + trial.account
    trial.cluster.issue("bank", bank)

    def deposit() -> Result:
        trial.open(trial.cluster.addresses, user=f"bank-{bank}")
        return trial.driver.call(
            "deposit",
            payment=trial.payment("replayed"),
            account_id=trial.account,
            bank_id=bank,
            amount_yuan=str(AMOUNT),
        )

    expect_refusal(deposit(), "UNKNOWN_BANK", "a deposit at an unknown bank")
    trial.market.open_bank(bank)
    trial.driver.kill()
    replayed = deposit()
    trial.expect_bookings(0)
    expect_refusal(replayed, "UNKNOWN_BANK", "the repeated deposit")


def outcome_lookup(trial: Trial) -> None:
    """The outcome of a write in doubt can be looked up, without sending the write."""
    lossy = trial.proxies()
    trial.deposit_in_doubt("sent", lossy, always(Fault.BREAK))
    lossy.faults["GetRequestOutcome"] = [Fault.BREAK]
    trial.open(lossy.addresses)
    for name, state in (("sent", "APPLIED"), ("unsent", "UNKNOWN")):
        result = trial.driver.call("request_outcome", payment=trial.payment(name))
        require(
            result.get("state") == f"REQUEST_OUTCOME_{state}",
            f"the outcome of the {name} write must be {state}, but it was {result}",
        )
    trial.expect_bookings(1)


def signatures(trial: Trial) -> Steps:
    """A required signature is valid, and is sent with every attempt."""
    yield World.require_bank_signatures
    pledge, version = trial.market.offer_pledge()
    lossy = trial.proxies()

    def accept() -> Result:
        payment = trial.payment("accept")
        return trial.driver.call(
            "accept_pledge", payment=payment, pledge_id=pledge, version=version
        )

    trial.open(trial.cluster.addresses)
    unsigned = accept()
    # This rejection is not stored, so it does not decide an attempt that timed out.
    if unsigned["outcome"] != "unknown":
        expect_refusal(unsigned, "SIGNATURE_NEEDED", "an unsigned acceptance")
    lossy.faults["AcceptPledge"] = [Fault.BREAK]
    key = trial.world.signing_key
    expect_ok(trial.try_open(lossy.addresses, signing_key=key), "`open`")
    expect_ok(accept(), "a signed acceptance")
    attempts = [call for call in lossy.calls if call.method == "AcceptPledge"]
    require(
        all("signature-bin" in call.headers for call in attempts),
        "an attempt had no `signature-bin` header",
    )
    require(
        trial.market.pledge_version(pledge) == version + 1,
        "the ledger does not show the pledge as accepted",
    )


def partial_release(trial: Trial) -> Steps:
    """A signed release of some collateral is applied once, although a response is lost."""
    yield World.require_bank_signatures
    pledge, version = trial.market.offer_pledge()
    lossy, key = trial.proxies(), trial.world.signing_key
    expect_ok(trial.try_open(lossy.addresses, signing_key=key), "`open`")

    def step(op: str, version: int, **more: int) -> None:
        seen = {"payment": trial.payment(op.split("_")[0]), "pledge_id": pledge}
        expect_ok(trial.driver.call(op, **seen, version=version, **more), f"`{op}`")

    step("accept_pledge", version)
    trial.market.activate_pledge(pledge)
    lossy.faults["ReleasePartOfPledge"] = [Fault.BREAK]
    step("release_pledge", trial.market.pledge_version(pledge), quantity_tco2e=7)
    left = int(trial.market.pledge_state(pledge)["quantity_tco2e"])
    require(
        left == PLEDGED_TONNES - 7, f"7 t were to be released, but {left} t are left"
    )
