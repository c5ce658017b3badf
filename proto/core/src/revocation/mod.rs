//! X.509 certificate revocation lists (CRLs), as nodes and clients enforce them.
//!
//! A list stays in force after its `nextUpdate` time. Otherwise a delayed update would either lock
//! out all users or let the holders of revoked certificates connect again.

mod list;
mod revoked;

pub use list::{InvalidList, RevocationList};
pub use revoked::{Revoked, UnlessRevoked};
use rustls::pki_types::SubjectPublicKeyInfoDer;
use webpki::RawPublicKeyEntity;

/// Whether `signature` is a signature of `message` by the key in a DER `SubjectPublicKeyInfo`,
/// with any algorithm that TLS accepts for that type of key.
#[must_use]
pub fn is_signed_by(public_key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    let public_key = SubjectPublicKeyInfoDer::from(public_key);
    let Ok(key) = RawPublicKeyEntity::try_from(&public_key) else { return false };
    let algorithms = crate::crypto::crypto_provider().signature_verification_algorithms;
    algorithms.all.iter().any(|it| key.verify_signature(*it, message, signature).is_ok())
}
