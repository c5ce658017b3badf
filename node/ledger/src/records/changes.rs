//! What changed since it was last asked, as bytes for a store.

use super::dirty::Sorted;
use super::kinds::{RecordKey, record};
use crate::codec::Writer;
use crate::ledger::{Ledger, READ_AHEAD};
use crate::types::AccountId;

/// Changed records in the order of their keys, in one piece of memory.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    bytes: Writer,
    items: Vec<Item>,
}

#[derive(Clone, Copy, Debug)]
struct Item {
    value_bytes: u32,
    key_bytes: u16,
    deleted: bool,
}

impl Changes {
    /// Records, deleted ones included.
    #[must_use]
    pub fn len(&self) -> usize {
        self.items.len()
    }

    /// Whether nothing changed.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Bytes of all keys and values.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        self.bytes.as_slice().len()
    }

    /// Canonical key and value of each record; no value says that it is gone.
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
    /// These records as they are now.
    pub(super) fn of(ledger: &Ledger, records: &Sorted) -> Self {
        let (before, behind) = records.others();
        let mut changes = Self::default();
        // Growing would copy all of it again and again.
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

    /// Keys are some tens of bytes, and values are bounded far below u32.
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
