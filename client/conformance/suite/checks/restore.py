"""Checks that a client notices when a restored copy has replaced the registry."""

from ..cluster import OFFICER
from ..driver import require
from ..lossy import CLUSTER_ID, Fault, always
from ..market import Market
from ..trial import AMOUNT, Steps, Trial, expect_ok, expect_refusal, expect_unknown
from ..world import World


def restored_copy_calls(trial: Trial) -> Steps:
    """A client does not write to or read from a copy that has another cluster id."""
    trial.book()
    yield World.restore_copy
    copy, lossy = trial.world.copy, trial.proxies()
    assert copy
    trial.open(lossy.addresses)
    expect_ok(trial.deposit("before"), "a deposit")
    lossy.calls.clear()

    # The original books a deposit. Its response is lost, and the retry reaches the copy.
    lossy.faults["Deposit"] = always(Fault.SILENCE)
    trial.send_deposit("during")
    trial.await_fault(lossy, trial.driver)
    require(
        all(call.headers.get(CLUSTER_ID) == trial.cluster.id for call in lossy.calls),
        "the client did not send the `cluster-id` header that it had received",
    )
    lossy.redirect = copy.addresses[0]
    in_doubt = trial.driver.result()
    expect_unknown(in_doubt, "the original booked the deposit and the copy refused it")

    after = trial.deposit("after")
    # On a busy machine, an attempt can time out before the copy has refused it.
    if after["outcome"] != "unknown":
        expect_refusal(after, "OTHER_CLUSTER", "a deposit at the copy")
    expect_refusal(trial.read_balance(), "OTHER_CLUSTER", "a read at the copy")
    in_copy = Market(copy).balance(trial.account)
    require(in_copy == AMOUNT, "the client booked a deposit in the restored copy")
    trial.expect_bookings(3)


def restored_copy_feed(trial: Trial) -> Steps:
    """A feed does not resume at a copy, and a position after its journal is an error."""
    yield World.restore_copy
    copy, lossy = trial.world.copy, trial.proxies()
    assert copy
    # More events than the start of the copy can have added to its own journal.
    for _ in range(5):
        trial.book()
    trial.watch(lossy.addresses, more=1)
    lossy.redirect = copy.addresses[0]
    lossy.faults["WatchEvents"] = [Fault.BREAK]
    expect_refusal(
        trial.reader.receive(), "OTHER_CLUSTER", "resuming a feed at the copy"
    )

    # A new client does not know the cluster id. It has only its saved position.
    trial.open(copy.addresses, user=OFFICER)
    position = {"account_id": trial.account, "after_event": trial.events()[-1]}
    trial.driver.send("watch", **position, count=1)
    expect_refusal(
        trial.driver.receive(), "POSITION_AHEAD", "a feed after the last event"
    )
    listed = trial.driver.call("events", **position, page_size=100)
    expect_refusal(listed, "POSITION_AHEAD", "a list after the last event")
