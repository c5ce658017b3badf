"""Reads every page of a list."""

from collections.abc import AsyncGenerator, Iterable

from google.protobuf.message import Message

from carbon_registry.errors import ProtocolError
from carbon_registry.transport import unary
from carbon_registry.transport.method import Method, Reply
from carbon_registry.transport.session import Session
from carbon_registry.v1.event_pb2 import Event, ListEventsReply, ListEventsRequest


async def pages(
    session: Session, method: Method[Reply], request: Message, cursors: list[str]
) -> AsyncGenerator[Reply, None]:
    """Yields pages until the reply's `next_<cursor>` fields are empty. Each page is one call."""
    while True:
        reply = await unary.call(session, method, request)
        if isinstance(request, ListEventsRequest) and isinstance(reply, ListEventsReply):
            _check_events(request, reply)
            # A node refuses this field in combination with the cursor.
            request.after_log_index = 0
            request.history = reply.history
        following = {name: getattr(reply, f"next_{name}") for name in cursors}
        is_last = not any(following.values())
        if not is_last and following == {name: getattr(request, name) for name in cursors}:
            raise ProtocolError(f"{method.name}: the node's cursor {following} does not advance")
        yield reply
        if is_last:
            return
        for name, value in following.items():
            setattr(request, name, value)


def check_order(events: Iterable[Event], after: int) -> int:
    """Checks that the events' numbers ascend from `after`, and returns the last number."""
    for event in events:
        if event.event <= after:
            raise ProtocolError(f"event {event.event} arrived out of order, after event {after}")
        after = event.event
    return after


def _check_events(request: ListEventsRequest, reply: ListEventsReply) -> None:
    """Checks that the events ascend, and that a page of unfiltered events has no gap."""
    check_order(reply.events, request.after_event)
    if request.filter.ListFields() or not reply.events:
        return
    first = reply.events[0].event if request.after_log_index else request.after_event + 1
    for due, event in enumerate(reply.events, first):
        if event.event != due:
            raise ProtocolError(f"event {due} is missing from the node's response")
