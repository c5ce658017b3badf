"""Connects the examples to the nodes and the PKI folder that their command lines name."""

from pathlib import Path

from carbon_registry import Identity, Registry


class Cluster(Registry):
    """The client of one user, such as `bank-102`."""

    def __init__(
        self, nodes: list[str], pki: Path, user: str, cluster_id: str | None = None
    ) -> None:
        super().__init__(nodes, Identity.from_pki(pki, user), cluster_id=cluster_id)
