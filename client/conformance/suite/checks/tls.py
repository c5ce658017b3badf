"""Checks that invalid TLS certificates stop a write, on both sides of a connection."""

from ..certificates import Defect, reissue
from ..driver import require
from ..lossy import node_certificate
from ..trial import DEPOSITOR, SHORT_CALL_TIMEOUT_S, Trial, expect_ok


def expired_client_certificate(trial: Trial) -> None:
    """With an expired TLS certificate a write fails. After renewal it is booked once."""
    pki, expired = trial.cluster.pki, trial.folder / "expired.pem"
    expired.write_bytes(
        reissue(pki, pki / "users" / f"{DEPOSITOR}.pem", Defect.EXPIRED)
    )
    result = trial.try_open(trial.cluster.addresses, SHORT_CALL_TIMEOUT_S, cert=expired)
    if result["outcome"] == "ok":
        result = trial.deposit("expired")
    require(result["outcome"] != "ok", "the client reported success without a response")
    trial.expect_bookings(0)
    trial.open(trial.cluster.addresses)
    expect_ok(trial.deposit("expired"), "the deposit with a valid TLS certificate")
    trial.expect_bookings(1)


def expired_node_certificate(trial: Trial) -> None:
    """A node with an expired TLS certificate gets no request. The other nodes are used."""
    refuses_node(trial, Defect.EXPIRED)


def node_of_another_ca(trial: Trial) -> None:
    """A node with a TLS certificate of another CA gets no request."""
    refuses_node(trial, Defect.OTHER_CA)


def node_with_another_name(trial: Trial) -> None:
    """A server whose TLS certificate is not for `carbon-registry` gets no request."""
    refuses_node(trial, Defect.OTHER_NAME)


def refuses_node(trial: Trial, defect: Defect) -> None:
    pki = trial.cluster.pki
    certificate = reissue(pki, node_certificate(pki), defect)
    invalid = trial.proxies(trial.cluster.addresses[:1], certificate)
    sent = f"the client sent a request to a node whose TLS certificate {defect.value}"
    trial.open(invalid.addresses, SHORT_CALL_TIMEOUT_S)
    result = trial.deposit("tls")
    require(not invalid.calls, sent)
    require(result["outcome"] != "ok", "the client reported success without a response")
    trial.open(invalid.addresses + trial.cluster.addresses)
    expect_ok(trial.deposit("tls"), "a deposit with one invalid node among valid nodes")
    require(not invalid.calls, sent)
    trial.expect_bookings(1)
