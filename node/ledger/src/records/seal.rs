//! Keeps the digests up to date. Each digest is a sum of record hashes.
//!
//! Before a record changes, it is marked dirty and its old hash is subtracted. After a log entry
//! has been applied, sealing adds the new hashes of all dirty records.

use super::changes::Changes;
use super::dirty::DirtySet;
use super::kinds::{RecordKey, record};
use crate::base::collections::digest::{Digest, HashSum, hash_of};
use crate::base::encoding::codec::Writer;
use crate::base::types::AccountId;
use crate::ledger::{Ledger, READ_AHEAD};
use crate::store::Residence;

/// The digest sums, and the sets of changed records.
#[derive(Clone, Debug, Default)]
pub(crate) struct Digests {
    /// The records that have changed since the last call of `seal`. Their old hashes have been
    /// subtracted from the digests, and their new hashes have not been added yet.
    dirty: DirtySet,
    /// The accounts whose balances changed since the last seal. A plain list is enough to avoid
    /// duplicates, because dirty balances can be recognized by their all-zero `summed` hash.
    dirty_balances: Vec<AccountId>,
    /// The records that have changed and been hashed into the digests since the last
    /// `take_changes`.
    changed: DirtySet,
    /// The accounts whose balances have changed and been hashed since the last `take_changes`.
    ///
    /// This is a list, because a set of millions of accounts would cost a cache miss per lookup.
    /// `Balances::changes_round` prevents duplicates.
    changed_balances: Vec<AccountId>,
    /// How many times `take_changes` has been called.
    rounds: u32,
    /// A reusable buffer for encoding one record.
    scratch: Writer,
    sums: Sums,
    sealed: Sums,
}

impl Digests {
    /// Returns a copy for a fork, without the changes that wait to be persisted.
    pub(crate) fn for_fork(&self) -> Self {
        let (dirty, dirty_balances) = (self.dirty.clone(), self.dirty_balances.clone());
        Self { dirty, dirty_balances, sums: self.sums, sealed: self.sealed, ..Self::default() }
    }
}

/// The two sums of record hashes: one for the state, and one for the stored responses and ledger
/// time.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Sums {
    pub(super) state: HashSum,
    answers: HashSum,
    /// The part of `state` that comes from the tables that reside in the store.
    pub(super) archived: HashSum,
}

/// Digests after one log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sealed {
    /// Digest of the state. A rejection does not change it.
    pub state_digest: Digest,
    /// Digest of the stored responses and ledger time.
    pub answers_digest: Digest,
}

impl Sums {
    /// Applies `change` to each sum that includes this record.
    pub(super) fn change(&mut self, record: RecordKey, change: impl Fn(&mut HashSum)) {
        change(if record.is_of_answers() { &mut self.answers } else { &mut self.state });
        if record.residence() == Residence::Store {
            change(&mut self.archived);
        }
    }
}

impl RecordKey {
    /// Returns the record's hash, using `scratch` as the buffer, or `None` if the record does not
    /// exist.
    fn hash_with(self, ledger: &Ledger, scratch: &mut Writer) -> Option<[u8; 32]> {
        scratch.clear();
        self.write_hashed(ledger, scratch)?;
        Some(hash_of(scratch.as_slice()))
    }

    /// Appends the input of the record's hash: key length, key and value.
    fn write_hashed(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        writer.u32(self.length());
        self.write(writer);
        self.write_value(ledger, writer)
    }
}

impl Ledger {
    /// Adds the entry's events to the Merkle tree and brings the digests up to date.
    pub fn seal(&mut self) -> Sealed {
        self.seal_events();
        self.seal_balances();
        for record in self.digests.dirty.take() {
            if let Some(hash) = self.hash(record) {
                self.digests.sums.change(record, |sum| sum.add(&hash));
                if let Some(sum) = self.sum_of_trades(record) {
                    sum.add(&hash);
                }
            }
            self.digests.changed.insert(record);
        }
        self.digests.sealed = self.digests.sums;
        Sealed { state_digest: self.state_digest(), answers_digest: self.answers_digest() }
    }

    /// Returns how many records have changed and been hashed into the digests since the last
    /// `take_changes`.
    #[must_use]
    pub fn changed_records(&self) -> usize {
        self.digests.changed.len().saturating_add(self.digests.changed_balances.len())
    }

    /// Returns the current value of every record that has changed and been hashed since the last
    /// call.
    ///
    /// When called between [`Ledger::seal`] and the next entry, these are exactly the changes that
    /// bring an older copy of [`Ledger::records`] up to date.
    pub fn take_changes(&mut self) -> Changes {
        for id in std::mem::take(&mut self.digests.changed_balances) {
            self.digests.changed.insert(record::Balances(id).into());
        }
        self.digests.rounds = self.digests.rounds.saturating_add(1);
        let records = self.digests.changed.take_sorted();
        let mut changes = Changes::of(self, &records);
        let (before, behind) = records.others();
        (changes.round, changes.summaries) = self.begin_round(before.iter().chain(behind).copied());
        changes
    }

    pub(crate) fn has_unsealed_changes(&self) -> bool {
        self.digests.dirty.len() > 0 || !self.is_sealed()
    }

    /// Returns whether an evictable record has changed since the last `take_changes`.
    pub(crate) fn has_changed_since_round(&self, record: RecordKey) -> bool {
        self.digests.dirty.contains_rare(record) || self.digests.changed.contains_rare(record)
    }

    /// Returns the sum of the hashes of the tables that reside in the store, as of the last seal.
    pub(crate) fn archived_sum(&self) -> HashSum {
        self.digests.sealed.archived
    }

    /// Returns the digest of the state, as of the last call of `seal`. It excludes stored responses
    /// and ledger time.
    #[must_use]
    pub fn state_digest(&self) -> Digest {
        self.digests.sealed.state.digest()
    }

    /// Returns the digest of the stored responses and ledger time, as of the last call of `seal`.
    #[must_use]
    pub fn answers_digest(&self) -> Digest {
        self.digests.sealed.answers.digest()
    }

    /// Recomputes the state digest and the digest of stored responses from all current records.
    #[must_use]
    pub fn recompute_digests(&self) -> (Digest, Digest) {
        let mut sums = Sums::default();
        let mut scratch = Writer::default();
        for record in RecordKey::all(self) {
            if let Some(hash) = record.hash_with(self, &mut scratch) {
                sums.change(record, |sum| sum.add(&hash));
            }
        }
        (sums.state.digest(), sums.answers.digest())
    }

    /// Subtracts the hash of a record that is about to change from the sums.
    pub(crate) fn mark_dirty(&mut self, record: RecordKey) {
        if let RecordKey::Balances(record::Balances(id)) = record {
            self.mark_balances_dirty(id);
        } else if self.digests.dirty.insert(record)
            && let Some(hash) = self.hash(record)
        {
            self.digests.sums.change(record, |sum| sum.subtract(&hash));
            if let Some(sum) = self.sum_of_trades(record) {
                sum.subtract(&hash);
            }
        }
    }

    /// Each day keeps its own sum of the hashes of its trade records and status records. Returns
    /// that sum if `record` is such a record, and `None` otherwise.
    fn sum_of_trades(&mut self, record: RecordKey) -> Option<&mut HashSum> {
        let (RecordKey::Batch(record::Batch(date, _))
        | RecordKey::Statuses(record::Statuses(date, _))) = record
        else {
            return None;
        };
        self.hash_sum_of_day(date)
    }

    /// Marks an account's balances as dirty, and subtracts their cached hash from the digest.
    /// Balances cache their hash because they change more often than any other record.
    fn mark_balances_dirty(&mut self, id: AccountId) {
        match self.take_balances_hash(id) {
            Some(old) if old == [0; 32] => return,
            Some(old) => self.digests.sums.state.subtract(&old),
            None => {}
        }
        self.digests.dirty_balances.push(id);
    }

    /// Returns whether the digests include all changes of balances.
    pub(crate) fn is_sealed(&self) -> bool {
        self.digests.dirty_balances.is_empty()
    }

    /// Hashes dirty balances early once enough have accumulated, while they are still in the CPU
    /// cache. This affects only speed.
    ///
    /// A ledger with few accounts uses a higher threshold, because the same balances are likely to
    /// change again and would be hashed twice.
    pub(crate) fn seal_many_balances(&mut self) {
        const FEW_ACCOUNTS: u32 = 32_768;
        let many = if self.account_count() <= FEW_ACCOUNTS { 4_096 } else { 2 * READ_AHEAD };
        if self.digests.dirty_balances.len() >= many {
            self.seal_balances();
        }
    }

    fn seal_balances(&mut self) {
        let mut dirty = std::mem::take(&mut self.digests.dirty_balances);
        // Start with the most recently changed balances, which are still in the CPU cache.
        let mut ahead = dirty.rchunks(READ_AHEAD).skip(1);
        for few in dirty.rchunks(READ_AHEAD) {
            self.read_ahead(ahead.next().unwrap_or_default().iter().copied());
            self.seal_few_balances(few);
        }
        dirty.clear();
        dirty.shrink_to(4_096);
        self.digests.dirty_balances = dirty;
    }

    /// Hashes a small batch of dirty balances and adds them to the digest. It encodes all of them
    /// before hashing any, so that the CPU can overlap the work.
    fn seal_few_balances(&mut self, few: &[AccountId]) {
        let mut scratch = std::mem::take(&mut self.digests.scratch);
        scratch.clear();
        let mut places = [None; READ_AHEAD];
        for (id, bytes) in few.iter().zip(&mut places) {
            let start = scratch.as_slice().len();
            let written = RecordKey::from(record::Balances(*id)).write_hashed(self, &mut scratch);
            *bytes = written.map(|()| (start, scratch.as_slice().len()));
        }
        // If `rounds` ever reaches `u32::MAX`, `round` is `None`. Accounts may then be listed more
        // than once in `changed_balances`, which is harmless.
        let round = self.digests.rounds.checked_add(1);
        for (id, bytes) in few.iter().zip(places) {
            let bytes = bytes.and_then(|(start, end)| scratch.as_slice().get(start..end));
            let Some(hash) = bytes.map(hash_of) else { continue };
            self.digests.sums.state.add(&hash);
            if self.set_balances_hash(*id, hash, round) {
                self.digests.changed_balances.push(*id);
            }
        }
        self.digests.scratch = scratch;
    }

    fn hash(&mut self, record: RecordKey) -> Option<[u8; 32]> {
        let mut scratch = std::mem::take(&mut self.digests.scratch);
        let hash = record.hash_with(self, &mut scratch);
        self.digests.scratch = scratch;
        hash
    }

    /// Sets the digests to the hash sums that were computed while loading.
    pub(super) fn set_sealed(&mut self, sums: Sums) {
        self.digests = Digests { sums, sealed: sums, ..Digests::default() };
    }
}
