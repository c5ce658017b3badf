//! Chooses the implementation of TLS, signatures and random bytes for all programs.

use rustls::crypto::CryptoProvider;

/// Returns the cryptography of ring, which is the only implementation that the programs link.
#[must_use]
#[expect(
    deprecated,
    reason = "ring has no post-quantum algorithms, which the registry does not use"
)]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}
