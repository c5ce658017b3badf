//! Sets of dirty records, which have changed since they were last hashed or persisted.
//!
//! The kinds of record that change thousands at a time are tracked in bit sets. All other kinds
//! share one `BTreeSet`.

use std::collections::BTreeSet;

use super::kinds::{RecordKey, record};
use crate::base::collections::dense_set::DenseSet;
use crate::base::types::{AccountId, BankId, Date};
use crate::topics::inclusive::InclusiveAccountId;

/// A set of record keys.
#[derive(Clone, Debug, Default)]
pub(crate) struct DirtySet {
    balances: DenseSet,
    banks: DenseSet,
    /// The changed pages of trade statuses for a single day, `statuses_of`. That is the first day
    /// whose statuses changed. Changed pages of any other day go into `others`.
    statuses: DenseSet,
    statuses_of: Option<Date>,
    /// Personal carbon inclusion accounts.
    inclusive: DenseSet,
    /// The sequence numbers of newly added response records, in ascending order.
    answers: Vec<u64>,
    others: BTreeSet<RecordKey>,
}

impl DirtySet {
    /// Adds a record, and returns whether it was absent.
    pub(crate) fn insert(&mut self, record: RecordKey) -> bool {
        if let RecordKey::Balances(record::Balances(id)) = record {
            return self.balances.insert(id.0);
        }
        if let RecordKey::Bank(record::Bank(id)) = record {
            return self.banks.insert(id.0.into());
        }
        if let RecordKey::Statuses(record::Statuses(date, page)) = record
            && *self.statuses_of.get_or_insert(date) == date
        {
            return self.statuses.insert(page);
        }
        if let RecordKey::InclusiveAccount(record::InclusiveAccount(id)) = record {
            return self.inclusive.insert(id.0);
        }
        if let RecordKey::Answer(record::Answer(ordinal)) = record {
            if self.answers.last().is_none_or(|at| *at < ordinal) {
                self.answers.push(ordinal);
                return true;
            }
            // This is not the newest response record, usually because an old record is expiring.
            // Add it to `others`, unless `answers` already has it.
            return self.answers.binary_search(&ordinal).is_err() && self.others.insert(record);
        }
        self.others.insert(record)
    }

    /// Returns whether the set has a record whose kind is not tracked in a bit set.
    pub(crate) fn contains_rare(&self, record: RecordKey) -> bool {
        self.others.contains(&record)
    }

    pub(crate) fn len(&self) -> usize {
        [
            self.balances.len(),
            self.banks.len(),
            self.statuses.len(),
            self.inclusive.len(),
            self.answers.len(),
            self.others.len(),
        ]
        .into_iter()
        .fold(0, usize::saturating_add)
    }

    /// Empties the set and returns its members, grouped by kind.
    pub(crate) fn take(&mut self) -> impl Iterator<Item = RecordKey> + use<> {
        let statuses_of = self.statuses_of.take();
        let bank = |id: u32| u16::try_from(id).ok().map(|id| record::Bank(BankId(id)).into());
        std::mem::take(&mut self.others)
            .into_iter()
            .chain(self.banks.take().into_iter().filter_map(bank))
            .chain(
                self.balances.take().into_iter().map(|id| record::Balances(AccountId(id)).into()),
            )
            .chain(self.statuses.take().into_iter().filter_map(move |page| {
                statuses_of.map(|date| record::Statuses(date, page).into())
            }))
            .chain(
                self.inclusive
                    .take()
                    .into_iter()
                    .map(|number| record::InclusiveAccount(InclusiveAccountId(number)).into()),
            )
            .chain(
                std::mem::take(&mut self.answers).into_iter().map(|at| record::Answer(at).into()),
            )
    }

    /// Empties the set and returns its members in key order.
    pub(crate) fn take_sorted(&mut self) -> SortedKeys {
        self.balances.sort();
        self.banks.sort();
        self.statuses.sort();
        self.inclusive.sort();
        let balances = self.balances.take();
        let mut others: Vec<RecordKey> = self.take().collect();
        // The keys are already sorted within each kind, and the stable sort merges such runs
        // quickly.
        others.sort();
        SortedKeys { balances, others }
    }
}

/// Record keys in order. Balances are stored as plain account numbers, because there may be
/// millions of them.
pub(crate) struct SortedKeys {
    /// The numbers of the accounts whose balance records are among these keys, in ascending order.
    pub(crate) balances: Vec<u32>,
    others: Vec<RecordKey>,
}

impl SortedKeys {
    /// Returns the keys that are not balances, in two slices: those that sort before the balance
    /// records, and those that sort after them.
    pub(crate) fn others(&self) -> (&[RecordKey], &[RecordKey]) {
        let balances = RecordKey::from(record::Balances(AccountId(0)));
        self.others.split_at(self.others.partition_point(|record| *record < balances))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn take_sorted(dirty: &mut DirtySet) -> Vec<RecordKey> {
        let sorted = dirty.take_sorted();
        let (before, behind) = sorted.others();
        let balances = sorted.balances.iter().map(|id| record::Balances(AccountId(*id)).into());
        before.iter().copied().chain(balances).chain(behind.iter().copied()).collect()
    }

    #[test]
    fn every_record_comes_out_once() {
        let (one, two) = (Date::from_yyyymmdd(20211216), Date::from_yyyymmdd(20211217));
        let (one, two) = (one.unwrap(), two.unwrap());
        let records: [RecordKey; 9] = [
            record::Clock().into(),
            record::Balances(AccountId(7)).into(),
            record::Bank(BankId(102)).into(),
            record::Answer(9).into(),
            record::Answer(10).into(),
            record::Answer(2).into(),
            record::Statuses(one, 3).into(),
            record::Statuses(two, 3).into(),
            record::Day(two).into(),
        ];
        let mut dirty = DirtySet::default();
        for _ in 0..2 {
            assert!(records.iter().all(|record| dirty.insert(*record)));
            assert!(!records.iter().any(|record| dirty.insert(*record)));
            assert_eq!(dirty.len(), records.len());
            let mut expected = records;
            expected.sort_unstable();
            assert_eq!(take_sorted(&mut dirty), expected);
            assert_eq!(dirty.len(), 0);
        }
    }
}
