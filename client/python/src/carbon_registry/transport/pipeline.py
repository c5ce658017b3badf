"""Sends many independent requests over one stream, and resends those without a response."""

from collections import deque
from collections.abc import AsyncGenerator, Callable, Iterable
from dataclasses import dataclass
from itertools import islice
from typing import Any

import grpc
from google.protobuf.message import Message

from carbon_registry.errors import RejectedError
from carbon_registry.transport.attempts import Attempts
from carbon_registry.transport.failure import Failure, RequestRefused, StreamEnded
from carbon_registry.transport.io import Result
from carbon_registry.transport.method import Kind, Method, Reply, encode
from carbon_registry.transport.session import Session
from carbon_registry.transport.stream import Replies
from carbon_registry.transport.unary import request_id_of

WINDOW = 256
"""The maximum number of requests that wait for their responses."""


@dataclass
class _Pending:
    request_id: str
    message: bytes
    is_in_doubt: bool = False
    """Whether a stream broke after it may have delivered this write."""


def run(
    session: Session,
    method: Method[Reply],
    request_type: type[Message],
    requests: Iterable[Message],
    result_of: Callable[[Reply], Result],
) -> AsyncGenerator[Result | RejectedError, None]:
    """Yields each request's result or rejection, in the order of the requests."""
    pending: deque[_Pending] = deque()
    for request in requests:
        if not isinstance(request, request_type):
            raise TypeError(
                f"{method.name} sent nothing: each request must be a {request_type.__name__}, "
                f"not {type(request).__name__}"
            )
        pending.append(_Pending(request_id_of(request), encode(request)))
    if method.kind == Kind.WRITE and not all(request.request_id for request in pending):
        # The caller may stop iterating at any time, and then needs the ids of the writes in flight.
        raise ValueError(f"{method.name} sent nothing, because a request has no request id")
    return _exchange(Attempts(session, method.name, method.kind), method, pending, result_of)


async def _exchange(
    attempts: Attempts,
    method: Method[Reply],
    pending: deque[_Pending],
    result_of: Callable[[Reply], Result],
) -> AsyncGenerator[Result | RejectedError, None]:
    attempts.progressed()
    _report_window(attempts, pending)
    while pending:
        attempt = await attempts.next()
        has_replies = False
        try:
            with Replies(attempts, attempt, method, None) as replies:
                for request in islice(pending, WINDOW):
                    replies.send(request.message)
                async for reply in replies:
                    has_replies = True
                    rejection = _rejection(pending[0], reply)
                    pending.popleft()
                    if len(pending) >= WINDOW:
                        replies.send(pending[WINDOW - 1].message)
                    yield rejection or result_of(reply)
                    if not pending:
                        return
                    attempts.progressed()
                raise StreamEnded
        except grpc.RpcError as error:
            # A refusal describes one request only, unless the node refused the whole stream.
            if method.kind == Kind.WRITE and (
                has_replies or Failure.of_error(error).may_be_applied
            ):
                for request in islice(pending, WINDOW):
                    request.is_in_doubt = True
            _report_window(attempts, pending)
            attempts.failed(attempt, error)


def _report_window(attempts: Attempts, pending: deque[_Pending]) -> None:
    window = list(islice(pending, WINDOW))
    attempts.request_ids = [request.request_id for request in window if request.request_id]
    attempts.is_in_doubt = any(request.is_in_doubt for request in window)


def _rejection(request: _Pending, reply: Any) -> RejectedError | None:
    """Returns the rejection in the reply to the oldest request, or `None` after a success."""
    outcome = reply.WhichOneof("outcome")
    if outcome is None or request_id_of(reply) != request.request_id:
        raise RequestRefused(
            Failure(grpc.StatusCode.INTERNAL, "the response is empty or belongs to another request")
        )
    if outcome != "refused":
        return None
    failure = Failure.of_refusal(reply.refused)
    if not failure.is_final or (request.is_in_doubt and not failure.decides(request.request_id)):
        raise RequestRefused(failure)
    return failure.rejection(request.request_id)
