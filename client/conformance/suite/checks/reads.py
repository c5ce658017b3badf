"""Checks that lists and feeds return every event exactly once."""

from ..cluster import OFFICER
from ..driver import require
from ..lossy import Fault, always
from ..trial import Trial, expect_ok

PAGE_SIZE = 2
# Field 2 of ListEventsRequest, encoded. The last value of a field in a message wins.
PAGE_SIZE_FIELD = bytes([2 << 3, PAGE_SIZE])


def paging(trial: Trial) -> None:
    """A list is read to its last page, also when the response for one page is lost."""
    for _ in range(3 * PAGE_SIZE + 1):
        trial.book()
    first, *expected = trial.events()
    lossy = trial.proxies()
    lossy.request_suffix["ListEvents"] = PAGE_SIZE_FIELD
    lossy.faults["ListEvents"] = [Fault.PASS, Fault.BREAK]
    trial.open(lossy.addresses, user=OFFICER)
    result = trial.driver.call(
        "events", account_id=trial.account, after_event=first, page_size=PAGE_SIZE
    )
    expect_ok(result, "`events`")
    listed = result.get("events")
    require(listed == expected, f"the list is {listed}, but must be {expected}")


def resumed_feed(trial: Trial) -> None:
    """A feed that breaks, ends or falls silent resumes without a gap or a duplicate."""
    faults = [Fault.BREAK, Fault.END, Fault.NO_QUORUM]
    lossy = trial.proxies()
    trial.book()
    trial.watch(lossy.addresses, more=2 * len(faults) + 1)
    for fault in faults:
        # Every message is lost until the event exists, so the event cannot slip through.
        lossy.faults["WatchEvents"] = always(fault)
        trial.book()
        trial.await_fault(lossy, trial.reader, len(lossy.injected) + 1)
        lossy.faults.clear()
        trial.book()
        trial.expect_feed_complete()
    lossy.faults["WatchEvents"] = [Fault.SILENCE]
    trial.book()
    trial.expect_feed_ends()
