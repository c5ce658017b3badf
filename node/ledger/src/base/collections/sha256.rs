//! SHA-256, which takes a large share of every trade's CPU time.
//!
//! The implementation in `ring` uses the SHA instructions of both x86-64 and ARM64. On an x86-64
//! processor without them, its vector code is almost twice as fast as the crate `sha2`.

use std::fmt;

use ring::digest::{Context, SHA256};

/// A SHA-256 computation in progress.
#[derive(Clone)]
pub struct Sha256(Context);

impl Sha256 {
    /// Starts a hash.
    #[must_use]
    pub fn new() -> Self {
        Self(Context::new(&SHA256))
    }

    /// Starts a hash with its first bytes.
    #[must_use]
    pub fn new_with_prefix(bytes: impl AsRef<[u8]>) -> Self {
        Self::new().chain_update(bytes)
    }

    /// Returns the hash of `bytes`.
    #[must_use]
    pub fn digest(bytes: impl AsRef<[u8]>) -> [u8; 32] {
        let mut hasher = Self::new();
        hasher.update(bytes);
        hasher.finalize()
    }

    /// Adds bytes.
    pub fn update(&mut self, bytes: impl AsRef<[u8]>) {
        self.0.update(bytes.as_ref());
    }

    /// Like [`Self::update`], for a chain of calls.
    #[must_use]
    pub fn chain_update(mut self, bytes: impl AsRef<[u8]>) -> Self {
        self.update(bytes);
        self
    }

    /// Returns the hash of all bytes that were added.
    #[must_use]
    #[inline]
    pub fn finalize(self) -> [u8; 32] {
        let mut hash = [0; 32];
        hash.copy_from_slice(self.0.finish().as_ref());
        hash
    }
}

impl Default for Sha256 {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for Sha256 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sha256")
    }
}

#[cfg(test)]
mod tests {
    use super::Sha256;

    #[test]
    fn hashes_agree_with_another_implementation_however_the_input_is_cut() {
        let bytes: Vec<u8> = (0..=255).collect();
        for length in 0..bytes.len() {
            let (first, second) = bytes[..length].split_at(length / 3);
            let expected: [u8; 32] =
                <sha2::Sha256 as sha2::Digest>::digest(&bytes[..length]).into();
            assert_eq!(Sha256::digest(&bytes[..length]), expected);
            assert_eq!(Sha256::new_with_prefix(first).chain_update(second).finalize(), expected);
        }
    }
}
