"""Certificate revocation lists, against which the nodes' TLS certificates are checked."""

import re
from collections.abc import Sequence
from pathlib import Path

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm

from carbon_registry.errors import SetupError
from carbon_registry.pem import read_pem

RevocationLists = tuple[x509.CertificateRevocationList, ...]


def read_lists(path: Path, signers: Sequence[x509.Certificate]) -> RevocationLists:
    """Reads a file with lists in PEM or DER. One of `signers` must have signed each list."""
    sections = re.split("(?=-----BEGIN X509 CRL)", read_pem(path))[1:]
    try:
        lists = tuple(x509.load_pem_x509_crl(section.encode()) for section in sections)
        lists = lists or (x509.load_der_x509_crl(path.read_bytes()),)
    except (OSError, ValueError) as error:
        raise SetupError(f"{path} is not a complete revocation list in PEM or DER") from error
    for each in lists:
        if not any(_has_signed(signer, each) for signer in signers):
            issuer = each.issuer.rfc4514_string()
            raise SetupError(f"{path} cannot be used: no trusted CA signed the list of {issuer}")
    return lists


def newest_editions(lists: RevocationLists) -> RevocationLists:
    """Drops repeated lists, and each list whose CA has issued a later edition."""
    return tuple(
        each
        for index, each in enumerate(lists)
        if each not in lists[:index] and not any(_supersedes(other, each) for other in lists)
    )


def is_revoked(
    certificate: x509.Certificate, lists: RevocationLists, issuers: Sequence[x509.Certificate]
) -> bool:
    """Whether the lists revoke the certificate, or a CA above it among `issuers`."""
    others = [issuer for issuer in issuers if issuer != certificate]
    return any(
        each.issuer == certificate.issuer
        and each.get_revoked_certificate_by_serial_number(certificate.serial_number) is not None
        for each in lists
    ) or any(_has_issued(it, certificate) and is_revoked(it, lists, others) for it in others)


def _has_signed(signer: x509.Certificate, revocations: x509.CertificateRevocationList) -> bool:
    try:
        is_valid = revocations.is_signature_valid(signer.public_key())  # type: ignore[arg-type]
    except (TypeError, UnsupportedAlgorithm):
        return False
    return is_valid and signer.subject == revocations.issuer


def _has_issued(issuer: x509.Certificate, certificate: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except InvalidSignature:
        # A replacement CA may have the same name as the CA that it replaces.
        return False
    except (ValueError, TypeError, UnsupportedAlgorithm):
        # An algorithm that `cryptography` cannot verify must not hide a revoked CA.
        return issuer.subject == certificate.issuer
    return True


def _supersedes(
    later: x509.CertificateRevocationList, earlier: x509.CertificateRevocationList
) -> bool:
    return _series(later) == _series(earlier) and later.last_update_utc > earlier.last_update_utc


def _series(revocations: x509.CertificateRevocationList) -> list[object]:
    """Returns the issuer, its key and the list's scope, which all editions of a list share."""
    kinds = x509.AuthorityKeyIdentifier | x509.IssuingDistributionPoint | x509.DeltaCRLIndicator
    shared = [it.value for it in revocations.extensions if isinstance(it.value, kinds)]
    return [revocations.issuer, *shared]
