//! An append-only list of entries, numbered from 1 and indexed by account and by province.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};

use super::types::{
    Allocation, Cancellation, CarryOver, ComplianceYear, Emissions, EntryFilter, ProvinceCode,
    Surrender,
};
use crate::base::collections::number_index::NumberIndex;
use crate::base::types::AccountId;
use crate::store::{Entries, EntryPage, Evictable};

/// An entry of a `Book`. The methods return the account and the province under which the entry is
/// indexed.
pub(crate) trait Entry {
    fn account(&self) -> AccountId;
    fn province(&self) -> Option<ProvinceCode>;

    /// Returns a second account under which the entry is indexed, if any.
    fn other_account(&self) -> Option<AccountId> {
        None
    }

    /// Returns the compliance year that the entry concerns, if any.
    fn year(&self) -> Option<ComplianceYear> {
        None
    }

    /// Returns whether the entry awaits a decision. Only such entries stay in memory.
    fn is_open(&self) -> bool {
        false
    }
}

macro_rules! entries {
    ($($name:ident: $province:expr, $year:expr;)+) => {$(
        impl Entry for $name {
            fn account(&self) -> AccountId {
                self.account
            }

            fn province(&self) -> Option<ProvinceCode> {
                let of: fn(&Self) -> Option<ProvinceCode> = $province;
                of(self)
            }

            fn year(&self) -> Option<ComplianceYear> {
                let of: fn(&Self) -> Option<ComplianceYear> = $year;
                of(self)
            }
        }
    )+};
}

entries! {
    Allocation: |entry| Some(entry.province), |entry| entry.instrument.vintage_year();
    Emissions: |entry| Some(entry.province), |entry| Some(entry.year);
    Cancellation: |_| None, |_| None;
    CarryOver: |_| None, |_| None;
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

    fn year(&self) -> Option<ComplianceYear> {
        Some(self.year)
    }

    fn is_open(&self) -> bool {
        self.decided_at.is_none()
    }
}

/// An append-only list of all compliance entries of one kind, such as all allocations or all
/// surrenders.
#[derive(Clone, Debug)]
pub(crate) struct Book<T> {
    pub(super) entries: Entries<T>,
    /// Each account's entry numbers with their years, so that a rule reads only one year's entries.
    by_account: BTreeMap<AccountId, Vec<(u64, Option<ComplianceYear>)>>,
    /// Index of entry numbers by province.
    by_province: NumberIndex<ProvinceCode>,
    /// Index of entry numbers by account and province together.
    by_both: NumberIndex<(AccountId, ProvinceCode)>,
    /// The numbers of the entries that await a decision.
    open: BTreeSet<u64>,
}

impl<T> Default for Book<T> {
    fn default() -> Self {
        Self {
            entries: Entries::default(),
            by_account: BTreeMap::new(),
            by_province: NumberIndex::default(),
            by_both: NumberIndex::default(),
            open: BTreeSet::new(),
        }
    }
}

impl<T: Entry + Evictable> Book<T> {
    /// Returns the number of the last entry, or 0.
    pub(crate) fn last(&self) -> u64 {
        self.entries.numbers().last()
    }

    /// Returns an entry, reading it from the store if it is evicted.
    pub(crate) fn get(&self, number: u64) -> Option<T> {
        self.entries.get(number).map(Cow::into_owned)
    }

    /// Iterates over all entries in order, reading every evicted entry.
    pub(crate) fn iter(&self) -> impl Iterator<Item = T> {
        self.entries.iter().map(Cow::into_owned)
    }

    /// Appends the entry with the next number, or replaces an existing entry. A replacement must be
    /// about the same account and year, because the indexes are not updated.
    pub(crate) fn put(&mut self, entry: T) {
        let number = entry.number();
        match entry.is_open() {
            true => self.open.insert(number),
            false => self.open.remove(&number),
        };
        if number > self.last() {
            for account in entry.other_account().into_iter().chain([entry.account()]) {
                self.by_account.entry(account).or_default().push((number, entry.year()));
                if let Some(province) = entry.province() {
                    self.by_both.insert((account, province), number);
                }
            }
            if let Some(province) = entry.province() {
                self.by_province.insert(province, number);
            }
        }
        self.entries.put(entry);
    }

    /// Iterates over the matching entries after the number `after` that await a decision.
    pub(crate) fn open_after(&self, filter: EntryFilter, after: u64) -> impl Iterator<Item = &T> {
        let matches = move |entry: &&T| {
            let is_party = |it| it == entry.account() || Some(it) == entry.other_account();
            filter.account.is_none_or(is_party)
                && filter.province.is_none_or(|it| Some(it) == entry.province())
        };
        let later = self.open.range((Excluded(after), Unbounded));
        later.filter_map(|number| self.entries.get_open(*number)).filter(matches)
    }

    /// Returns a page of the entries from [`Self::open_after`].
    pub(crate) fn open_page(&self, filter: EntryFilter, after: u64, limit: usize) -> EntryPage<T> {
        self.entries.page(self.open_after(filter, after).map(T::number).take(limit))
    }

    /// Returns up to `limit` matching entries with numbers greater than `after`, in order.
    pub(crate) fn page(&self, filter: EntryFilter, after: u64, limit: usize) -> EntryPage<T> {
        self.entries.page(self.numbers_after(filter, after).take(limit))
    }

    /// Returns whether any entry matches, without reading an entry.
    pub(crate) fn has_any(&self, filter: EntryFilter) -> bool {
        self.numbers_after(filter, 0).next().is_some()
    }

    /// Returns an account's entries that concern a year, in order.
    pub(crate) fn of_year(&self, account: AccountId, year: Option<ComplianceYear>) -> Vec<T> {
        let own = self.listed_under(account).iter().filter(|(_, of)| *of == year);
        own.filter_map(|(number, _)| self.get(*number)).collect()
    }

    fn listed_under(&self, account: AccountId) -> &[(u64, Option<ComplianceYear>)] {
        self.by_account.get(&account).map_or(&[], Vec::as_slice)
    }

    fn numbers_after(&self, filter: EntryFilter, after: u64) -> Box<dyn Iterator<Item = u64> + '_> {
        match (filter.account, filter.province) {
            (Some(account), Some(province)) => {
                Box::new(self.by_both.after([(account, province)], after))
            }
            (Some(account), None) => {
                let own = self.listed_under(account);
                let first = own.partition_point(|(number, _)| *number <= after);
                Box::new(own.iter().skip(first).map(|(number, _)| *number))
            }
            (None, Some(province)) => Box::new(self.by_province.after([province], after)),
            (None, None) => Box::new(self.entries.numbers_after(after)),
        }
    }
}
