//! Request ids, which make retried writes idempotent, and random bytes.

use std::cell::RefCell;
use std::sync::LazyLock;

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use rustls::crypto::SecureRandom;

use crate::error::ClientError;
use crate::random::Random;

/// Maximum length of a request id that a node accepts.
pub const MAX_REQUEST_ID_BYTES: usize = 64;

/// The operating system's random source. It is queried for every id, because buffered bytes would
/// be duplicated by a fork.
static SYSTEM: LazyLock<&dyn SecureRandom> =
    LazyLock::new(|| crate::crypto::crypto_provider().secure_random);

thread_local! {
    static SEEDED: RefCell<Option<Random>> = const { RefCell::new(None) };
}

/// Makes this thread's random bytes deterministic for `seed`. `None` restores the secure source.
/// Use only in simulations, which have no secrets.
pub fn seed_random_bytes(seed: Option<u64>) {
    SEEDED.set(seed.map(Random::of));
}

/// Returns a new request id: 128 random bits from the operating system as 32 hexadecimal digits.
///
/// # Errors
/// `Setup` if the operating system's random source fails.
pub fn new_request_id() -> Result<String, ClientError> {
    random_bytes::<16>().map(|bytes| hex(&bytes))
}

/// Returns cryptographically secure random bytes.
///
/// # Errors
/// `Setup` if the operating system's random source fails.
pub fn random_bytes<const N: usize>() -> Result<[u8; N], ClientError> {
    let mut bytes = [0_u8; N];
    let is_seeded = SEEDED.with_borrow_mut(|seeded| {
        let Some(random) = seeded else { return false };
        for chunk in bytes.chunks_mut(size_of::<u64>()) {
            chunk.copy_from_slice(&random.draw().to_le_bytes()[..chunk.len()]);
        }
        true
    });
    if is_seeded {
        return Ok(bytes);
    }
    SYSTEM.fill(&mut bytes).map_err(|_| {
        ClientError::Setup("cannot get random bytes from the operating system".to_owned())
    })?;
    Ok(bytes)
}

/// Encodes bytes as lower-case hexadecimal digits.
#[must_use]
pub fn hex(bytes: &[u8]) -> String {
    HEXLOWER.encode(bytes)
}

/// Decodes hexadecimal digits, two per byte. Returns `None` for invalid input.
#[must_use]
pub fn unhex(digits: &str) -> Option<Vec<u8>> {
    HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok()
}

/// Returns whether a node would accept this text as a request id or as part of one.
#[must_use]
pub fn is_valid_request_id(text: &str) -> bool {
    (1..=MAX_REQUEST_ID_BYTES).contains(&text.len())
        && text.bytes().all(|b| b.is_ascii_alphanumeric() || b"._:-".contains(&b))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fresh_ids_are_valid_and_differ() {
        let ids: Vec<String> = (0..100).map(|_| new_request_id().expect("random bytes")).collect();
        assert!(ids.iter().all(|id| id.len() == 32 && is_valid_request_id(id)), "{ids:?}");
        let distinct: std::collections::BTreeSet<&String> = ids.iter().collect();
        assert_eq!(distinct.len(), ids.len());
    }

    #[test]
    fn a_seeded_thread_draws_the_same_again_until_it_is_released() {
        let drawn = || random_bytes::<20>().expect("random bytes");
        seed_random_bytes(Some(7));
        let first = [drawn(), drawn()];
        seed_random_bytes(Some(7));
        assert_eq!([drawn(), drawn()], first);
        assert_ne!(first[0], first[1]);
        seed_random_bytes(None);
        assert_ne!(drawn(), drawn());
    }

    #[test]
    fn ids_outside_the_rule_are_noticed() {
        for bad in ["", "a b", "a/b", "碳", &"x".repeat(65)] {
            assert!(!is_valid_request_id(bad), "{bad:?}");
        }
        assert!(is_valid_request_id("load:demo:acct:91310000MA1FL00001"));
    }

    #[test]
    fn only_pairs_of_hexadecimal_digits_are_bytes() {
        assert_eq!(unhex("00fFa0"), Some(vec![0, 0xff, 0xa0]));
        assert_eq!(unhex(&hex(b"any bytes")), Some(b"any bytes".to_vec()));
        assert_eq!(unhex(""), Some(vec![]));
        for wrong in ["0", "+f", "0g", "0 ", "é"] {
            assert_eq!(unhex(wrong), None, "{wrong}");
        }
    }
}
