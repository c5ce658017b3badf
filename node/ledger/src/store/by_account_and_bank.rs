//! A table of values that belong to an account at a bank.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::ops::Deref;

use crate::base::types::{AccountId, BankId};
use crate::store::{Key, Removable, Table};

/// Values by account and bank, with an index by bank. It dereferences to the map of values.
#[derive(Clone, Debug)]
pub(crate) struct ByAccountAndBank<V> {
    values: BTreeMap<(AccountId, BankId), V>,
    by_bank: BTreeSet<(BankId, AccountId)>,
}

impl<V> Default for ByAccountAndBank<V> {
    fn default() -> Self {
        Self { values: BTreeMap::new(), by_bank: BTreeSet::new() }
    }
}

impl<V> Deref for ByAccountAndBank<V> {
    type Target = BTreeMap<(AccountId, BankId), V>;

    fn deref(&self) -> &Self::Target {
        &self.values
    }
}

impl<V: Clone> ByAccountAndBank<V> {
    /// Iterates over the values whose account and bank sort after `after`, in order. If `bank` is
    /// set, only that bank's values are visited.
    pub(crate) fn after(
        &self,
        bank: Option<BankId>,
        after: (AccountId, BankId),
    ) -> Box<dyn Iterator<Item = (AccountId, BankId, V)> + '_> {
        let Some(bank) = bank else {
            let later = self.values.range((Excluded(after), Unbounded));
            return Box::new(
                later.map(|((account, bank), value)| (*account, *bank, value.clone())),
            );
        };
        let first = (bank, after.0);
        let first = if bank > after.1 { Included(first) } else { Excluded(first) };
        let later = self.by_bank.range((first, Included((bank, AccountId(u32::MAX)))));
        Box::new(later.filter_map(|(bank, account)| {
            Some((*account, *bank, self.values.get(&(*account, *bank))?.clone()))
        }))
    }
}

impl<K: Key<Numbers = (AccountId, BankId)>, V: Clone> Table<K> for ByAccountAndBank<V> {
    type Value = V;

    fn get(&self, key: K) -> Option<&V> {
        self.values.get(&key.numbers())
    }

    fn put(&mut self, key: K, value: V) {
        let (account, bank) = key.numbers();
        self.by_bank.insert((bank, account));
        self.values.insert((account, bank), value);
    }

    fn keys(&self) -> impl Iterator<Item = K> {
        self.values.keys().copied().map(K::of)
    }
}

impl<K: Key<Numbers = (AccountId, BankId)>, V: Clone> Removable<K> for ByAccountAndBank<V> {
    fn remove(&mut self, key: K) {
        let (account, bank) = key.numbers();
        self.by_bank.remove(&(bank, account));
        self.values.remove(&(account, bank));
    }
}
