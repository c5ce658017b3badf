"""A minimal client with its driver, written directly on gRPC. It passes the suite, unless
its argument names a flaw from `flaws.py`."""

import hashlib
import json
import sys
import time
import uuid
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path
from typing import Any

import grpc
from carbon_registry.v1 import (
    cash_pb2,
    event_pb2,
    pledge_pb2,
    proof_pb2,
    query_pb2,
)
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

from selftest import plain_exchange
from selftest.lax_tls import LAX_FLAWS, open_tunnel

FLAW = sys.argv[1] if len(sys.argv) > 1 else ""
RETRIED = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "RESOURCE_EXHAUSTED")
FINAL_BY_FLAW = {
    "overload-is-final": "OVERLOADED",
    "ignores-leader-address": "NOT_LEADER",
    "superseded-is-final": "SUPERSEDED",
    "waits-for-first-node": "DEADLINE_EXCEEDED",
}
# A feed is reopened this often, which also ends a silent feed.
FEED_TIMEOUT_S = 5
ACCEPT_PLEDGE_OPERATION = 51
RELEASE_OPERATION = 54 if FLAW == "signs-as-old-release" else 64
Json = dict[str, Any]


class Failure(Exception):
    def __init__(self, outcome: str, reason: str) -> None:
        self.result = {"outcome": outcome, "reason": reason}


class Client:
    def __init__(self, settings: Json) -> None:
        self.settings = settings
        self.endpoints: list[str] = settings["endpoints"]
        self.node = self.endpoints[0]
        self.channels: dict[str, grpc.Channel] = {}
        self.headers: dict[str, str] = {}
        self.used_ids: dict[str, str] = {}

    def channel(self) -> grpc.Channel:
        if self.node not in self.channels:
            files = [Path(self.settings[k]).read_bytes() for k in ("ca", "key", "cert")]
            options = [
                ("grpc.ssl_target_name_override", "carbon-registry"),
                ("grpc.max_reconnect_backoff_ms", 1000),
            ]
            self.channels[self.node] = (
                grpc.insecure_channel(open_tunnel(self.node, self.settings, FLAW))
                if FLAW in LAX_FLAWS
                else grpc.secure_channel(
                    self.node, grpc.ssl_channel_credentials(*files), options
                )
            )
        return self.channels[self.node]

    def learn(self, metadata: Any) -> None:
        received = dict(metadata or ())
        if "cluster-id" in received and FLAW != "no-cluster-id":
            self.headers.setdefault("cluster-id", received["cluster-id"])
        if "recovery-epoch" in received and FLAW != "no-epoch":
            epochs = (received["recovery-epoch"], self.headers.get("recovery-epoch", 0))
            self.headers["recovery-epoch"] = str(max(map(int, epochs)))

    def retry(self, attempt: Callable[[], Any], is_write: bool = False) -> Any:
        deadline = time.monotonic() + self.settings["call_timeout_ms"] / 1000
        is_in_doubt = False
        if FLAW == "waits-for-first-node":
            self.node = self.endpoints[0]
        while True:
            try:
                return attempt()
            except grpc.RpcError as error:
                code, trailers = error.code().name, error.trailing_metadata()
            self.learn(trailers)
            info = error_info(trailers)
            reason = "" if FLAW == "drops-reason" else info.reason or code
            if "log_index" in info.metadata or code == "INVALID_ARGUMENT":
                raise Failure("rejected", reason)
            is_refusal = code in ("FAILED_PRECONDITION", "PERMISSION_DENIED")
            is_refusal |= info.metadata.get("outcome") == "not_applied"
            is_in_doubt = not is_refusal or (
                is_in_doubt and FLAW != "last-error-decides"
            )
            is_final = code not in RETRIED or reason == FINAL_BY_FLAW.get(FLAW)
            if reason == "OTHER_CLUSTER" and FLAW == "adopts-other-cluster":
                del self.headers["cluster-id"]
            elif is_final or time.monotonic() > deadline:
                is_unknown = is_write and is_in_doubt and FLAW != "timeout-is-failure"
                raise Failure("unknown" if is_unknown else "failed", reason)
            known = (
                self.endpoints.index(self.node) if self.node in self.endpoints else -1
            )
            following = self.endpoints[(known + 1) % len(self.endpoints)]
            self.node = info.metadata.get("leader_address") or following
            time.sleep(0.05)

    def attempt(self, method: str, request: Any, reply: Any, *headers: Any) -> Any:
        send: Any = self.channel().unary_unary(
            f"/registry.v1.{method}", type(request).SerializeToString, reply.FromString
        )
        response, call = send.with_call(
            request,
            timeout=self.settings["attempt_timeout_ms"] / 1000,
            metadata=(*self.headers.items(), *headers),
        )
        self.learn(call.initial_metadata())
        return response

    def read(self, method: str, request: Any, reply: Any) -> Any:
        return self.retry(lambda: self.attempt(method, request, reply))

    def deposit(self, order: Json) -> Json:
        amount = Decimal(order["amount_yuan"])
        saved = Path(self.settings["state_dir"], order["payment"])
        stored = saved.read_text() if saved.exists() else uuid.uuid4().hex
        if FLAW not in ("trusts-missing-ids", "forgets-ids"):
            stored = self.used_ids.setdefault(order["payment"], stored)
        request = cash_pb2.DepositRequest(
            request_id=stored,
            account_id=order["account_id"],
            bank_id=order["bank_id"],
            amount_yuan=f"{amount:.2f}" if FLAW == "rounds-amounts" else str(amount),
        )
        if FLAW == "float-amounts":
            request.amount_yuan = f"{float(amount):.2f}"
        if FLAW == "id-from-content":
            request.request_id = f"{request.account_id}-{amount}"
        if FLAW not in ("id-saved-after-success", "forgets-ids"):
            saved.write_text(request.request_id)

        def attempt() -> Any:
            if FLAW in ("new-id-per-attempt", "new-id-at-new-leader"):
                request.request_id = uuid.uuid4().hex
            request.bank_reference = request.request_id
            return self.attempt("CashService/Deposit", request, cash_pb2.DepositReply)

        try:
            balance = self.retry(attempt, is_write=True).balance
        except Failure:
            if FLAW == "new-id-after-rejection":
                saved.unlink()
            raise
        if FLAW == "id-saved-after-success":
            saved.write_text(request.request_id)
        return {"available_yuan": balance.available_yuan}

    def balance(self, order: Json) -> Json:
        request = query_pb2.GetOverviewRequest(
            account_id=order["account_id"], bank_id=order["bank_id"]
        )
        reply = self.read(
            "QueryService/GetOverview", request, query_pb2.GetOverviewReply
        )
        [cash] = [it for it in reply.account.cash if it.bank_id == order["bank_id"]]
        return {"available_yuan": cash.available_yuan}

    def events(self, order: Json) -> Json:
        request = event_pb2.ListEventsRequest(
            after_event=order["after_event"],
            page_size=order["page_size"],
            filter=event_pb2.EventFilter(account_id=order["account_id"]),
        )
        events = []
        while True:
            page = self.read(
                "EventService/ListEvents", request, event_pb2.ListEventsReply
            )
            events += [event.event for event in page.events]
            request.after_event = page.next_after_event
            if not page.next_after_event or FLAW == "first-page-only":
                return {"events": events}

    def watch(self, order: Json) -> Json:
        request = event_pb2.WatchEventsRequest(
            after_event=order["after_event"],
            filter=event_pb2.EventFilter(account_id=order["account_id"]),
        )
        remaining = order["count"]
        # The flaw loses exactly one event, so a later event always reveals the gap.
        must_skip = FLAW == "feed-resumes-too-late"

        def attempt() -> None:
            nonlocal remaining, must_skip
            is_resumed = remaining < order["count"]
            feed: Any = self.channel().unary_stream(
                "/registry.v1.EventService/WatchEvents",
                event_pb2.WatchEventsRequest.SerializeToString,
                event_pb2.WatchEventsReply.FromString,
            )(request, timeout=FEED_TIMEOUT_S, metadata=tuple(self.headers.items()))
            if FLAW != "feed-ignores-headers":
                self.learn(feed.initial_metadata())
            for message in feed:
                for event in message.events[:remaining]:
                    if is_resumed and must_skip:
                        must_skip = False
                        continue
                    print(json.dumps({"event": event.event}), flush=True)
                    remaining -= 1
                if not remaining:
                    feed.cancel()
                    return
                if FLAW != "feed-restarts":
                    request.after_event = message.through_event

        self.retry(attempt)
        while remaining and FLAW != "feed-stops-at-end":
            time.sleep(0.05)
            self.retry(attempt)
        return {}

    def accept_pledge(self, order: Json) -> Json:
        request = pledge_pb2.PledgeRequest(
            request_id=order["payment"],
            pledge_id=order["pledge_id"],
            version=order["version"],
        )
        return self.signed_write("AcceptPledge", ACCEPT_PLEDGE_OPERATION, request)

    def release_pledge(self, order: Json) -> Json:
        request = pledge_pb2.ReleasePledgeRequest(
            request_id=order["payment"],
            pledge_id=order["pledge_id"],
            version=order["version"],
            quantity_tco2e=order["quantity_tco2e"],
        )
        return self.signed_write("ReleasePartOfPledge", RELEASE_OPERATION, request)

    def request_outcome(self, order: Json) -> Json:
        saved = Path(self.settings["state_dir"], order["payment"])
        is_known = saved.exists() and FLAW != "looks-up-the-key"
        request = query_pb2.GetRequestOutcomeRequest(
            write_request_id=saved.read_text() if is_known else order["payment"]
        )
        reply = self.read(
            "QueryService/GetRequestOutcome", request, query_pb2.GetRequestOutcomeReply
        )
        return {"state": query_pb2.RequestOutcome.Name(reply.outcome)}

    def stream(self, method: str, requests: list[Any], reply: Any) -> Any:
        start: Any = self.channel().stream_stream(
            f"/registry.v1.{method}",
            lambda it: it.SerializeToString(),
            reply.FromString,
        )
        return start(iter(requests), metadata=tuple(self.headers.items()))

    def signed_write(self, name: str, operation: int, request: Any) -> Json:
        headers = []
        if self.settings["signing_key"]:
            signature = self.sign(operation, request.SerializeToString())
            headers.append(("signature-bin", signature))
        method, reply = f"PledgeService/{name}", pledge_pb2.PledgeReply
        self.retry(
            lambda: self.attempt(method, request, reply, *headers), is_write=True
        )
        return {}

    def sign(self, operation: int, request: bytes) -> bytes:
        if FLAW != "signs-without-cluster-id":
            query = proof_pb2.ListPoliciesRequest()
            self.read("ProofService/ListPolicies", query, proof_pb2.ListPoliciesReply)
        key: Any = load_pem_private_key(
            Path(self.settings["signing_key"]).read_bytes(), None
        )
        digest = hashlib.sha256(operation.to_bytes(4, "big") + request).digest()
        start = f"twin-city-registry/request/v1\n{self.headers.get('cluster-id', '')}\n"
        return bytes(
            key.public_key().public_bytes_raw() + key.sign(start.encode() + digest)
        )


def error_info(trailers: Any) -> ErrorInfo:
    info = ErrorInfo()
    details = dict(trailers or ()).get("grpc-status-details-bin", b"")
    for detail in Status.FromString(details).details:
        detail.Unpack(info)
    return info


def main() -> None:
    client: Client | None = None
    for line in sys.stdin:
        order, result = json.loads(line), {"outcome": "ok"}
        if FLAW == "logs-to-stdout":
            print("performing", order["op"], flush=True)
        if FLAW == "crashes":
            sys.exit(1)
        try:
            if order["op"] == "open":
                for channel in client.channels.values() if client else ():
                    channel.close()
                client = Client(order)
            elif hasattr(plain_exchange, order["op"]):
                result |= getattr(plain_exchange, order["op"])(client, order, FLAW)
            else:
                result |= getattr(client, order["op"])(order)
        except Failure as failure:
            if FLAW != "swallows-errors":
                result = failure.result
        print(json.dumps(result), flush=True)


if __name__ == "__main__":
    main()
