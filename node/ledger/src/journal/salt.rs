//! Salts for events. Without a salt, a reader could guess an event's content and confirm the guess
//! against its hash in the Merkle tree.
//!
//! The salt is part of the event, so only readers who may see the event know it.

use crate::base::collections::sha256::Sha256;

/// Length of an event's salt, in bytes.
pub(crate) const SALT_BYTES: usize = 16;

/// A log entry's random bytes, from which each of its events derives its own salt.
#[derive(Clone, Debug, Default)]
pub(crate) struct Salt {
    bytes: [u8; 32],
    /// The inner and outer HMAC states after absorbing the key. They are computed when the entry's
    /// first event needs a salt, and reused for its other events.
    keyed: Option<(Sha256, Sha256)>,
}

impl Salt {
    /// Sets the random bytes of the entry that is about to be applied.
    pub(crate) fn set(&mut self, bytes: &[u8; 32]) {
        if self.bytes != *bytes {
            *self = Self { bytes: *bytes, keyed: None };
        }
    }

    /// Returns an event's salt: the first bytes of HMAC-SHA256 over the event's number.
    pub(crate) fn of_event(&mut self, ordinal: u64) -> [u8; SALT_BYTES] {
        let (inner, outer) = self.keyed.get_or_insert_with(|| keyed(&self.bytes));
        let inner = inner.clone().chain_update(ordinal.to_be_bytes()).finalize();
        let code = outer.clone().chain_update(inner).finalize();
        std::array::from_fn(|at| code[at])
    }
}

/// Returns the inner and outer HMAC states, as RFC 2104 defines them for a key that fits in one
/// block.
fn keyed(key: &[u8; 32]) -> (Sha256, Sha256) {
    let padded = |pad: u8| {
        let block: [u8; 64] = std::array::from_fn(|at| pad ^ key.get(at).copied().unwrap_or(0));
        Sha256::new().chain_update(block)
    };
    (padded(0x36), padded(0x5c))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values were computed with Python: `hmac.new(key, number, "sha256")`.
    #[test]
    fn an_event_gets_what_other_programs_compute() {
        let hex = |bytes: &[u8]| crate::base::collections::digest::Hex(bytes).to_string();
        let mut salt = Salt::default();
        assert_eq!(hex(&salt.of_event(1)), NO_SALT);
        salt.set(&std::array::from_fn(|at| at as u8));
        assert_eq!(hex(&salt.of_event(1)), FIRST);
        assert_eq!(hex(&salt.of_event(u64::MAX)), LAST);
        salt.set(&[0; 32]);
        assert_eq!(hex(&salt.of_event(1)), NO_SALT, "the key of before is gone");
    }

    const NO_SALT: &str = "a4a11ce5fbe8f96bf3028035286c2c92";
    const FIRST: &str = "c432e059c378eef7fe2f1181a4050836";
    const LAST: &str = "51e1793eae66e2c33112f804f9b834eb";
}
