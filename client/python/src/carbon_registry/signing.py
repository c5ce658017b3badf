"""Signs the requests that commit the caller, such as the acceptance of a pledge."""

from hashlib import sha256
from os import PathLike
from pathlib import Path
from typing import Protocol

from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from carbon_registry.errors import SetupError
from carbon_registry.pem import read_pem

OPERATION_NUMBERS = {
    "SettlementService/SubmitSignedTrades": 19,
    "SettlementService/SubmitManifest": 20,
    "ControlService/Approve": 41,
    "PledgeService/AcceptPledge": 51,
    "PledgeService/ReleasePledge": 54,
    "PledgeService/AcceptSubstitution": 56,
    "PledgeService/DeclareDefault": 58,
    "PledgeService/ReleaseWholePledge": 63,
    "PledgeService/ReleasePartOfPledge": 64,
    "PledgeService/CorrectClaim": 65,
    "PledgeService/AmendPledge": 66,
    "PledgeService/DraftPledge": 68,
    "EmissionsService/DeclareEmissions": 160,
}
"""The calls that are signed, with the numbers that their signatures cover."""


class Signer(Protocol):
    """An Ed25519 key. Implement this protocol to sign with a key in a hardware module.

    Several threads may call a signer concurrently. The call's deadline does not cover signing, so
    `sign` needs a timeout of its own.
    """

    @property
    def public_key(self) -> bytes:
        """The 32 bytes of the public key."""

    def sign(self, message: bytes, /) -> bytes:
        """Returns the 64 bytes of the message's signature."""


class FileSigner:
    """Signs with the first key in a key file, such as `bank-102.signing.key`."""

    def __init__(self, path: str | PathLike[str]) -> None:
        text = read_pem(Path(path))
        # An older key in PEM may follow the reference, but only the first key is current.
        if "pkcs11-key-" in text.partition("-----BEGIN")[0]:
            raise SetupError(
                f"{path} refers to a key in a hardware module, which this library does not call: "
                "pass a `Signer` for that module as `signer`"
            )
        try:
            key = load_pem_private_key(text.encode(), None)
        except (ValueError, TypeError, UnsupportedAlgorithm) as error:
            raise SetupError(f"{path} contains no unencrypted private key in PEM") from error
        if not isinstance(key, Ed25519PrivateKey):
            raise SetupError(f"{path} cannot sign requests, because its key is not an Ed25519 key")
        self._key = key

    @property
    def public_key(self) -> bytes:
        """The 32 bytes of the public key."""
        return self._key.public_key().public_bytes_raw()

    def sign(self, message: bytes, /) -> bytes:
        """Returns the 64 bytes of the message's signature."""
        return self._key.sign(message)


def sign_request(signer: Signer, cluster_id: str, operation: int, request: bytes) -> bytes:
    """Returns the public key followed by the signature of an encoded request."""
    digest = sha256(operation.to_bytes(4) + request).digest()
    message = f"twin-city-registry/request/v1\n{cluster_id}\n".encode() + digest
    failure = "the request was not sent, because it could not be signed"
    try:
        public_key, signature = signer.public_key, signer.sign(message)
        Ed25519PublicKey.from_public_bytes(public_key).verify(signature, message)
    except InvalidSignature as error:
        raise SetupError(f"{failure}: the signature does not match the public key") from error
    except Exception as error:
        raise SetupError(f"{failure}: {error!r}") from error
    return public_key + signature
