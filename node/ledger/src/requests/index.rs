//! The index from a request to its stored response.
//!
//! An entry has eight bytes: a part of the request's hash, and a part of its record's sequence
//! number. Two requests rarely share that hash, so the caller must find the request in the record.
//!
//! The index uses hash tables because a lookup reads two cache lines, where a tree would read five.
//! The tables are never iterated, so their random seed cannot affect any response.

use hashbrown::HashTable;

use crate::base::collections::sha256::Sha256;

/// Number of hash tables. Many small tables grow at different times, so no single rehash takes
/// long.
const PARTS: usize = 256;

/// The first 16 bytes of the SHA-256 of the actor and the request id. Clients choose their ids
/// freely, but finding two ids with the same key is impractical.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RequestKey([u64; 2]);

impl RequestKey {
    pub(crate) fn of(actor: &str, id: &str) -> Self {
        let hash = Sha256::new_with_prefix(actor).chain_update([0]).chain_update(id).finalize();
        let (words, _) = hash.as_chunks();
        Self([u64::from_le_bytes(words[0]), u64::from_le_bytes(words[1])])
    }
}

/// Maps each request's key to the sequence number of the record that holds its response.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestIndex {
    /// The hash tables. Empty until the first key is inserted.
    parts: Vec<HashTable<Slot>>,
    seed: Seed,
}

/// One request. With the number of its table, it has 40 bits of the request's hash. If 100 million
/// responses are stored, one new request in 11,000 therefore reads a record in vain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Slot {
    tag: u32,
    /// The low bits of the record's sequence number. Fewer than 2^32 records are stored at a time.
    ordinal: u32,
}

/// Returns the hash that places a tag in its table, which uses the lowest and the highest bits.
fn place(tag: u32) -> u64 {
    u64::from(tag).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

/// The secret of the hash function. An attacker with the seed could search for ids that collide in
/// one table.
#[derive(Clone, Copy, Debug, Default)]
struct Seed([u64; 2]);

impl Seed {
    /// Hashes a key by XORing the two halves of a 128-bit product, so that each bit depends on the
    /// whole key and seed.
    fn hash(self, RequestKey([one, other]): RequestKey) -> u64 {
        let product = u128::from(one ^ self.0[0]).wrapping_mul(u128::from(other ^ self.0[1]));
        (product >> 64) as u64 ^ product as u64
    }
}

/// Selects one of the hash tables. It uses bits of the hash that are not in the tag.
fn part_of(hash: u64) -> usize {
    usize::from(hash.to_le_bytes()[5])
}

impl RequestIndex {
    pub(crate) fn seeded(seed: [u64; 2]) -> Self {
        Self { parts: Vec::new(), seed: Seed(seed) }
    }

    pub(crate) fn len(&self) -> usize {
        self.parts.iter().map(HashTable::len).fold(0, usize::saturating_add)
    }

    /// Returns the number of a key's table, and the key's tag.
    fn locate(&self, key: RequestKey) -> (usize, u32) {
        let hash = self.seed.hash(key);
        (part_of(hash), hash as u32)
    }

    /// Iterates over the sequence numbers of the records that may have the key. All sequence numbers
    /// in the index are below `end`.
    pub(crate) fn candidates(&self, key: RequestKey, end: u64) -> impl Iterator<Item = u64> {
        let (part, tag) = self.locate(key);
        let slots = self.parts.get(part).map(|part| part.iter_hash(place(tag)));
        let slots = slots.into_iter().flatten().filter(move |slot| slot.tag == tag);
        slots.map(move |slot| end.saturating_sub((end as u32).wrapping_sub(slot.ordinal).into()))
    }

    pub(crate) fn insert(&mut self, key: RequestKey, ordinal: u64) {
        self.parts.resize_with(PARTS, HashTable::new);
        let (part, tag) = self.locate(key);
        let slot = Slot { tag, ordinal: ordinal as u32 };
        self.parts[part].insert_unique(place(tag), slot, |slot| place(slot.tag));
    }

    /// Removes a key, and shrinks its table if the table is nearly empty.
    pub(crate) fn remove(&mut self, key: RequestKey, ordinal: u64) {
        let (part, tag) = self.locate(key);
        let Some(part) = self.parts.get_mut(part) else { return };
        let slot = Slot { tag, ordinal: ordinal as u32 };
        if let Ok(found) = part.find_entry(place(tag), |known| *known == slot) {
            found.remove();
        }
        if part.len() < part.capacity() / 8 {
            part.shrink_to(part.len().saturating_mul(2), |slot| place(slot.tag));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: u64) -> RequestKey {
        RequestKey::of("exchange/sh", &number.to_string())
    }

    #[test]
    fn every_seed_finds_the_same_and_room_goes_with_the_keys() {
        for seed in [[0, 0], [1, u64::MAX], [0x9e37_79b9_7f4a_7c15, 42]] {
            let mut index = RequestIndex::seeded(seed);
            assert_eq!(index.candidates(key(0), 0).next(), None);
            (0..20_000).for_each(|number| index.insert(key(number), number));
            assert_eq!(index.len(), 20_000);
            (0..19_900).for_each(|number| index.remove(key(number), number));
            for number in 0..20_100 {
                let kept = (19_900..20_000).contains(&number);
                assert!(index.candidates(key(number), 20_000).eq(kept.then_some(number)));
            }
            let room: usize = index.parts.iter().map(HashTable::capacity).sum();
            assert!(index.len() == 100 && room < 4_000, "room for {room}");
        }
    }

    #[test]
    fn requests_with_the_same_hash_are_both_found_across_the_overflow_of_a_slot() {
        let (mut index, last) = (RequestIndex::default(), u64::from(u32::MAX));
        [last, last + 1].into_iter().for_each(|ordinal| index.insert(key(7), ordinal));
        let found = |index: &RequestIndex| {
            index.candidates(key(7), last + 2).collect::<std::collections::BTreeSet<_>>()
        };
        assert_eq!(found(&index), [last, last + 1].into());
        index.remove(key(7), last);
        assert_eq!(found(&index), [last + 1].into());
    }

    #[test]
    fn ids_that_crowd_one_part_without_the_seed_are_spread_with_it() {
        let crowding = (0..).map(key).filter(|key| part_of(Seed::default().hash(*key)) == 0);
        let mut index = RequestIndex::seeded([0x243f_6a88_85a3_08d3, 0x1319_8a2e_0370_7344]);
        crowding.take(200).for_each(|key| index.insert(key, 0));
        let fullest = index.parts.iter().map(HashTable::len).max();
        assert!(fullest < Some(10), "{fullest:?} of 200");
    }
}
