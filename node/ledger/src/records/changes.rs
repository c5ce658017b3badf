//! The records that changed since the store last took them, encoded for writing.

use super::dirty::SortedKeys;
use super::kinds::{RecordKey, record};
use crate::base::encoding::codec::Writer;
use crate::base::types::AccountId;
use crate::eviction::Summary;
use crate::ledger::{Ledger, READ_AHEAD};

/// Changed records in key order, in one contiguous buffer.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    bytes: Writer,
    items: Vec<Item>,
    pub(super) round: u64,
    pub(super) summaries: Vec<Summary>,
}

#[derive(Clone, Copy, Debug)]
struct Item {
    value_bytes: u32,
    key_bytes: u16,
    deleted: bool,
}

impl Changes {
    /// Returns the number of records, including deleted records.
    #[must_use]
    pub fn len(&self) -> usize {
        self.items.len()
    }

    /// Returns whether no record changed.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Returns the number to pass to [`Ledger::evict_written`] once the changes are in the store.
    #[must_use]
    pub fn round(&self) -> u64 {
        self.round
    }

    /// Returns the keys and values of new [summaries](crate::Summaries), in order of key. They
    /// belong in the same atomic write as the records, but apart from them.
    #[must_use]
    pub fn summaries(&self) -> &[Summary] {
        &self.summaries
    }

    /// Returns the total size of all keys and values, in bytes.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        self.bytes.as_slice().len()
    }

    /// Iterates over each record's canonical key and value. The value is `None` for a deleted
    /// record.
    pub fn iter(&self) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        let mut rest = self.bytes.as_slice();
        self.items.iter().filter_map(move |item| {
            let key = rest.split_off(..usize::from(item.key_bytes))?;
            let value = rest.split_off(..usize::try_from(item.value_bytes).ok()?)?;
            Some((key, (!item.deleted).then_some(value)))
        })
    }
}

impl Changes {
    /// Encodes the current values of `records`.
    pub(super) fn of(ledger: &Ledger, records: &SortedKeys) -> Self {
        let (before, behind) = records.others();
        let mut changes = Self::default();
        // Reserve capacity first, because growing would copy the buffer repeatedly.
        let all = before.iter().chain(behind).copied().chain(balances(&records.balances));
        changes.items.reserve(all.size_hint().0);
        changes
            .bytes
            .reserve(all.map(|it| it.expected_bytes(ledger)).fold(0, usize::saturating_add));
        before.iter().for_each(|record| changes.push(ledger, *record));
        let mut ahead = records.balances.chunks(READ_AHEAD).skip(1);
        for few in records.balances.chunks(READ_AHEAD) {
            ledger.read_ahead(accounts(ahead.next().unwrap_or_default()));
            balances(few).for_each(|record| changes.push(ledger, record));
        }
        behind.iter().for_each(|record| changes.push(ledger, *record));
        changes
    }

    /// Appends one record. Its lengths always fit: a key has a few tens of bytes, and a value is
    /// far smaller than `u32::MAX`.
    fn push(&mut self, ledger: &Ledger, record: RecordKey) {
        let start = self.size_bytes();
        record.write(&mut self.bytes);
        let key_end = self.size_bytes();
        let deleted = record.write_value(ledger, &mut self.bytes).is_none();
        let key_bytes = u16::try_from(key_end.saturating_sub(start)).unwrap_or(u16::MAX);
        let value_bytes = self.size_bytes().saturating_sub(key_end);
        let value_bytes = u32::try_from(value_bytes).unwrap_or(u32::MAX);
        self.items.push(Item { value_bytes, key_bytes, deleted });
    }
}

fn accounts(numbers: &[u32]) -> impl Iterator<Item = AccountId> + Clone {
    numbers.iter().copied().map(AccountId)
}

fn balances(numbers: &[u32]) -> impl Iterator<Item = RecordKey> {
    accounts(numbers).map(|id| record::Balances(id).into())
}
