"""Calls with one result."""

import logging
from collections.abc import Callable, Iterable
from typing import TypeVar

import grpc
from google.protobuf.message import Message

from carbon_registry.errors import SetupError
from carbon_registry.request_ids import new_request_id
from carbon_registry.signing import OPERATION_NUMBERS, sign_request
from carbon_registry.transport.attempts import Attempt, Attempts
from carbon_registry.transport.method import Kind, Method, Reply, encode
from carbon_registry.transport.session import Session
from carbon_registry.v1.common_pb2 import CONSISTENCY_STALE_OK
from carbon_registry.v1.proof_pb2 import ListPoliciesReply, ListPoliciesRequest

Result = TypeVar("Result")

_log = logging.getLogger("carbon_registry")
_LIST_POLICIES = Method("ProofService", "ListPolicies", Kind.READ, ListPoliciesReply)


def call(session: Session, method: Method[Reply], request: Message) -> Reply:
    """Performs a unary call. A write without a request id gets a random id for all its attempts."""
    if method.name == "ReleasePledge" and not getattr(request, "quantity_tco2e", 0):
        # `warnings.warn` would break programs that treat warnings as errors.
        _log.warning(
            "release_pledge with a quantity of 0 releases all the collateral; "
            "use release_whole_pledge or release_part_of_pledge"
        )
    request_ids = []
    if method.kind == Kind.WRITE:
        request_ids = [request_id_of(request) or new_request_id()]
        setattr(request, "request_id", request_ids[0])  # noqa: B010 (the type has no such field)
    message = encode(request)
    signature = sign(session, method, message)
    extra_headers = (("signature-bin", signature),) if signature else ()
    return retry(
        Attempts(session, method.name, method.kind, request_ids),
        lambda attempt: method.bind_unary(attempt.channel).with_call(
            message, timeout=attempt.timeout, metadata=attempt.headers + extra_headers
        ),
    )


def call_stream(
    attempts: Attempts,
    method: Method[Reply],
    request: bytes,
    join: Callable[[Iterable[Reply]], Result],
) -> Result:
    """Performs a streaming call as one unit, so that a retry starts at its first message again."""

    def send(attempt: Attempt) -> tuple[Result, grpc.Call]:
        replies = method.bind_stream(attempt.channel)(
            iter([request]), timeout=attempt.timeout, metadata=attempt.headers
        )
        try:
            return join(replies), replies
        finally:
            replies.cancel()

    return retry(attempts, send)


def request_id_of(request: Message) -> str:
    return str(getattr(request, "request_id", ""))


def retry(attempts: Attempts, send: Callable[[Attempt], tuple[Result, grpc.Call]]) -> Result:
    """Sends attempts until one succeeds or the call must end."""
    try:
        while True:
            attempt = attempts.next()
            try:
                with attempts.unless_closed():
                    result, finished = send(attempt)
                attempts.responded(attempt, finished)
                return result
            except grpc.RpcError as error:
                attempts.failed(attempt, error)
    except (KeyboardInterrupt, SystemExit) as interruption:
        if attempts.request_ids:
            interruption.add_note(str(attempts.unknown_outcome("interrupted")))
        raise


def sign(session: Session, method: Method[Reply], request: bytes) -> bytes:
    """Returns a request's signature, or no bytes if the call or the identity has none."""
    signer = session.nodes.identity.signer
    operation = OPERATION_NUMBERS.get(f"{method.service}/{method.name}")
    if signer is None or operation is None:
        return b""
    if session.nodes.cluster_id is None:
        # The signature covers the cluster id, which any response reveals.
        call(session, _LIST_POLICIES, ListPoliciesRequest(consistency=CONSISTENCY_STALE_OK))
    if session.nodes.cluster_id is None:
        raise SetupError(
            f"{method.name} was not sent, because its signature needs the cluster id, and the "
            "node's response has none: pass `cluster_id` to the client"
        )
    return sign_request(signer, session.nodes.cluster_id, operation, request)
