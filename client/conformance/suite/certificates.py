"""Makes copies of valid TLS certificates that each have one defect."""

from datetime import UTC, datetime, timedelta
from enum import Enum
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec


class Defect(Enum):
    EXPIRED = "has expired"
    OTHER_CA = "was issued by another CA"
    OTHER_NAME = "is for another server name"


def reissue(pki: Path, certificate: Path, defect: Defect) -> bytes:
    """Returns a certificate, in PEM, for the same private key as `certificate`."""
    original = x509.load_pem_x509_certificate(certificate.read_bytes())
    # The other CA has the name of the client CA, so only its signature is wrong.
    ca_key = (
        ec.generate_private_key(ec.SECP256R1())
        if defect is Defect.OTHER_CA
        else serialization.load_pem_private_key(
            (pki / "client-ca.key").read_bytes(), None
        )
    )
    assert isinstance(ca_key, ec.EllipticCurvePrivateKey)
    now = datetime.now(UTC)
    builder = x509.CertificateBuilder(
        issuer_name=original.issuer,
        subject_name=original.subject,
        public_key=original.public_key(),
        serial_number=x509.random_serial_number(),
        not_valid_before=now - timedelta(days=2),
        not_valid_after=now + timedelta(days=-1 if defect is Defect.EXPIRED else 1),
    )
    for extension in original.extensions:
        value = extension.value
        is_name = isinstance(value, x509.SubjectAlternativeName)
        if is_name and defect is Defect.OTHER_NAME:
            value = x509.SubjectAlternativeName([x509.DNSName("other.invalid")])
        builder = builder.add_extension(value, extension.critical)
    signed = builder.sign(ca_key, hashes.SHA256())
    return signed.public_bytes(serialization.Encoding.PEM)
