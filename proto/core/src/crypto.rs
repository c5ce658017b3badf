//! Chooses the implementation of TLS, signatures and random bytes for all programs.

use rustls::crypto::CryptoProvider;
use rustls::crypto::ring::kx_group::{SECP256R1, SECP384R1, X25519};

/// Returns the cryptography of ring, which is the only implementation that the programs link.
#[must_use]
#[expect(
    deprecated,
    reason = "ring has no post-quantum algorithms, which the registry does not use"
)]
pub fn crypto_provider() -> CryptoProvider {
    // rustls would prefer P-384, which ring computes many times more slowly. After a failover, every
    // client makes its handshakes at the same moment.
    let kx_groups = vec![X25519, SECP256R1, SECP384R1];
    CryptoProvider { kx_groups, ..rustls::crypto::ring::default_provider() }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_handshake_offers_x25519_first() {
        assert_eq!(super::crypto_provider().kx_groups[0].name(), rustls::NamedGroup::X25519);
    }
}
