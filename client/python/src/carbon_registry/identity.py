"""The caller's TLS certificate and keys, and the CA that it trusts."""

from collections.abc import Iterable
from datetime import UTC, datetime
from os import PathLike
from os.path import lexists
from pathlib import Path
from typing import Self

import grpc
from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)

from carbon_registry.errors import SetupError
from carbon_registry.pem import read_pem
from carbon_registry.revocation import RevocationLists, read_lists
from carbon_registry.signing import FileSigner, Signer


class Identity:
    """The files with which a caller connects, and the key with which it signs requests."""

    def __init__(
        self,
        ca: str | PathLike[str],
        cert: str | PathLike[str],
        key: str | PathLike[str],
        *,
        signer: Signer | None = None,
    ) -> None:
        """Reads the client CA's certificate, the caller's certificate and its key from PEM files.

        Without `signer`, the identity signs with the key file in the same folder, if there is
        one. For `bank-102.key`, that file is `bank-102.signing.key`.

        If the CA file's folder has a revocation list of the same name, such as `client-ca.crl` for
        `client-ca.pem`, a client refuses the nodes on that list. The file is read only once.
        """
        authorities, chain = _read_certificates(Path(ca)), _read_certificates(Path(cert))
        try:
            private_key = load_pem_private_key(read_pem(Path(key)).encode(), None)
        except (ValueError, TypeError, UnsupportedAlgorithm) as error:
            raise SetupError(f"{key} contains no unencrypted private key in PEM") from error
        if private_key.public_key() != chain[0].public_key():
            raise SetupError(f"{key} is not the key of the TLS certificate {cert}")
        signing_key = Path(key).with_suffix(".signing.key")
        if signer is None and signing_key.exists():
            signer = FileSigner(signing_key)
        self.signer = signer
        self.expires_at: datetime = chain[0].not_valid_after_utc
        """When the caller's TLS certificate expires."""
        self.files = f"CA certificate {ca} and certificate {cert}"
        self.authorities = authorities
        self.revocation_lists: RevocationLists = ()
        # A link to a missing file is an error, because somebody meant the list to be checked.
        if lexists(crl := Path(ca).with_suffix(".crl")):
            # The CA file may have only the root, while an intermediate CA signs the list.
            self.revocation_lists = read_lists(crl, authorities + chain[1:])
        self._chain = encode_certificates(chain)
        self._key = private_key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())

    @classmethod
    def from_pki(cls, pki: str | PathLike[str], user: str, *, signer: Signer | None = None) -> Self:
        """Reads a user, such as `bank-102`, from a folder that `registryctl pki init` created."""
        users = Path(pki, "users")
        ca = Path(pki, "client-ca.pem")
        return cls(ca, users / f"{user}.pem", users / f"{user}.key", signer=signer)

    def credentials(self, trusted: Iterable[x509.Certificate]) -> grpc.ChannelCredentials:
        """Returns gRPC's credentials for connections to nodes under the `trusted` certificates."""
        return grpc.ssl_channel_credentials(encode_certificates(trusted), self._key, self._chain)

    @property
    def is_expired(self) -> bool:
        """Whether the caller's TLS certificate has expired, by this machine's clock."""
        return self.expires_at < datetime.now(UTC)


def _read_certificates(path: Path) -> list[x509.Certificate]:
    # This also refuses an empty CA file, for which gRPC could trust the public CAs instead.
    try:
        return x509.load_pem_x509_certificates(read_pem(path).encode())
    except ValueError as error:
        raise SetupError(f"{path} contains no valid certificate in PEM") from error


def encode_certificates(certificates: Iterable[x509.Certificate]) -> bytes:
    return b"".join(certificate.public_bytes(Encoding.PEM) for certificate in certificates)
