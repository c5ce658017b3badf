"""Streams that a node sends in response to one request."""

from collections.abc import AsyncGenerator
from typing import Any

import grpc
from google.protobuf.message import Message

from carbon_registry.errors import ProtocolError
from carbon_registry.transport.attempts import Attempts
from carbon_registry.transport.failure import StreamEnded
from carbon_registry.transport.method import Method, Reply, encode
from carbon_registry.transport.paging import check_order
from carbon_registry.transport.session import Session
from carbon_registry.transport.stream import Replies, StreamIdle
from carbon_registry.v1.event_pb2 import WatchEventsReply, WatchEventsRequest
from carbon_registry.v1.pledge_pb2 import WatchPledgesRequest


async def watch(
    session: Session, method: Method[Reply], request: Message, start: str, end: str
) -> AsyncGenerator[Reply, None]:
    """Yields a feed's messages without a gap or a duplicate, until the caller stops.

    A broken feed resumes with the request's field `start` set to the last message's field `end`.
    """
    attempts = Attempts(session, method.name, method.kind)
    while True:
        attempt = await attempts.next()
        try:
            with Replies(attempts, attempt, method, encode(request)) as replies:
                async for reply in replies:
                    position = getattr(reply, end)
                    _check_continuity(request, reply, getattr(request, start), position)
                    setattr(request, start, position)
                    if isinstance(request, (WatchEventsRequest, WatchPledgesRequest)):
                        request.history = getattr(reply, "history", "") or request.history
                    yield reply
                    attempts.progressed()
                raise StreamEnded
        except StreamIdle:
            # The first release sends no heartbeats, so silence alone must not end the feed.
            attempts.progressed()
            attempts.move_on(attempt)
        except grpc.RpcError as error:
            attempts.failed(attempt, error)


async def read_once(
    session: Session, method: Method[Reply], request: Message
) -> AsyncGenerator[Reply, None]:
    """Yields the messages of a stream that cannot resume. It is retried until its first message."""
    attempts = Attempts(session, method.name, method.kind)
    has_started = False
    while not has_started:
        attempt = await attempts.next()
        try:
            with Replies(attempts, attempt, method, encode(request)) as replies:
                async for reply in replies:
                    has_started = True
                    yield reply
                return
        except grpc.RpcError as error:
            attempts.failed(attempt, error)
    raise attempts.give_up()


def _check_continuity(request: Message, reply: Message, after: Any, through: Any) -> None:
    # Only a numeric position has an order that the client can check.
    is_consistent = isinstance(through, str) or through >= after
    if isinstance(reply, WatchEventsReply):
        is_consistent = check_order(reply.events, after) <= through
        if isinstance(request, WatchEventsRequest) and not request.filter.ListFields():
            is_consistent &= through == after + len(reply.events)
    if not is_consistent:
        raise ProtocolError(
            f"the feed is inconsistent: a message that ends at {through} does not continue from "
            f"{after}. Resume after {after}, and notify the registry"
        )
