"""Simulates the pod network and the cluster's DNS."""

import itertools
from collections import defaultdict
from typing import Any

from .harness import run

BRIDGE = "pods"
BRIDGE_ADDRESS = "10.99.0.1"


class PodNetwork:
    """Gives every pod a network namespace and a new address, as a real cluster does."""

    def __init__(self) -> None:
        self._numbers = itertools.count(2)
        # `ip netns` registers its namespaces in /run. This mount is private to the test.
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("ip", "link", "add", "name", BRIDGE, "up", "type", "bridge")
        run("ip", "address", "add", f"{BRIDGE_ADDRESS}/24", "dev", BRIDGE)

    def attach(self) -> tuple[str, str]:
        """Returns the name and the address of a new network namespace."""
        number = next(self._numbers)
        name, address = f"pod{number}", f"10.99.0.{number}"
        run("ip", "netns", "add", name)
        run("ip", "link", "add", "name", name, "type", "veth", "peer", "eth0", "netns", name)
        run("ip", "link", "set", "dev", name, "master", BRIDGE, "up")
        run("ip", "-n", name, "address", "add", f"{address}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            run("ip", "-n", name, "link", "set", "dev", device, "up")
        return name, address

    def disconnect(self, name: str) -> None:
        run("ip", "link", "set", "dev", name, "down")


def host_lines(endpoint_slices: list[Any]) -> list[str]:
    """Returns the lines of /etc/hosts for the ready endpoints that the control plane publishes.

    A Service's name resolves directly to its ready pods, which stands in for kube-proxy.
    """
    names: defaultdict[str, list[str]] = defaultdict(list)
    for endpoint_slice in endpoint_slices:
        metadata = endpoint_slice["metadata"]
        service = metadata["labels"]["kubernetes.io/service-name"]
        for endpoint in endpoint_slice["endpoints"] or []:
            if endpoint["conditions"]["ready"]:
                own = [f"{endpoint['hostname']}.{service}"] if "hostname" in endpoint else []
                for name in [service, *own]:
                    names[endpoint["addresses"][0]] += [name, f"{name}.{metadata['namespace']}"]
    return [" ".join([address, *aliases]) for address, aliases in names.items()]
