"""Example of a bank that verifies pledges and follows the events of its own pledges.

python bank.py NODES PKI BANK verify PLEDGE...
python bank.py NODES PKI BANK follow FILE      # FILE stores the position in the feed
"""

import math
import os
import sys
from pathlib import Path

from carbon_registry import Registry, RegistryError, RejectedError, UnavailableError
from carbon_registry.v1.common_pb2 import CONSISTENCY_LINEARIZABLE, CONSISTENCY_STALE_OK
from carbon_registry.v1.pledge_pb2 import VerifyPledgeReply
from cluster import Cluster


def verify(registry: Registry, pledge: int) -> str:
    """Describes a pledge's status. Without a quorum, falls back to a stale read, and
    says that the result must not be relied on."""
    pledges = registry.with_timeout(4).pledge
    for consistency in (CONSISTENCY_LINEARIZABLE, CONSISTENCY_STALE_OK):
        try:
            reply = pledges.verify_pledge(pledge_id=pledge, consistency=consistency)
            return describe(reply)
        except UnavailableError:
            continue
        except RejectedError as rejection:
            if rejection.reason != "UNKNOWN_PLEDGE":
                raise
            return "there is no such pledge"
    return "nobody can tell now whether there is such a pledge"


def describe(reply: VerifyPledgeReply) -> str:
    pledge = reply.pledge
    recognised = "recognised" if reply.recognised else "not recognised"
    what = f"{pledge.quantity_tco2e} t of {pledge.instrument}, {recognised}"
    if reply.stamp.stale:
        # The pledge may have changed since, so the bank must not act on this result.
        return f"{what} when the node last heard of it; ask again before you rely on it"
    return what


def follow(nodes: list[str], pki: Path, bank: int, position: Path) -> None:
    """Prints each event once, even if connections break. After a restart, the last
    events may be printed again. Their numbers identify them as duplicates.

    OTHER_CLUSTER and POSITION_AHEAD end the feed: the registry no longer has events
    that were printed. A person must then reconcile those events, correct the position
    and delete the two other files.
    """
    id_file = Path(f"{position}.cluster-id")
    cluster_id = id_file.read_text().strip() if id_file.exists() else None
    history_file = Path(f"{position}.history")
    history = history_file.read_text().strip() if history_file.exists() else ""
    after = int(position.read_text()) if position.exists() else 0
    with Cluster(nodes, pki, f"bank-{bank}", cluster_id) as registry:
        pledges = registry.with_timeout(math.inf).pledge
        feed = pledges.watch_pledges(
            pledgee_bank=bank, after_event=after, history=history
        )
        for message in feed:
            for event in message.events:
                print(event.event, event.WhichOneof("what"), flush=True)
            if registry.cluster_id and not id_file.exists():
                save(id_file, registry.cluster_id)
            if message.history:
                save(history_file, message.history)
            # A message without events is a heartbeat, and can also advance the position.
            save(position, str(message.through_event))


def save(path: Path, text: str) -> None:
    """Replaces a file atomically. A power failure leaves the old or the new content."""
    new = Path(f"{path}.new")
    with new.open("w") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    new.replace(path)


def main(nodes: str, pki: str, bank: str, command: str, *arguments: str) -> None:
    if command == "follow":
        follow(nodes.split(","), Path(pki), int(bank), Path(arguments[0]))
    with Cluster(nodes.split(","), Path(pki), f"bank-{bank}") as registry:
        for pledge in arguments:
            print(f"pledge {pledge}: {verify(registry, int(pledge))}")


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except RegistryError as error:
        sys.exit(str(error))
