//! Loads a ledger from its records.

use std::cmp::Ordering;

use super::kinds::{RecordKey, record};
use super::seal::Sums;
use crate::base::collections::digest::record_hash;
use crate::base::encoding::codec::{CorruptRecord, Problem};
use crate::base::types::Date;
use crate::eviction::Summaries;
use crate::ledger::Ledger;
use crate::requests::index::RequestIndex;
use crate::store::{Marked, RecordStore, corrupt};

/// Rebuilds a ledger from its records, which must be added in key order.
#[derive(Debug, Default)]
pub struct Loader {
    ledger: Ledger,
    sums: Sums,
    previous: Vec<u8>,
    /// The sequence number of the next response record, as read from the `Clock` record.
    next_ordinal: u64,
    /// The last account whose balances have been loaded. They arrive in order of account.
    balances: u32,
    /// If there is no store, every record stays in memory.
    store: Option<RecordStore>,
    summaries: Summaries,
}

impl Loader {
    /// Creates a loader that keeps finished records out of memory. The loaded ledger reads them from
    /// `store`, which must then contain the records that this loader is given. The loader itself
    /// never reads the store.
    #[must_use]
    pub fn with_eviction(store: RecordStore) -> Self {
        let mut ledger = Ledger::new();
        ledger.attach_store(&store);
        Self { ledger, store: Some(store), ..Self::default() }
    }

    /// Uses summaries in place of [some records](Summaries::replaced_keys), which must then not be
    /// added. Call this before adding the first record, and only for a loader with a store.
    #[must_use]
    pub fn with_summaries(self, summaries: Summaries) -> Self {
        Self { summaries, ..self }
    }

    /// Seeds the index of request ids with a secret, so that clients cannot choose ids that collide
    /// in it. Call this before adding the first record. No response or digest depends on the seed.
    #[must_use]
    pub fn with_seed(mut self, seed: [u64; 2]) -> Self {
        self.ledger.answers.open(&Marked::NOTHING).by_request = RequestIndex::seeded(seed);
        self
    }

    /// Adds the next record.
    ///
    /// # Errors
    /// Fails if the record does not decode, is a duplicate, or is inconsistent with earlier
    /// records.
    pub fn add(&mut self, key: &[u8], value: &[u8]) -> Result<(), CorruptRecord> {
        self.add_hashed(key, value, &record_hash(key, value))
    }

    /// Like `add`, for a record whose [`record_hash`] is already known, for example from another
    /// thread.
    ///
    /// # Errors
    /// Fails in the same cases as [`Loader::add`].
    pub fn add_hashed(
        &mut self,
        key: &[u8],
        value: &[u8],
        hash: &[u8; 32],
    ) -> Result<(), CorruptRecord> {
        let refuse = |problem| corrupt(key, problem);
        let record = RecordKey::from_bytes(key).map_err(refuse)?;
        match self.previous.as_slice().cmp(key) {
            Ordering::Less => {}
            Ordering::Equal => return Err(refuse("comes twice".to_owned())),
            Ordering::Greater => return Err(refuse("comes out of order".to_owned())),
        }
        self.previous.clear();
        self.previous.extend_from_slice(key);
        self.read(record, value, hash).map_err(refuse)?;
        self.sums.change(record, |sum| sum.add(hash));
        Ok(())
    }

    fn read(&mut self, record: RecordKey, value: &[u8], hash: &[u8; 32]) -> Result<(), Problem> {
        let ledger = &mut self.ledger;
        if let RecordKey::Balances(record::Balances(id)) = record {
            if ledger.account_ids_after(self.balances).next().is_some_and(|next| next != id) {
                return Err(format!("follows the balances of account {}", self.balances));
            }
            self.balances = id.0;
        }
        if let (RecordKey::Day(_), Some(store)) = (record, &self.store) {
            // This record belongs to a later day, so mark the previous day as evicted. That day's
            // trades are then never loaded into memory, because all trade records are loaded after
            // all day records.
            ledger.evict_last_loaded_day(store);
        }
        record.load(ledger, value, hash)?;
        if let RecordKey::Clock(_) = record {
            self.next_ordinal = ledger.answers.next_ordinal;
        }
        if self.store.is_some() {
            record.evict(ledger);
        }
        Ok(())
    }

    /// Returns the loaded ledger.
    ///
    /// # Errors
    /// Fails if an account's balances or a response record are missing.
    pub fn finish(self) -> Result<Ledger, CorruptRecord> {
        let Self { mut ledger, mut sums, next_ordinal, balances, summaries, .. } = self;
        for (date, summary) in &summaries.days {
            ledger.load_trades_summary(*date, summary).map_err(|it| corrupt_day(*date, it))?;
            sums.state.add(&summary.records.digest().0);
        }
        if let Some(archived) = summaries.archives {
            sums.state.add(&archived.digest().0);
            sums.archived = archived;
        }
        if let Some(missing) = ledger.account_ids_after(balances).next().map(record::Balances) {
            return Err(corrupt(&RecordKey::from(missing).to_bytes(), "is missing".to_owned()));
        }
        let answers = ledger.answers.open(&Marked::NOTHING);
        if answers.len() > 0 && answers.next_ordinal != next_ordinal {
            let missing = record::Answer(answers.next_ordinal);
            return Err(corrupt(&RecordKey::from(missing).to_bytes(), "is missing".to_owned()));
        }
        answers.next_ordinal = next_ordinal;
        ledger.request_summaries(&summaries);
        ledger.rebuild_balance_indexes();
        ledger.rebuild_day_indexes();
        ledger.set_sealed(sums);
        Ok(ledger)
    }
}

impl Ledger {
    /// Rebuilds a ledger from its records, in any order.
    ///
    /// # Errors
    /// Returns the first record that does not decode, is a duplicate, or is inconsistent with other
    /// records.
    pub fn load(
        records: impl IntoIterator<Item = (Vec<u8>, Vec<u8>)>,
    ) -> Result<Self, CorruptRecord> {
        let mut records: Vec<_> = records.into_iter().collect();
        records.sort_unstable_by(|(a, _), (b, _)| a.cmp(b));
        let mut loader = Loader::default();
        for (key, value) in &records {
            loader.add(key, value)?;
        }
        loader.finish()
    }
}

/// Builds a corruption error that names a day's own record. Use it when the problem cannot be
/// traced to a more specific record.
pub(crate) fn corrupt_day(date: Date, problem: Problem) -> CorruptRecord {
    corrupt(&RecordKey::from(record::Day(date)).to_bytes(), problem)
}
