"""The flaws that `plain_driver.py` can be given, and how the suite must catch each."""

import sys
from typing import NamedTuple


class Flaw(NamedTuple):
    check: str
    verdict: str  # Part of the check's message.


FLAWS = {
    "id-from-content": Flaw("one_booking_per_payment", "has 1 bookings"),
    "float-amounts": Flaw("exact_amounts", "must report"),
    "rounds-amounts": Flaw("exact_amounts", "1.005 yuan must be refused"),
    "drops-reason": Flaw("rejection", "with UNKNOWN_ACCOUNT"),
    "logs-to-stdout": Flaw("rejection", "is not a JSON object"),
    "crashes": Flaw("rejection", "the driver exited during `open`"),
    "new-id-per-attempt": Flaw("lost_responses", "bookings, but must have 1"),
    "overload-is-final": Flaw("lost_responses", "must succeed"),
    "timeout-is-failure": Flaw("unknown_at_deadline", "must be `unknown`"),
    "last-error-decides": Flaw("unknown_after_refusal", "must be `unknown`"),
    "id-saved-after-success": Flaw("killed_client", "has 2 bookings"),
    "trusts-missing-ids": Flaw("moved_request_ids", "has 2 bookings"),
    "new-id-after-rejection": Flaw("replayed_rejection", "has 1 bookings"),
    "looks-up-the-key": Flaw("outcome_lookup", "must be APPLIED"),
    "signs-as-old-release": Flaw("partial_release", "SIGNATURE_WRONG"),
    "new-ids-in-new-stream": Flaw("exchange_day", "must be reported as settled"),
    "first-chunk-only": Flaw("exchange_day", "the day has"),
    "delivery-restarts": Flaw("exchange_day", "the delivery reported"),
    "signs-without-cluster-id": Flaw("signatures", "SIGNATURE_WRONG"),
    "first-page-only": Flaw("paging", "the list is"),
    "feed-restarts": Flaw("resumed_feed", "repeated event"),
    "feed-resumes-too-late": Flaw("resumed_feed", "skipped event"),
    "feed-stops-at-end": Flaw("resumed_feed", "ended instead of resuming"),
    "swallows-errors": Flaw("expired_client_certificate", "reported success"),
    "accepts-expired": Flaw("expired_node_certificate", "sent a request"),
    "accepts-any-ca": Flaw("node_of_another_ca", "sent a request"),
    "accepts-any-name": Flaw("node_with_another_name", "sent a request"),
    "ignores-leader-address": Flaw("leader_discovery", "NOT_LEADER"),
    "waits-for-first-node": Flaw("paused_leader", "must succeed"),
    "new-id-at-new-leader": Flaw("new_leader", "bookings, but must have 2"),
    "no-cluster-id": Flaw("restored_copy_calls", "`cluster-id` header"),
    "adopts-other-cluster": Flaw("restored_copy_calls", "must be `unknown`"),
    "feed-ignores-headers": Flaw("restored_copy_feed", "with OTHER_CLUSTER"),
    "forgets-ids": Flaw("recovery", "bookings, but must have 2"),
    "superseded-is-final": Flaw("superseded_nodes", "SUPERSEDED"),
    "no-epoch": Flaw("recovery_epoch", "`recovery-epoch` header"),
}


def plain_driver(*flaw: str) -> list[str]:
    """Returns the command line of the plain driver, with or without a flaw."""
    return [sys.executable, "-m", "selftest.plain_driver", *flaw]
