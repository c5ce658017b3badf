"""The checks, in the order in which they run. A check's docstring states its rule."""

from ..runner import Check
from . import exchange, nodes, reads, restore, tls, writes

CHECKS: list[Check] = [
    writes.one_booking_per_payment,
    writes.exact_amounts,
    writes.rejection,
    writes.lost_responses,
    writes.unknown_at_deadline,
    writes.unknown_after_refusal,
    writes.killed_client,
    writes.moved_request_ids,
    writes.replayed_rejection,
    writes.outcome_lookup,
    writes.signatures,
    writes.partial_release,
    exchange.exchange_day,
    reads.paging,
    reads.resumed_feed,
    tls.expired_client_certificate,
    tls.expired_node_certificate,
    tls.node_of_another_ca,
    tls.node_with_another_name,
    nodes.leader_discovery,
    nodes.paused_leader,
    nodes.new_leader,
    restore.restored_copy_calls,
    restore.restored_copy_feed,
    # A recovery cannot be undone, so these checks come last.
    nodes.recovery,
    nodes.superseded_nodes,
    nodes.recovery_epoch,
]
