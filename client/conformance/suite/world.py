"""The cluster that all clients share, and the faults that affect all of them."""

from pathlib import Path

from .cluster import OPERATOR, Cluster, Node
from .market import Market


class World:
    """A check yields one of these methods, and the runner calls it once for all clients."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.market = Market(cluster)
        self.signing_key: Path | None = None
        self.copy: Cluster | None = None  # A cluster that was restored from a backup.
        self._backups = 0
        self.leader: Node = cluster.nodes[0]  # As of the last `find_leader`.

    def find_leader(self) -> None:
        self.leader = self.cluster.leader()

    def pause_leader(self) -> None:
        self.leader.pause()

    def kill_leader(self) -> None:
        self.leader.kill()

    def require_bank_signatures(self) -> None:
        self.signing_key = self.signing_key or self.market.require_bank_signatures()

    def restore_copy(self) -> None:
        """Takes a backup, and starts a cluster of one node from it."""
        self._backups += 1
        folder = self.cluster.folder.with_name(f"restored-{self._backups}")
        self.copy = Cluster(self.cluster.programs, folder, {11: "sh-1"})
        # Only the leader is certain to have applied every acknowledged write.
        source = ["--node", self.cluster.leader().name, "--out", folder / "backup"]
        self.cluster.ctl_text(OPERATOR, "backup", "create", *source)
        self.copy.restore_from(self.cluster, folder / "backup")

    def lose_shanghai(self) -> None:
        for node in self.cluster.city("shanghai"):
            node.kill()

    def recover(self) -> None:
        """Loses Shanghai and fails over to Wuhan, unless that has already happened."""
        if not self.cluster.excluded:
            self.lose_shanghai()
            self.cluster.fail_over_to_wuhan()

    def start_superseded_nodes(self) -> None:
        self.cluster.start(self.cluster.excluded)

    def stop_extra_nodes(self) -> None:
        """Stops the superseded nodes and the restored copy."""
        for node in self.cluster.excluded + (self.copy.nodes if self.copy else []):
            node.kill()
        self.copy = None

    def heal(self) -> None:
        """Resumes paused nodes, restarts killed nodes, and waits for a quorum."""
        for node in self.cluster.nodes:
            if node.is_paused:
                node.resume()
        self.cluster.start(node for node in self.cluster.nodes if not node.process)
        self.cluster.await_quorum()
