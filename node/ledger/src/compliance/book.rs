//! An append-only list of entries, numbered from 1 and indexed by account and by province.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};

use super::types::{
    Allocation, Cancellation, CarryOver, Emissions, EntryFilter, ProvinceCode, Surrender,
};
use crate::collections::number_index::NumberIndex;
use crate::types::AccountId;

/// An entry of a `Book`. The methods return the account and the province under which the entry is
/// indexed.
pub(crate) trait Entry {
    fn account(&self) -> AccountId;
    fn province(&self) -> Option<ProvinceCode>;

    /// Returns a second account under which the entry is indexed, if any.
    fn other_account(&self) -> Option<AccountId> {
        None
    }

    /// Returns whether the entry awaits a decision.
    fn is_open(&self) -> bool {
        false
    }
}

macro_rules! entries {
    ($($name:ident: $province:expr;)+) => {$(
        impl Entry for $name {
            fn account(&self) -> AccountId {
                self.account
            }

            fn province(&self) -> Option<ProvinceCode> {
                let of: fn(&Self) -> Option<ProvinceCode> = $province;
                of(self)
            }
        }
    )+};
}

entries! {
    Allocation: |entry| Some(entry.province);
    Emissions: |entry| Some(entry.province);
    Cancellation: |_| None;
    CarryOver: |_| None;
}

impl Entry for Surrender {
    fn account(&self) -> AccountId {
        self.account
    }

    fn province(&self) -> Option<ProvinceCode> {
        Some(self.province)
    }

    fn other_account(&self) -> Option<AccountId> {
        self.helper()
    }

    fn is_open(&self) -> bool {
        self.decided_at.is_none()
    }
}

/// An append-only list of all compliance entries of one kind, such as all allocations or all
/// surrenders.
#[derive(Clone, Debug)]
pub(crate) struct Book<T> {
    entries: Vec<T>,
    /// Index of entry numbers by account.
    by_account: BTreeMap<AccountId, Vec<u64>>,
    /// Index of entry numbers by province.
    by_province: BTreeMap<ProvinceCode, Vec<u64>>,
    /// Index of entry numbers by account and province together.
    by_both: NumberIndex<(AccountId, ProvinceCode)>,
    /// The numbers of the entries that await a decision.
    open: BTreeSet<u64>,
}

impl<T> Default for Book<T> {
    fn default() -> Self {
        Self {
            entries: Vec::new(),
            by_account: BTreeMap::new(),
            by_province: BTreeMap::new(),
            by_both: NumberIndex::default(),
            open: BTreeSet::new(),
        }
    }
}

impl<T: Entry> Book<T> {
    /// Returns the number of the last entry, which equals the count of entries.
    pub(crate) fn last(&self) -> u64 {
        u64::try_from(self.entries.len()).unwrap_or(u64::MAX)
    }

    /// Returns the number that the next entry will get.
    pub(crate) fn next(&self) -> u64 {
        self.last().saturating_add(1)
    }

    pub(crate) fn get(&self, number: u64) -> Option<&T> {
        self.entries.get(place(number)?)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.entries.iter()
    }

    /// Appends the entry with the next number, or replaces an existing entry. A replacement must be
    /// about the same account, because the indexes are not updated.
    pub(crate) fn put(&mut self, number: u64, entry: T) {
        match entry.is_open() {
            true => self.open.insert(number),
            false => self.open.remove(&number),
        };
        if let Some(before) = place(number).and_then(|at| self.entries.get_mut(at)) {
            *before = entry;
            return;
        }
        for account in entry.other_account().into_iter().chain([entry.account()]) {
            self.by_account.entry(account).or_default().push(number);
            if let Some(province) = entry.province() {
                self.by_both.insert((account, province), number);
            }
        }
        if let Some(province) = entry.province() {
            self.by_province.entry(province).or_default().push(number);
        }
        self.entries.push(entry);
    }

    /// Like `after`, for the entries that await a decision. It visits no decided entry.
    pub(crate) fn open_after(&self, filter: EntryFilter, after: u64, limit: usize) -> Vec<&T> {
        let matches = |entry: &&T| {
            let is_party = |it| it == entry.account() || Some(it) == entry.other_account();
            filter.account.is_none_or(is_party)
                && filter.province.is_none_or(|it| Some(it) == entry.province())
        };
        let later = self.open.range((Excluded(after), Unbounded));
        later.filter_map(|number| self.get(*number)).filter(matches).take(limit).collect()
    }

    /// Returns up to `limit` matching entries with numbers greater than `after`, in order.
    pub(crate) fn after(&self, filter: EntryFilter, after: u64, limit: usize) -> Vec<&T> {
        let own = |account| self.by_account.get(account).map_or(&[][..], Vec::as_slice);
        let of = |province| self.by_province.get(province).map_or(&[][..], Vec::as_slice);
        let numbers = match (&filter.account, &filter.province) {
            (Some(account), Some(province)) => {
                let numbers = self.by_both.after([(*account, *province)], after).take(limit);
                return numbers.filter_map(|number| self.get(number)).collect();
            }
            (Some(account), None) => own(account),
            (None, Some(province)) => of(province),
            (None, None) => {
                let first = usize::try_from(after).unwrap_or(usize::MAX);
                return self.entries.iter().skip(first).take(limit).collect();
            }
        };
        let first = numbers.partition_point(|number| *number <= after);
        let numbers = numbers.iter().skip(first);
        numbers.filter_map(|number| self.get(*number)).take(limit).collect()
    }
}

fn place(number: u64) -> Option<usize> {
    usize::try_from(number.checked_sub(1)?).ok()
}
