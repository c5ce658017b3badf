"""TLS certificates are verified, and requests are signed."""

from hashlib import sha256
from pathlib import Path

import pytest
from conftest import Connect
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from mocks import Authority, Nodes, key_pem

from carbon_registry import FileSigner, Identity, SetupError
from carbon_registry.v1.cash_pb2 import ListBanksReply
from carbon_registry.v1.settlement_pb2 import SignedTrades

EMPTY = ListBanksReply()
KEY = Ed25519PrivateKey.from_private_bytes(bytes(range(32)))


@pytest.mark.parametrize("fault", ["expired", "other name", "other CA"])
def test_a_node_with_an_invalid_certificate_gets_no_request(
    nodes: Nodes, connect: Connect, tmp_path_factory: pytest.TempPathFactory, fault: str
) -> None:
    issuer = Authority(tmp_path_factory.mktemp("ca")) if fault == "other CA" else nodes.authority
    name = "other" if fault == "other name" else "carbon-registry"
    invalid = nodes.start(EMPTY, pair=issuer.issue(name, days=-1 if fault == "expired" else 1))
    with pytest.raises(SetupError, match="did not apply request id pay-1"):
        connect(invalid).cash.deposit(request_id="pay-1")
    assert connect(invalid, nodes.start(EMPTY)).cash.list_banks() == EMPTY
    assert not invalid.calls


def test_an_expired_certificate_is_explained_and_can_be_renewed(
    nodes: Nodes, connect: Connect
) -> None:
    node = nodes.start(EMPTY)
    connect.identity = nodes.authority.identity("old", days=-1)
    registry = connect(node)
    with pytest.raises(SetupError, match="your TLS certificate expired on"):
        registry.cash.list_banks()
    registry.renew(nodes.authority.identity("new"))
    registry.cash.list_banks()
    assert [call.caller for call in node.calls] == ["new"]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "gbk"])
def test_files_from_a_windows_editor_are_read(
    nodes: Nodes, connect: Connect, tmp_path: Path, encoding: str
) -> None:
    for path in (tmp_path / "client-ca.pem", *(tmp_path / "users").iterdir()):
        path.write_text(f"证书\n{path.read_text()}", encoding, newline="\r\n")
    connect.identity = Identity.from_pki(tmp_path, "bank-102")
    assert connect(nodes.start(EMPTY)).cash.list_banks() == EMPTY


@pytest.mark.parametrize(
    ("name", "content", "problem"),
    [
        ("client-ca.pem", b"", "no valid certificate"),
        ("users/bank-102.key", b"text", "no unencrypted private key"),
        ("users/bank-102.key", key_pem(KEY), "is not the key of"),
        ("users/bank-102.key", b"-----BEGIN DPAPI PROTECTED KEY-----\nAAAA\n", "another user"),
        ("users/bank-102.signing.key", b"pkcs11-key-v1 00 pkcs11:\n" + key_pem(KEY), "hardware"),
    ],
)
def test_an_unusable_file_is_named(
    nodes: Nodes, tmp_path: Path, name: str, content: bytes, problem: str
) -> None:
    nodes.authority.identity("bank-102")
    (tmp_path / name).write_bytes(content)
    with pytest.raises(SetupError, match=f"{Path(name).name}.* {problem}"):
        Identity.from_pki(tmp_path, "bank-102")


def signature_of(operation: int, request: bytes) -> bytes:
    digest = sha256(bytes([0, 0, 0, operation]) + request).digest()
    signature = KEY.sign(b"twin-city-registry/request/v1\noriginal\n" + digest)
    return KEY.public_key().public_bytes_raw() + signature


def test_binding_requests_are_signed_with_the_newest_key_in_the_folder(
    nodes: Nodes, connect: Connect, tmp_path: Path
) -> None:
    keys = key_pem(KEY) + key_pem(Ed25519PrivateKey.generate())
    (tmp_path / "users" / "signer.signing.key").write_bytes(keys)
    connect.identity, node = nodes.authority.identity("signer"), nodes.start(EMPTY)
    registry = connect(node)
    registry.settlement.submit_manifest()
    registry.control.approve()
    registry.pledge.accept_pledge()
    registry.pledge.release_pledge()
    registry.pledge.accept_substitution()
    registry.pledge.declare_default()
    registry.pledge.release_whole_pledge()
    registry.pledge.release_part_of_pledge()
    registry.pledge.correct_claim(request_id="claim-1")
    registry.pledge.decline_pledge()
    registry.settlement.submit_trades(date="2021-12-16", chunk_number=1, trades=[])
    lookup, *signed, declined, submitted = node.calls
    assert lookup.method == "ListPolicies" and "signature-bin" not in declined.headers
    for operation, call in zip((20, 41, 51, 54, 56, 58, 63, 64, 65), signed, strict=True):
        assert call.headers["signature-bin"] == signature_of(operation, call.request)
    chunk = SignedTrades.FromString(submitted.request)
    assert submitted.method == "SubmitSignedTrades"
    assert chunk.signature == signature_of(19, chunk.request.chunk)


class Module:
    """Stands for a hardware module."""

    public_key = KEY.public_key().public_bytes_raw()
    key: Ed25519PrivateKey | None = KEY

    def sign(self, message: bytes) -> bytes:
        if self.key is None:
            raise OSError("the token was removed")
        return self.key.sign(message)


def test_a_request_is_sent_only_if_the_module_signs_it_correctly(
    nodes: Nodes, connect: Connect
) -> None:
    module, node = Module(), nodes.start(EMPTY)
    connect.identity = nodes.authority.identity("signer", signer=module)
    pledges = connect(node, cluster_id="original").pledge
    pledges.accept_pledge()
    for module.key, problem in ((None, "removed"), (Ed25519PrivateKey.generate(), "not match")):
        with pytest.raises(SetupError, match=f"was not sent.*{problem}"):
            pledges.accept_pledge()
    [call] = node.calls
    assert call.headers["signature-bin"] == signature_of(51, call.request)


def test_a_tls_key_cannot_sign_requests(nodes: Nodes, tmp_path: Path) -> None:
    nodes.authority.identity("bank-102")
    with pytest.raises(SetupError, match="not an Ed25519 key"):
        FileSigner(tmp_path / "users" / "bank-102.key")
