"""The retry state of one call: its deadline, its back-off, and whether its outcome is in doubt."""

import logging
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

import grpc

from carbon_registry.errors import (
    OutcomeUnknownError,
    RegistryError,
    SetupError,
    UnavailableError,
)
from carbon_registry.transport.failure import Failure, NodeUnchecked
from carbon_registry.transport.io import Headers, as_headers
from carbon_registry.transport.method import Kind
from carbon_registry.transport.session import Session

_FIRST_RETRY_DELAY = 0.02
_MAX_RETRY_DELAY = 1.0
# A shorter attempt would probably time out, and so turn a write that no node accepted into an
# unknown outcome.
_MIN_ATTEMPT_TIMEOUT = 0.1
# After a node has failed to act as leader, how long other nodes that name it are not believed.
_LEADER_HINT_DISTRUST_INTERVAL = 1.0

_log = logging.getLogger("carbon_registry")


@dataclass(frozen=True)
class Attempt:
    """One attempt of a call at one node."""

    address: str
    channel: Any
    timeout: float
    headers: Headers


class Attempts:
    """Chooses the node and the time of each attempt, and raises the error that ends the call."""

    def __init__(
        self, session: Session, name: str, kind: Kind, request_ids: Sequence[str] = ()
    ) -> None:
        self.session = session
        self.io = session.nodes.io
        self.request_ids = request_ids
        """The ids of the writes that have no result yet."""
        self.is_in_doubt = False
        """Whether an attempt of this call may have been applied."""
        self._name = name
        self._kind = kind
        self._nodes = session.nodes
        self._needs_leader = kind != Kind.READ
        self.progressed()

    def progressed(self) -> None:
        """Restarts the deadline and the back-off, because a stream has delivered a message."""
        self._deadline = time.monotonic() + self.session.timeouts.call
        self._delay, self._backoff = 0.0, _FIRST_RETRY_DELAY
        self._followed_hint = False
        self._failures: dict[str, Failure] = {}
        self._distrusted_until: dict[str, float] = {}

    @property
    def time_left(self) -> float:
        return self._deadline - time.monotonic()

    async def next(self) -> Attempt:
        """Waits for the back-off delay, and returns the next attempt."""
        while True:
            if self._failures:
                await self.io.pause(max(0.0, min(self._delay, self.time_left)), self._nodes.closed)
                if self.time_left <= _MIN_ATTEMPT_TIMEOUT:
                    raise self.give_up()
            picked = self._nodes.pick(self._needs_leader)
            if picked is None:
                raise self.give_up()
            # A call that cannot be repeated gets all the remaining time.
            longest = 86_400 if self._kind == Kind.ONCE else self.session.timeouts.attempt
            attempt = Attempt(*picked, min(self.time_left, longest), self._nodes.headers())
            if attempt.channel is not None:
                return attempt
            await self._check_node(attempt)

    async def _check_node(self, attempt: Attempt) -> None:
        """Checks a node's TLS certificate against the revocation lists."""
        now = time.monotonic()
        deadline = min(self._deadline, now + self.session.timeouts.connect)
        try:
            await self.io.call_blocking(
                lambda: self._nodes.trust.check(attempt.address, now, deadline)
            )
        except NodeUnchecked as error:
            self.failed(attempt, error)
            self._nodes.set_slow(attempt.address, error.is_slow)
            return
        self._delay = 0.0
        if self.time_left <= _MIN_ATTEMPT_TIMEOUT:
            raise self.give_up()

    @contextmanager
    def unless_closed(self) -> Iterator[None]:
        """Ends the call properly if another thread has closed the attempt's channel meanwhile."""
        try:
            yield
        except ValueError:
            if self._nodes.closed.is_set():
                raise self.give_up() from None
            raise

    def responded(self, attempt: Attempt, headers: Headers) -> None:
        """Records the headers of a node's response."""
        self._nodes.learn(headers)
        self._nodes.set_slow(attempt.address, False)

    def failed(self, attempt: Attempt, error: grpc.RpcError) -> None:
        """Records a failed attempt. Raises the call's error if another attempt cannot help."""
        if isinstance(error, grpc.Call | grpc.aio.AioRpcError):
            # A refusal without a body has its headers among the trailers.
            self._nodes.learn(
                as_headers(error.initial_metadata()) + as_headers(error.trailing_metadata())
            )
        failure = Failure.of_error(error)
        if failure.is_untrusted_by_grpc and self._nodes.trust.lists:
            # The node may have renewed its certificate. The next check decides.
            self._nodes.trust.check_again(attempt.address)
            failure = Failure.of_error(NodeUnchecked("the certificate has changed"))
        self._failures[attempt.address] = failure
        _log.debug("%s failed at %s: %s", self._name, attempt.address, failure)
        self._nodes.set_slow(attempt.address, failure.is_timeout)
        self.is_in_doubt |= self._kind.has_effect and failure.may_be_applied
        if failure.is_final:
            raise self._final_error(failure) from None
        self._choose_next_node(attempt, failure)
        if (self._kind == Kind.ONCE and self.is_in_doubt) or self._is_unknown_everywhere():
            raise self.give_up() from None
        self._check_certificates()

    def move_on(self, attempt: Attempt) -> None:
        """Makes the next attempt go to another node."""
        self._nodes.move_on(self._needs_leader, attempt.address)

    def give_up(self) -> RegistryError:
        """Returns the error for a call that ends without a result."""
        if self.is_in_doubt:
            return self.unknown_outcome(self._causes())
        reasons = frozenset(filter(None, (failure.reason for failure in self._failures.values())))
        if self._nodes.closed.is_set():
            problem = "the client is closed"
        elif "NOT_KNOWN_HERE" in reasons:
            problem = "no reachable node can currently tell whether the item exists"
        else:
            problem = "no node completed the call in time"
        return UnavailableError(
            f"{self._name}: {problem}{self._advice()}: {self._causes()}", reasons
        )

    def unknown_outcome(self, cause: str) -> OutcomeUnknownError:
        if self.request_ids:
            first, *others = self.request_ids
            subject = f"request id {first}" + f" and {len(others)} later ids" * bool(others)
            remedy = "retry with the same id and the same content"
        else:
            subject = "the call"
            is_safe = self._kind == Kind.IDEMPOTENT
            remedy = "it is safe to repeat the call" if is_safe else "check before you retry"
        return OutcomeUnknownError(
            f"{self._name}: the outcome of {subject} is unknown, and the write may still be "
            f"applied; {remedy} ({cause})",
            self.request_ids,
        )

    def _final_error(self, failure: Failure) -> RegistryError:
        request_id = self.request_ids[0] if self.request_ids else ""
        # The ledger's rejection of a call without a request id is as final as a stored rejection.
        is_decided = failure.decides(request_id) or (
            not request_id and "log_index" in failure.metadata
        )
        # A status that ends a stream says nothing about the stream's other requests.
        if self.is_in_doubt and (not is_decided or len(self.request_ids) > 1):
            return self.give_up()
        return failure.rejection(request_id)

    def _choose_next_node(self, attempt: Attempt, failure: Failure) -> None:
        now = time.monotonic()
        if failure.cannot_lead:
            self._distrusted_until[attempt.address] = now + _LEADER_HINT_DISTRUST_INTERVAL
        leader = failure.metadata.get("leader_address", "")
        if now < self._distrusted_until.get(leader, 0.0):
            leader = ""
        self._nodes.readmit_if_needed(
            [address for address, last in self._failures.items() if last.was_not_sent]
        )
        stays = failure.is_overloaded or failure.reason == "EARLIER_EPOCH"
        follows = not stays and self._nodes.move_on(self._needs_leader, attempt.address, leader)
        # Back off at the second hint in a row, because two nodes may name each other.
        self._followed_hint = follows and not self._followed_hint
        has_untried_nodes = not stays and len(self._failures) < len(self._nodes.addresses)
        if self._followed_hint or (has_untried_nodes and failure.was_not_sent):
            self._delay = 0.0
            return
        self._delay = self._backoff
        # Short delays find a new leader sooner. Only an overloaded node needs longer ones.
        longest = _MAX_RETRY_DELAY if failure.is_overloaded else _MAX_RETRY_DELAY / 5
        self._backoff = min(2 * self._backoff, longest)

    def _failed_everywhere(self) -> list[Failure]:
        """Returns each node's last failure, or nothing if some node has not been tried."""
        has_tried_all = len(self._failures) == len(self._nodes.addresses)
        return list(self._failures.values()) if has_tried_all else []

    def _is_unknown_everywhere(self) -> bool:
        """Whether a stale read would have to wait for a quorum, which its caller chose not to."""
        reachable = [it for it in self._failed_everywhere() if not it.cannot_lead]
        return bool(reachable) and all(it.reason == "NOT_KNOWN_HERE" for it in reachable)

    def _check_certificates(self) -> None:
        failures, identity = self._failed_everywhere(), self._nodes.identity
        if self.is_in_doubt or not failures or not all(it.was_not_sent for it in failures):
            return
        if identity.is_expired:
            problem = (
                f"your TLS certificate expired on {identity.expires_at:%Y-%m-%d %H:%M} UTC, so "
                "have a new certificate issued"
            )
        elif all(failure.is_certificate_error for failure in failures):
            problem = (
                "check that the addresses have the nodes' client ports, that these files belong "
                "to this registry, that your certificate is not revoked, and that this computer's "
                "clock is right"
            )
        else:
            return
        raise SetupError(
            f"{self._name}: cannot connect to any node with {identity.files}: {problem}"
            f"{self._advice()}: {self._causes()}"
        ) from None

    def _advice(self) -> str:
        if not self.request_ids:
            return ""
        return (
            f"; this call did not apply request id {self.request_ids[0]}, but keep that id, "
            "because an earlier call with it may have been applied"
        )

    def _causes(self) -> str:
        groups: dict[str, list[str]] = {}
        for address in self._nodes.addresses:
            groups.setdefault(str(self._failures.get(address, "not tried")), []).append(address)
        return "; ".join(f"{', '.join(nodes)}: {cause}" for cause, nodes in groups.items())
