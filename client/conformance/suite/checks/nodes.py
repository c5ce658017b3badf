"""Checks that a client continues when nodes pause, die or are excluded by a recovery."""

from ..driver import require
from ..lossy import RECOVERY_EPOCH, Fault, LossyNodes, always
from ..trial import (
    AMOUNT,
    SHORT_CALL_TIMEOUT_S,
    Steps,
    Trial,
    expect_amount,
    expect_ok,
    expect_unknown,
)
from ..world import World


def leader_discovery(trial: Trial) -> Steps:
    """A client that knows only a follower finds the leader through `leader_address`."""
    yield World.find_leader
    trial.open(trial.leader_first()[-1:])
    expect_ok(trial.deposit("follower"), "a deposit that is sent to a follower")
    trial.expect_bookings(1)


def paused_leader(trial: Trial) -> Steps:
    """Calls and feeds leave a node that hangs with its connections open."""
    yield World.find_leader
    trial.open(trial.leader_first())
    expect_ok(trial.deposit("before"), "a deposit")
    trial.watch(trial.leader_first(), more=2)
    yield World.pause_leader
    expect_ok(trial.deposit("during"), "a deposit while the old leader is paused")
    expect_amount(trial.read_balance(), 2 * AMOUNT, "a read while a node is paused")
    trial.expect_feed_complete()
    # The old leader wakes up with the abandoned attempt in its socket.
    yield World.heal
    expect_ok(trial.deposit("after"), "a deposit after the pause")
    expect_amount(trial.read_balance(), 3 * AMOUNT, "a read after the pause")
    trial.expect_feed_ends()
    trial.expect_bookings(3)


def new_leader(trial: Trial) -> Steps:
    """A write that the old leader booked before it died is not booked by the new leader."""
    yield World.find_leader
    lossy = trial.proxies(trial.leader_first())
    trial.watch(trial.leader_first(), more=2)
    lossy.faults["Deposit"] = always(Fault.SILENCE)
    trial.open(lossy.addresses)
    trial.send_deposit("during")
    trial.await_fault(lossy, trial.driver)
    yield World.kill_leader
    lossy.faults.clear()
    expect_ok(trial.driver.result(), "a deposit during the change of leader")
    trial.open(trial.leader_first())
    expect_ok(
        trial.deposit("after"), "a deposit with a dead node as the first endpoint"
    )
    trial.expect_bookings(2)
    trial.expect_feed_ends()


def recovery(trial: Trial) -> Steps:
    """Writes in doubt when a city is lost are booked once, and a feed continues."""
    addresses, lossy = trial.cluster.addresses, trial.proxies()
    result = trial.deposit_in_doubt("before", lossy, always(Fault.SILENCE))
    expect_unknown(result, "the deposit was booked and no response arrived")
    trial.watch(addresses, more=1)
    yield World.lose_shanghai
    trial.open(addresses, SHORT_CALL_TIMEOUT_S)
    result = trial.deposit("during")
    require(
        result["outcome"] in ("unknown", "failed"),
        f"no node can decide a deposit while a city is lost, but it gave {result}",
    )
    yield World.recover
    if result["outcome"] == "failed":
        booked = trial.market.balance(trial.account)
        require(booked == AMOUNT, f"the ledger booked a deposit that gave {result}")
    trial.open(addresses)
    for name in ("before", "during"):
        expect_ok(trial.deposit(name), "a repeated deposit after the recovery")
    trial.expect_bookings(2)
    trial.expect_feed_ends()


def superseded_nodes(trial: Trial) -> Steps:
    """A client skips the nodes of the lost city when they start again."""
    yield World.recover
    yield World.start_superseded_nodes
    addresses = [node.address for node in trial.cluster.excluded]
    addresses += trial.cluster.addresses
    trial.open(addresses)
    expect_ok(
        trial.deposit("superseded"), "a deposit with superseded nodes listed first"
    )
    trial.open(addresses)
    expect_amount(trial.read_balance(), AMOUNT, "a read with superseded nodes first")
    trial.watch(addresses, more=1)
    trial.book()
    trial.expect_feed_ends()
    trial.expect_bookings(2)


def recovery_epoch(trial: Trial) -> Steps:
    """A client sends the newest recovery epoch that it has seen, on calls and on feeds."""
    yield World.recover
    lossy = trial.proxies()
    trial.open(lossy.addresses)
    expect_ok(trial.deposit("learn"), "a deposit")
    lossy.calls.clear()
    expect_ok(trial.deposit("first"), "a deposit")
    expect_epoch(lossy, 1)

    # The proxies imitate a second recovery, so the nodes return EARLIER_EPOCH.
    lossy.epoch_offset = 1
    expect_ok(trial.deposit("second"), "a deposit that gets EARLIER_EPOCH")
    lossy.calls.clear()
    expect_amount(trial.read_balance(), 3 * AMOUNT, "a read")
    expect_epoch(lossy, 2)

    # A client that only follows a feed must learn the epoch too.
    feed = trial.proxies()
    trial.watch(feed.addresses, more=1)
    feed.calls.clear()
    feed.faults["WatchEvents"] = [Fault.BREAK]
    trial.book()
    trial.expect_feed_ends()
    expect_epoch(feed, 1)
    trial.expect_bookings(4)


def expect_epoch(lossy: LossyNodes, epoch: int) -> None:
    # One call is enough, because an abandoned call with an older epoch can arrive late.
    sent = [call.headers.get(RECOVERY_EPOCH) for call in lossy.calls]
    require(
        str(epoch) in sent,
        f"the `recovery-epoch` header must be {epoch}, but the calls had {sent}",
    )
