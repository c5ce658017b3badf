//! Incrementally maintained digests of sets of records.
//!
//! A digest is the sum modulo 2^256 of SHA-256(len(key) as u32 || key || value)
//! over all records. Replacing a record subtracts its old hash and adds the
//! new one, so the cost does not depend on how many records there are.

use std::fmt;

use data_encoding::HEXLOWER;

use crate::base::collections::sha256::Sha256;

/// A digest of a set of records. Two sets have the same digest only if they contain the same
/// records.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Digest(pub [u8; 32]);

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Hex(&self.0).fmt(f)
    }
}

/// Displays bytes as lower-case hexadecimal digits.
pub(crate) struct Hex<'a>(pub(crate) &'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        HEXLOWER.encode_write(self.0, f)
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Returns the SHA-256 of one record. The key's length is included, so that the boundary between
/// key and value is unambiguous. A digest is the sum of these hashes.
#[must_use]
pub fn record_hash(key: &[u8], value: &[u8]) -> [u8; 32] {
    let mut hasher = Sha256::new();
    hasher.update(u32::try_from(key.len()).unwrap_or(u32::MAX).to_be_bytes());
    hasher.update(key);
    hasher.update(value);
    hasher.finalize()
}

/// Like `record_hash`, for a record that is already laid out as key length, key and value.
pub(crate) fn hash_of(record: &[u8]) -> [u8; 32] {
    Sha256::digest(record)
}

/// A sum modulo 2^256 of hashes read as big-endian numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct HashSum {
    /// The 64-bit limbs, least significant first.
    limbs: [u64; 4],
}

impl HashSum {
    pub(crate) fn add(&mut self, hash: &[u8; 32]) {
        let mut carry = false;
        for (limb, other) in self.limbs.iter_mut().zip(limbs_of(hash)) {
            let (sum, over) = limb.overflowing_add(other);
            let (sum, over_by_carry) = sum.overflowing_add(u64::from(carry));
            *limb = sum;
            carry = over || over_by_carry;
        }
    }

    pub(crate) fn subtract(&mut self, hash: &[u8; 32]) {
        let mut borrow = false;
        for (limb, other) in self.limbs.iter_mut().zip(limbs_of(hash)) {
            let (difference, under) = limb.overflowing_sub(other);
            let (difference, under_by_borrow) = difference.overflowing_sub(u64::from(borrow));
            *limb = difference;
            borrow = under || under_by_borrow;
        }
    }

    pub(crate) fn digest(self) -> Digest {
        let mut bytes = [0; 32];
        for (chunk, limb) in bytes.rchunks_exact_mut(8).zip(self.limbs) {
            chunk.copy_from_slice(&limb.to_be_bytes());
        }
        Digest(bytes)
    }
}

fn limbs_of(hash: &[u8; 32]) -> [u64; 4] {
    let mut limbs = [0; 4];
    for (limb, chunk) in limbs.iter_mut().zip(hash.rchunks_exact(8)) {
        let mut bytes = [0; 8];
        bytes.copy_from_slice(chunk);
        *limb = u64::from_be_bytes(bytes);
    }
    limbs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_wrap_and_do_not_depend_on_order() {
        let (a, b) = (record_hash(b"a", b"1"), record_hash(b"b", b"2"));
        let mut one = HashSum::default();
        one.add(&a);
        one.add(&b);
        let mut other = HashSum::default();
        other.subtract(&[0xff; 32]); // equivalent to adding 1
        other.add(&b);
        other.add(&a);
        other.add(&[0xff; 32]);
        assert_eq!(one, other);
        one.subtract(&b);
        assert_eq!(one.digest(), Digest(a));
    }

    #[test]
    fn carries_run_through_all_limbs() {
        let mut sum = HashSum::default();
        sum.add(&[0xff; 32]);
        let mut unit = [0; 32];
        unit[31] = 1;
        sum.add(&unit);
        assert_eq!(sum.digest(), Digest([0; 32]));
        sum.subtract(&unit);
        assert_eq!(sum.digest(), Digest([0xff; 32]));
    }
}
