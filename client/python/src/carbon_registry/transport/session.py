"""The state that the services of one client share."""

import math
from dataclasses import dataclass

from carbon_registry.transport.nodes import Nodes


@dataclass(frozen=True, kw_only=True)
class Timeouts:
    """The time limits of a client, in seconds."""

    call: float = 30.0
    """For a call with all its attempts. For a stream, it restarts with every message."""
    attempt: float = 5.0
    """For one attempt at one node, after which the client tries another node."""
    connect: float = 4.0
    """For opening a connection, including the TLS handshake."""
    stream_stall: float = 10.0
    """For a stream's next message. An idle feed sends a heartbeat every 3 s."""

    def __post_init__(self) -> None:
        for name, seconds in vars(self).items():
            if not (0 < seconds <= 86_400 or (name == "call" and seconds == math.inf)):
                raise ValueError(
                    f"the timeout `{name}` is {seconds}, but must be above 0 and at most 86,400 s"
                )


@dataclass(frozen=True)
class Session:
    nodes: Nodes
    timeouts: Timeouts


class Service:
    """The base class of the generated services."""

    def __init__(self, session: Session) -> None:
        self._session = session
