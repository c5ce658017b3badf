"""PromQL fragments that the dashboards share. The variable `$job` selects the cluster."""


def metric(name: str, labels: str = "") -> str:
    """Selects a metric of the nodes. `name` is given without the prefix `registry_`."""
    return f'registry_{name}{{job="$job"{"," if labels else ""}{labels}}}'


def rate(name: str, labels: str = "") -> str:
    return f"rate({metric(name, labels)}[$__rate_interval])"


# Each instance's current identity, or its last identity if the node is down. A replacement node may
# reuse an instance's address, and a join fails unless `topk` leaves one identity for each instance.
IDENTITIES = (
    "group by (instance, node, city, version) (topk by (instance) (1, "
    f"{metric('node_info')} * 2 or last_over_time({metric('node_info')}[1d])))"
)


def by_node(expression: str, labels: str = "node") -> str:
    """Adds the node's name, or other labels of its identity, to a value of each instance."""
    return f"({expression}) * on (instance) group_left ({labels}) {IDENTITIES}"


def only_serving(expression: str) -> str:
    return f"{expression} and on (instance) {metric('serving')} == 1"


def current(expression: str) -> str:
    """Takes a fact about the ledger from one node, because a cut-off node reports an old state.

    That node is the most advanced serving node. During an outage it is the most advanced node.
    """
    applied = metric("applied_log_index")
    node = f"topk(1, {only_serving(applied)}) or on () topk(1, {applied})"
    return f"({expression}) and on (instance) ({node})"


def newest_age(name: str) -> str:
    """Returns the smallest age that any node reports, or -1 if every node reports "never"."""
    return f"min({metric(name)} >= 0) or max({metric(name)})"
