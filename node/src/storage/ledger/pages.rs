//! Stores records with dense (consecutive) numbers together, in pages of one RocksDB key each.
//!
//! A page holds up to 4,096 records whose keys differ only in their last number. A write contains
//! only the page's changed records. RocksDB merges these writes during compaction or when the page
//! is read. Writing a changed account therefore costs only its bytes, without the overhead of a
//! RocksDB record.
//!
//! A page is a list of slots in ascending order. Each slot has its index in the page (u16), the
//! length of the value (u32) and the value. Dividing the last number of a record's key by 4,096
//! gives the page's key, and the remainder is the slot index.
//!
//! Without pages, storing a changed account would cost three times as much as processing its trade,
//! and loading the accounts would take most of the startup time.

use registry_ledger::{Changes, is_dense};
use rocksdb::MergeOperands;

use crate::storage::StorageError;

/// Maximum records per page.
pub(in crate::storage) const SLOTS: u32 = 4_096;
const NUMBER_BYTES: usize = size_of::<u32>();
/// Size of a slot's header: the slot's index and the length of its value.
const SLOT_HEADER_BYTES: usize = size_of::<u16>() + size_of::<u32>();

/// The operation that a write performs on one RocksDB key.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::storage) enum Step<'a> {
    Put(&'a [u8]),
    Delete,
    /// Overwrites the given slots of a page, and leaves its other slots unchanged.
    Merge(&'a [u8]),
}

/// Converts the changed records to RocksDB operations, and calls `take` with each operation in key
/// order.
pub(in crate::storage) fn steps(
    changes: &Changes,
    mut take: impl FnMut(&[u8], Step<'_>) -> Result<(), StorageError>,
) -> Result<(), StorageError> {
    let (mut page, mut next_page) = (Vec::new(), Vec::new());
    let mut slots = Vec::new();
    for (key, value) in changes.iter() {
        // Fast path: nearly every record of a large write is in the current page.
        if let Some(value) = value.filter(|_| belongs_to_page(key, &page)) {
            push_slot(&mut slots, key, value)?;
            continue;
        }
        let dense = is_dense(key);
        set_page_key(&mut next_page, if dense { key } else { &[] });
        if next_page != page {
            if !slots.is_empty() {
                take(&page, Step::Merge(&slots))?;
                slots.clear();
            }
            std::mem::swap(&mut page, &mut next_page);
        }
        match (dense, value) {
            (true, Some(value)) => push_slot(&mut slots, key, value)?,
            (true, None) => return Err(unfit(key, "is stored in a page, so it cannot be removed")),
            (false, Some(value)) => take(key, Step::Put(value))?,
            (false, None) => take(key, Step::Delete)?,
        }
    }
    if slots.is_empty() { Ok(()) } else { take(&page, Step::Merge(&slots)) }
}

fn unfit(key: &[u8], why: &str) -> StorageError {
    StorageError::Corrupt { what: "a ledger record".into(), why: format!("{key:02x?} {why}") }
}

/// Calls `take` with the key and value of each record of a page, in order.
pub(crate) fn records(
    page_key: &[u8],
    page: &[u8],
    mut take: impl FnMut(&[u8], &[u8]),
) -> Result<(), &'static str> {
    const NO_PAGE: &str = "the page's key is not valid";
    let (prefix, number) = page_key.split_last_chunk::<NUMBER_BYTES>().ok_or(NO_PAGE)?;
    let first = u32::from_be_bytes(*number).checked_mul(SLOTS).ok_or(NO_PAGE)?;
    let mut key = prefix.to_vec();
    for slot in slots(page) {
        let slot = slot.ok_or("the page's records are malformed")?;
        let number = first.checked_add(slot.place.into()).ok_or(NO_PAGE)?;
        key.truncate(prefix.len());
        key.extend_from_slice(&number.to_be_bytes());
        take(&key, slot.value);
    }
    Ok(())
}

/// Returns the key of the page that holds a record with a dense number.
pub(super) fn page_key(key: &[u8]) -> Vec<u8> {
    let mut page = Vec::new();
    set_page_key(&mut page, key);
    page
}

/// Returns the value of a record, if its page has the record.
pub(super) fn find(page: &[u8], key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
    let place = key.last_chunk().map(|number| u32::from_be_bytes(*number) % SLOTS);
    for slot in slots(page) {
        let slot = slot.ok_or_else(|| unfit(key, "is in a malformed page"))?;
        if Some(slot.place.into()) == place {
            return Ok(Some(slot.value.to_vec()));
        }
    }
    Ok(None)
}

/// The RocksDB merge operator, which combines a page with later writes. `None` means that an
/// operand is corrupt.
pub(in crate::storage) fn join(
    _: &[u8],
    before: Option<&[u8]>,
    written: &MergeOperands,
) -> Option<Vec<u8>> {
    join_pages(before.into_iter().chain(written))
}

pub(crate) fn join_pages<'a>(pages: impl Iterator<Item = &'a [u8]>) -> Option<Vec<u8>> {
    let mut newest: Vec<&[u8]> = vec![&[]; SLOTS as usize];
    for page in pages {
        for slot in slots(page) {
            let slot = slot?;
            *newest.get_mut(usize::from(slot.place))? = slot.whole;
        }
    }
    Some(newest.concat())
}

struct Slot<'a> {
    place: u16,
    value: &'a [u8],
    /// The whole encoded slot: its header followed by its value.
    whole: &'a [u8],
}

/// Iterates over the slots of a page. A truncated slot yields `None` and ends the iteration.
fn slots(page: &[u8]) -> impl Iterator<Item = Option<Slot<'_>>> {
    let mut rest = Some(page).filter(|page| !page.is_empty());
    std::iter::from_fn(move || {
        let slot = first_slot(rest.take()?);
        rest = slot.as_ref().map(|(_, after)| *after).filter(|after| !after.is_empty());
        Some(slot.map(|(slot, _)| slot))
    })
}

fn first_slot(page: &[u8]) -> Option<(Slot<'_>, &[u8])> {
    let (place, after) = page.split_first_chunk()?;
    let (length, _) = after.split_first_chunk()?;
    let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
    let (whole, after) = page.split_at_checked(SLOT_HEADER_BYTES.checked_add(length)?)?;
    let value = &whole[SLOT_HEADER_BYTES..];
    Some((Slot { place: u16::from_be_bytes(*place), value, whole }, after))
}

fn push_slot(slots: &mut Vec<u8>, key: &[u8], value: &[u8]) -> Result<(), StorageError> {
    let number = key.last_chunk().map_or(0, |number| u32::from_be_bytes(*number));
    let place = u16::try_from(number % SLOTS).map_err(|_| unfit(key, "has no valid slot index"))?;
    let length = u32::try_from(value.len()).map_err(|_| unfit(key, "is too long"))?;
    slots.extend_from_slice(&place.to_be_bytes());
    slots.extend_from_slice(&length.to_be_bytes());
    slots.extend_from_slice(value);
    Ok(())
}

/// Returns whether a record belongs to the page with this key.
fn belongs_to_page(key: &[u8], page: &[u8]) -> bool {
    let both = key.split_last_chunk().zip(page.split_last_chunk());
    both.is_some_and(|((prefix, number), (of_page, page))| {
        u32::from_be_bytes(*number) / SLOTS == u32::from_be_bytes(*page)
            && prefix.iter().eq(of_page)
    })
}

/// Sets `page` to the key of the page that holds the consecutively numbered record `key`. Clears
/// `page` if `key` is empty.
fn set_page_key(page: &mut Vec<u8>, key: &[u8]) {
    page.clear();
    let Some((prefix, number)) = key.split_last_chunk::<NUMBER_BYTES>() else { return };
    page.extend_from_slice(prefix);
    page.extend_from_slice(&(u32::from_be_bytes(*number) / SLOTS).to_be_bytes());
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn key(number: u32) -> Vec<u8> {
        [&[7][..], &number.to_be_bytes()].concat()
    }

    /// Encodes these records as the slots of one write to their page.
    fn written(records: &BTreeMap<u32, Vec<u8>>) -> Vec<u8> {
        let mut slots = Vec::new();
        for (number, value) in records {
            push_slot(&mut slots, &key(*number), value).expect("fits");
        }
        slots
    }

    fn read(page_key: &[u8], page: &[u8]) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, &'static str> {
        let mut found = BTreeMap::new();
        records(page_key, page, |key, value| {
            found.insert(key.to_vec(), value.to_vec());
        })?;
        Ok(found)
    }

    #[test]
    fn a_page_is_the_newest_of_each_record_however_the_writes_are_joined() {
        // Record numbers of page 2 in a fixed shuffled order, with values of varying length.
        let number = |seed: u32| 2 * SLOTS + seed.wrapping_mul(2_654_435_761) % SLOTS;
        let writes: Vec<BTreeMap<u32, Vec<u8>>> = (0..20_u32)
            .map(|round| {
                let value = |seed: u32| vec![round as u8; (seed % 50) as usize];
                (0..300).map(|seed| (number(seed * (round + 1)), value(seed + round))).collect()
            })
            .collect();
        let newest: BTreeMap<Vec<u8>, Vec<u8>> =
            writes.iter().flatten().map(|(number, value)| (key(*number), value.clone())).collect();
        let pages: Vec<Vec<u8>> = writes.iter().map(written).collect();
        let mut page_key = Vec::new();
        set_page_key(&mut page_key, &key(number(1)));
        assert_eq!(page_key, key(2));
        for cut in 0..=pages.len() {
            let (older, newer) = pages.split_at(cut);
            let join = |pages: &[Vec<u8>]| join_pages(pages.iter().map(Vec::as_slice));
            let halves = [join(older).expect("whole"), join(newer).expect("whole")];
            let page = join(&halves).expect("whole");
            assert_eq!(read(&page_key, &page).as_ref(), Ok(&newest));
        }
    }

    #[test]
    fn first_and_last_number_have_a_place() {
        for number in [0, SLOTS - 1, SLOTS, u32::MAX] {
            let page = written(&BTreeMap::from([(number, b"held".to_vec())]));
            let mut page_key = Vec::new();
            set_page_key(&mut page_key, &key(number));
            let found = BTreeMap::from([(key(number), b"held".to_vec())]);
            assert_eq!(read(&page_key, &page), Ok(found));
        }
    }

    #[test]
    fn a_damaged_page_is_neither_joined_nor_read() {
        let page = written(&BTreeMap::from([(5, b"five".to_vec()), (6, b"six".to_vec())]));
        let whole_slots = [0, SLOT_HEADER_BYTES + 4];
        for length in (0..page.len()).filter(|length| !whole_slots.contains(length)) {
            let cut = &page[..length];
            assert_eq!(join_pages([cut].into_iter()), None, "cut to {length}");
            assert!(read(&key(0), cut).is_err(), "cut to {length}");
        }
        let no_place = [&[0x10, 0][..], &page[2..]].concat();
        assert_eq!(join_pages([&no_place[..]].into_iter()), None);
        // In the last page, this slot index would overflow the record number.
        assert!(read(&key(u32::MAX / SLOTS), &no_place).is_err());
        assert!(read(&key(u32::MAX), &page).is_err(), "there is no such page");
        assert!(read(&[7], &page).is_err(), "no key of a page");
    }
}
