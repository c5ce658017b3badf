//! Keeps finished records out of memory, and reads them back from the store on demand.
//!
//! A record leaves memory only after the store has its current value, and a change brings it back.
//! Eviction therefore changes no result, record or digest. It has three steps:
//!
//! 1. [`Ledger::take_changes`] returns the changed records of a round.
//! 2. The caller writes them to the store, without holding the ledger's lock.
//! 3. [`Ledger::evict_written`] removes the round's finished records from memory.
//!
//! Each table declares its [`Residence`]. Stored responses and the trades of finished days are
//! evicted in the same steps.

mod summaries;

use std::collections::{BTreeMap, VecDeque};

pub use summaries::{Summaries, Summary};

use crate::base::types::Date;
use crate::ledger::Ledger;
use crate::records::RecordKey;
use crate::store::{Marked, RecordStore, Residence};

/// The records that wait for the store before they can be evicted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Eviction {
    /// If there is no store, every record stays in memory.
    store: Option<RecordStore>,
    /// The number of the latest round, counted from 1.
    round: u64,
    /// For each evictable record, the round that has its latest change.
    unwritten: BTreeMap<RecordKey, u64>,
    rounds: VecDeque<Round>,
    /// The evicted days whose summaries the store lacks.
    unsummarized_days: Vec<Date>,
}

/// The responses and days that are complete in the store once a round is written.
#[derive(Clone, Debug)]
struct Round {
    number: u64,
    /// The sequence number of the first response record that may still change.
    open_response: u64,
    finished_days: Vec<Date>,
}

impl Ledger {
    /// Sets the store of a ledger that has no records yet.
    pub(crate) fn attach_store(&mut self, store: &RecordStore) {
        RecordKey::attach_all(self, store);
        self.answers.open(&Marked::NOTHING).store = Some(store.clone());
        self.eviction.store = Some(store.clone());
    }

    /// Begins the round that writes `changed`. Returns the round's number and its summaries.
    pub(crate) fn begin_round(
        &mut self,
        changed: impl Iterator<Item = RecordKey>,
    ) -> (u64, Vec<Summary>) {
        if self.eviction.store.is_none() {
            return (0, Vec::new());
        }
        let number = self.eviction.round.saturating_add(1);
        self.eviction.round = number;
        let evictable = changed.filter(|record| record.residence() != Residence::Memory);
        self.eviction.unwritten.extend(evictable.map(|record| (record, number)));
        if self.has_unsealed_changes() {
            // The round may lack the newest responses and the last changes of a day.
            return (number, Vec::new());
        }
        let finished_days = self.finished_days();
        let mut days = std::mem::take(&mut self.eviction.unsummarized_days);
        days.extend(finished_days.iter().rev());
        let open_response = self.answers.next_ordinal.saturating_sub(1);
        self.eviction.rounds.push_back(Round { number, open_response, finished_days });
        (number, self.summaries(&days))
    }

    /// Removes finished records from memory. The store must have all changes of this ledger up to
    /// the given [round](crate::Changes::round).
    pub fn evict_written(&mut self, round: u64) {
        let Some(store) = self.eviction.store.clone() else { return };
        while let Some(written) = self.eviction.rounds.pop_front_if(|it| it.number <= round) {
            self.answers.open(&Marked::NOTHING).evict_before(written.open_response);
            written.finished_days.into_iter().for_each(|date| self.evict_trades(date, &store));
        }
        let written = self.eviction.unwritten.extract_if(.., |_, latest| *latest <= round);
        for (record, _) in written.collect::<Vec<_>>() {
            if !self.has_changed_since_round(record) {
                record.evict(self);
            }
        }
    }

    /// Returns how many records of the evictable tables are in memory. Stored responses and trades
    /// do not count.
    #[must_use]
    pub fn entries_in_memory(&self) -> usize {
        RecordKey::evictable_in_memory(self)
    }
}
