"""Calls with one result."""

from asyncio import CancelledError
from collections.abc import Awaitable, Callable

import grpc
from google.protobuf.message import Message

from carbon_registry.errors import SetupError
from carbon_registry.request_ids import new_request_id
from carbon_registry.signing import OPERATION_NUMBERS, sign_request
from carbon_registry.transport.attempts import Attempt, Attempts
from carbon_registry.transport.failure import StreamEnded
from carbon_registry.transport.io import Headers, Result
from carbon_registry.transport.method import Kind, Method, Reply, encode
from carbon_registry.transport.session import Session
from carbon_registry.v1.common_pb2 import CONSISTENCY_STALE_OK
from carbon_registry.v1.proof_pb2 import ListPoliciesReply, ListPoliciesRequest

_LIST_POLICIES = Method("ProofService", "ListPolicies", Kind.READ, ListPoliciesReply)


async def call(session: Session, method: Method[Reply], request: Message) -> Reply:
    """Performs a unary call. All attempts of a write have the same request id."""
    request_ids = []
    if method.kind == Kind.WRITE:
        request_ids = [request_id_of(request) or _random_id(method, request)]
        setattr(request, "request_id", request_ids[0])  # noqa: B010 (the type has no such field)
    message = encode(request)
    signature = await sign(session, method, message)
    extra_headers = (("signature-bin", signature),) if signature else ()
    return await retry(
        Attempts(session, method.name, method.kind, request_ids),
        lambda attempt: session.nodes.io.call_unary(
            attempt.channel, method, message, attempt.timeout, attempt.headers + extra_headers
        ),
    )


def _random_id(method: Method[Reply], request: Message) -> str:
    """Returns an id for a write with a natural key. A restart would lose that id."""
    key = method.natural_key
    if key is None or (key and not getattr(request, key)):
        raise ValueError(
            f"{method.name} was not sent, because it has no request_id, and repeating it would "
            "book it again. Pass request_id=ids.get(key), where ids is a RequestIds and key is "
            "your own name for this operation" + (f", or give its {key}" if key else "")
        )
    return new_request_id()


async def call_stream(
    attempts: Attempts,
    method: Method[Reply],
    request: bytes,
    is_complete: Callable[[Reply], bool] | None,
) -> Reply:
    """Merges a stream's messages into one reply. A retry starts at the first message again.

    Without `is_complete`, the first message is the whole reply.
    """

    async def send(attempt: Attempt) -> tuple[Reply, Headers]:
        stream = attempts.io.open_stream(
            attempt.channel, method, request, attempt.timeout, attempt.headers
        )
        try:
            joined = method.reply_type()
            while (part := await stream.receive(None)) is not None:
                joined.MergeFrom(part)
                if is_complete is None:
                    return joined, await stream.headers(None)
            if is_complete is None or not is_complete(joined):
                raise StreamEnded
            return joined, await stream.headers(None)
        finally:
            stream.cancel()

    return await retry(attempts, send)


def request_id_of(request: Message) -> str:
    return str(getattr(request, "request_id", ""))


async def retry(
    attempts: Attempts, send: Callable[[Attempt], Awaitable[tuple[Result, Headers]]]
) -> Result:
    """Sends attempts until one succeeds or the call must end."""
    try:
        while True:
            attempt = await attempts.next()
            try:
                with attempts.unless_closed():
                    result, headers = await send(attempt)
                attempts.responded(attempt, headers)
                return result
            except grpc.RpcError as error:
                attempts.failed(attempt, error)
    except (KeyboardInterrupt, SystemExit, CancelledError) as interruption:
        if attempts.request_ids:
            interruption.add_note(str(attempts.unknown_outcome("interrupted")))
        raise


async def sign(session: Session, method: Method[Reply], request: bytes) -> bytes:
    """Returns a request's signature, or no bytes if the call or the identity has none."""
    signer = session.nodes.identity.signer
    operation = OPERATION_NUMBERS.get(f"{method.service}/{method.name}")
    if signer is None or operation is None:
        return b""
    if session.nodes.cluster_id is None:
        # The signature covers the cluster id, which any response reveals.
        await call(session, _LIST_POLICIES, ListPoliciesRequest(consistency=CONSISTENCY_STALE_OK))
    cluster_id = session.nodes.cluster_id
    if cluster_id is None:
        raise SetupError(
            f"{method.name} was not sent, because its signature needs the cluster id, and the "
            "node's response has none: pass `cluster_id` to the client"
        )
    return await session.nodes.io.call_blocking(
        lambda: sign_request(signer, cluster_id, operation, request)
    )
