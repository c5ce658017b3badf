"""Example of a bank that verifies pledges and follows the events of its own pledges.

python bank.py NODES PKI BANK verify PLEDGE...
python bank.py NODES PKI BANK follow FILE      # FILE stores the position in the feed
"""

import logging
import math
import sys
from pathlib import Path

from cluster import Cluster, Refused, keep
from registry.v1.common_pb2 import (
    CONSISTENCY_LINEARIZABLE,
    CONSISTENCY_STALE_OK,
    Consistency,
)
from registry.v1.pledge_pb2 import (
    VerifyPledgeReply,
    VerifyPledgeRequest,
    WatchPledgesRequest,
)
from registry.v1.pledge_pb2_grpc import PledgeServiceStub


def verify(cluster: Cluster, pledge: int) -> str:
    """Describes a pledge's status. Without a quorum, falls back to a stale read, and
    says that the result must not be relied on."""
    for consistency in (CONSISTENCY_LINEARIZABLE, CONSISTENCY_STALE_OK):
        try:
            return told(ask(cluster, pledge, consistency))
        except Refused as refused:
            if refused.reason == "UNKNOWN_PLEDGE":
                return "there is no such pledge"
            if not refused.is_temporary:
                raise
    return "nobody can tell now whether there is such a pledge"


def ask(cluster: Cluster, pledge: int, consistency: Consistency) -> VerifyPledgeReply:
    request = VerifyPledgeRequest(pledge_id=pledge, consistency=consistency)
    return cluster.call(lambda node: PledgeServiceStub(node).VerifyPledge, request, 4)


def told(reply: VerifyPledgeReply) -> str:
    pledge = reply.pledge
    recognised = "recognised" if reply.recognised else "not recognised"
    what = f"{pledge.quantity_tco2e} t of {pledge.instrument}, {recognised}"
    if reply.stamp.stale:
        # The pledge may have changed since, so the bank must not act on this result.
        return f"{what} when the node last heard of it; ask again before you rely on it"
    return what


def follow(cluster: Cluster, bank: int, place: Path) -> None:
    """Prints each event once, even if connections break. After a restart, the last
    events may be printed again. Their numbers identify them as duplicates.

    POSITION_AHEAD ends the feed: the registry was restored to a state before the saved
    position. A person must then reconcile the lost events and correct the file.
    """
    after = int(place.read_text()) if place.exists() else 0
    messages = cluster.stream(
        lambda node: PledgeServiceStub(node).WatchPledges,
        lambda: WatchPledgesRequest(pledgee_bank=bank, after_event=after),
        within_s=math.inf,
    )
    for message in messages:
        for event in message.events:
            print(event.event, event.WhichOneof("what"), flush=True)
        # A message without events is a heartbeat, and can also advance the position.
        after = message.through_event
        keep(place, str(after))


def main(nodes: str, pki: str, bank: str, what: str, *about: str) -> None:
    cluster = Cluster(nodes.split(","), Path(pki), f"bank-{bank}")
    if what == "follow":
        follow(cluster, int(bank), Path(about[0]))
    for pledge in about:
        print(f"pledge {pledge}: {verify(cluster, int(pledge))}")


if __name__ == "__main__":
    logging.basicConfig()
    main(*sys.argv[1:])
