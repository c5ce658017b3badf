//! The table of participants' signing keys.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};
use std::ops::Deref;

use super::{SigningKey, record};
use crate::ledger::Ledger;
use crate::store::Table;

/// All signing keys, including revoked keys. It dereferences to the map by public key.
#[derive(Clone, Debug, Default)]
pub(crate) struct SigningKeys {
    by_key: BTreeMap<[u8; 32], SigningKey>,
    /// Index of the public keys by holder. A key's holder never changes.
    by_holder: BTreeMap<String, BTreeSet<[u8; 32]>>,
}

impl Deref for SigningKeys {
    type Target = BTreeMap<[u8; 32], SigningKey>;

    fn deref(&self) -> &Self::Target {
        &self.by_key
    }
}

impl Table<record::SigningKey> for SigningKeys {
    type Value = SigningKey;

    fn get(&self, record::SigningKey(key): record::SigningKey) -> Option<&SigningKey> {
        self.by_key.get(&key)
    }

    fn put(&mut self, record::SigningKey(key): record::SigningKey, row: SigningKey) {
        self.by_holder.entry(row.holder.clone()).or_default().insert(key);
        self.by_key.insert(key, row);
    }

    fn keys(&self) -> impl Iterator<Item = record::SigningKey> {
        self.by_key.keys().copied().map(record::SigningKey)
    }
}

impl Ledger {
    /// Iterates over the signing keys in order, starting after `after`. If `holder` is set, only
    /// that holder's keys are visited.
    pub fn signing_keys_after(
        &self,
        holder: Option<&str>,
        after: Option<[u8; 32]>,
    ) -> Box<dyn Iterator<Item = (&[u8; 32], &SigningKey)> + '_> {
        let SigningKeys { by_key, by_holder } = &*self.proof.signing_keys;
        let later = (after.map_or(Unbounded, Excluded), Unbounded);
        let Some(holder) = holder else { return Box::new(by_key.range(later)) };
        let own = by_holder.get(holder).into_iter().flat_map(move |keys| keys.range(later));
        Box::new(own.filter_map(|key| by_key.get_key_value(key)))
    }
}
