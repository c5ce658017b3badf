"""A revocation list beside the CA file keeps requests away from revoked nodes."""

import socket
from contextlib import closing
from pathlib import Path

import pytest
from conftest import Connect
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding
from mocks import WAIT_TIMEOUT, Authority, Nodes

from carbon_registry import Identity, Registry, SetupError, Timeouts
from carbon_registry.v1.cash_pb2 import ListBanksReply

EMPTY = ListBanksReply()
NODE_NAME = "carbon-registry"


def identity_with(folder: Path, revocation_list: bytes) -> Identity:
    (folder / "client-ca.crl").write_bytes(revocation_list)
    return Identity.from_pki(folder, "bank-102")


@pytest.mark.parametrize("form", ["PEM", "DER", "UTF-16", "outdated", "second in the file"])
def test_a_revoked_node_gets_no_request(
    nodes: Nodes, connect: Connect, tmp_path: Path, form: str
) -> None:
    pair = nodes.authority.issue(NODE_NAME)
    pem = nodes.authority.revocation_list(pair[1], age_days=5 if form == "outdated" else 0)
    other_forms = {
        "DER": x509.load_pem_x509_crl(pem).public_bytes(Encoding.DER),
        "UTF-16": pem.decode().encode("utf-16"),
        "second in the file": nodes.authority.revocation_list(age_days=9) + pem,
    }
    connect.identity = identity_with(tmp_path, other_forms.get(form, pem))
    revoked = nodes.start(EMPTY, pair=pair)
    with pytest.raises(SetupError, match="did not apply request id pay-1.* is revoked"):
        connect(revoked).cash.deposit(request_id="pay-1")
    assert connect(revoked, nodes.start(EMPTY)).cash.list_banks() == EMPTY
    assert not revoked.calls


def test_a_checked_address_may_get_a_renewed_certificate_but_not_a_revoked_one(
    nodes: Nodes, connect: Connect, tmp_path: Path
) -> None:
    pair = nodes.authority.issue(NODE_NAME)
    connect.identity = identity_with(tmp_path, nodes.authority.revocation_list(pair[1]))
    first = nodes.start(EMPTY)
    cash = connect(first).cash
    cash.list_banks()
    first.stop()
    renewed = nodes.start(EMPTY, port=first.port)
    cash.list_banks()
    renewed.stop()
    revoked = nodes.start(EMPTY, pair=pair, port=first.port)
    with pytest.raises(SetupError, match="is revoked"):
        cash.list_banks()
    assert [len(node.calls) for node in (first, renewed, revoked)] == [1, 1, 0]


@pytest.mark.parametrize("source", ["node", "CA file"])
def test_a_revoked_intermediate_ca_takes_its_nodes_with_it(
    nodes: Nodes,
    connect: Connect,
    tmp_path: Path,
    tmp_path_factory: pytest.TempPathFactory,
    source: str,
) -> None:
    intermediate = Authority(tmp_path_factory.mktemp("ca"), root=nodes.authority)
    key, certificate = intermediate.issue(NODE_NAME)
    if source == "node":
        certificate += intermediate.pem
    else:
        (tmp_path / "client-ca.pem").write_bytes(nodes.authority.pem + intermediate.pem)
    node = nodes.start(EMPTY, pair=(key, certificate))
    connect.identity = identity_with(tmp_path, nodes.authority.revocation_list())
    assert connect(node).cash.list_banks() == EMPTY
    connect.identity = identity_with(tmp_path, nodes.authority.revocation_list(intermediate.pem))
    with pytest.raises(SetupError, match="is revoked"):
        connect(node).cash.list_banks()


@pytest.mark.parametrize("fault", ["expired", "other name", "other CA"])
def test_a_list_does_not_replace_the_other_checks(
    nodes: Nodes,
    connect: Connect,
    tmp_path: Path,
    tmp_path_factory: pytest.TempPathFactory,
    fault: str,
) -> None:
    connect.identity = identity_with(tmp_path, nodes.authority.revocation_list())
    issuer = Authority(tmp_path_factory.mktemp("ca")) if fault == "other CA" else nodes.authority
    name = "other" if fault == "other name" else NODE_NAME
    invalid = nodes.start(EMPTY, pair=issuer.issue(name, days=-1 if fault == "expired" else 1))
    with pytest.raises(SetupError, match="CERTIFICATE_VERIFY_FAILED"):
        connect(invalid).cash.list_banks()
    assert not invalid.calls


def test_only_a_later_edition_lifts_a_revocation(
    nodes: Nodes, connect: Connect, tmp_path: Path
) -> None:
    pair, without_list = nodes.authority.issue(NODE_NAME), connect.identity
    registry = connect(nodes.start(EMPTY, pair=pair))
    registry.cash.list_banks()
    revoking = identity_with(tmp_path, nodes.authority.revocation_list(pair[1], age_days=1))
    earlier = identity_with(tmp_path, nodes.authority.revocation_list(age_days=2))
    for identity in (revoking, earlier, without_list):
        registry.renew(identity)
        with pytest.raises(SetupError, match="is revoked"):
            registry.cash.list_banks()
    registry.renew(identity_with(tmp_path, nodes.authority.revocation_list()))
    assert registry.cash.list_banks() == EMPTY


def test_the_check_of_a_silent_node_ends_with_the_connect_timeout(
    nodes: Nodes, tmp_path: Path
) -> None:
    nodes.authority.identity("bank-102")
    identity = identity_with(tmp_path, nodes.authority.revocation_list())
    with socket.create_server(("127.0.0.1", 0)) as silent:
        addresses = [f"127.0.0.1:{silent.getsockname()[1]}", nodes.start(EMPTY).address]
        timeouts = Timeouts(call=WAIT_TIMEOUT, connect=1)
        with closing(Registry(addresses, identity, timeouts=timeouts)) as registry:
            assert registry.cash.list_banks() == EMPTY


def test_an_unusable_list_is_named(
    nodes: Nodes, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    nodes.authority.identity("bank-102")
    own = nodes.authority.revocation_list()
    for damaged in (b"", b"text", own[:-40], own + own[:-40]):
        with pytest.raises(SetupError, match="client-ca.crl is not a complete revocation list"):
            identity_with(tmp_path, damaged)
    with pytest.raises(SetupError, match="client-ca.crl cannot be used: no trusted CA signed"):
        identity_with(tmp_path, Authority(tmp_path_factory.mktemp("ca")).revocation_list())
    (tmp_path / "client-ca.crl").unlink()
    (tmp_path / "client-ca.crl").symlink_to("missing.crl")
    with pytest.raises(SetupError, match="cannot read .*client-ca.crl"):
        Identity.from_pki(tmp_path, "bank-102")
