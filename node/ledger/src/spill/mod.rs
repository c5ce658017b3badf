//! Evicts ended pledges, repos and vouchers from memory to a spill file, and reads them back on
//! demand.
//!
//! The spill file is not part of the state. It holds copies of records, and every load of the
//! ledger writes a new file. Eviction changes no result, record or digest.
//!
//! An eviction has three steps, so that no write to the file happens under the ledger's lock:
//!
//! 1. [`Ledger::take_ended`] copies the entries that have ended since the last call.
//! 2. [`EndedEntries::write`] appends them to the file.
//! 3. [`Ledger::evict_ended`] removes them from memory.

mod entries;
mod file;

use std::sync::Arc;

pub use entries::EntryPage;
pub(crate) use entries::{Entries, Evictable};
pub(crate) use file::Location;
pub use file::SpillFile;

use crate::inclusive::Voucher;
use crate::ledger::Ledger;
use crate::pledge::Pledge;
use crate::repo::Repo;

/// Copies of ended entries that are still to be written to the spill file.
#[derive(Debug)]
pub struct EndedEntries {
    file: Arc<dyn SpillFile>,
    pledges: Vec<Pledge>,
    repos: Vec<Repo>,
    vouchers: Vec<Voucher>,
}

/// Ended entries that are in the spill file, with their locations.
#[derive(Debug)]
pub struct SpilledEntries {
    file: Arc<dyn SpillFile>,
    pledges: Vec<(Pledge, Location)>,
    repos: Vec<(Repo, Location)>,
    vouchers: Vec<(Voucher, Location)>,
}

impl EndedEntries {
    /// Appends the entries to the spill file. An entry that cannot be written is left out of the
    /// result, and so stays in memory.
    #[must_use]
    pub fn write(self) -> SpilledEntries {
        SpilledEntries {
            pledges: file::append(&*self.file, self.pledges),
            repos: file::append(&*self.file, self.repos),
            vouchers: file::append(&*self.file, self.vouchers),
            file: self.file,
        }
    }
}

impl Ledger {
    /// Sets the spill file of a ledger that has no pledges, repos or vouchers yet.
    pub(crate) fn spill_to(&mut self, file: Arc<dyn SpillFile>) {
        self.evictable_pledges().spill_to(Arc::clone(&file));
        self.evictable_repos().spill_to(Arc::clone(&file));
        self.evictable_vouchers().spill_to(Arc::clone(&file));
        self.spill_file = Some(file);
    }

    /// Returns how many entries have ended since the last call of [`Ledger::take_ended`].
    pub(crate) fn newly_ended(&self) -> usize {
        let pledges = self.pledge_entries().newly_ended();
        let vouchers = self.voucher_entries().newly_ended();
        pledges.saturating_add(self.repo_entries().newly_ended()).saturating_add(vouchers)
    }

    /// Copies the pledges, repos and vouchers that have ended since the last call. Returns `None`
    /// if no entry has ended, or if the ledger has no spill file.
    pub fn take_ended(&mut self) -> Option<EndedEntries> {
        let file = self.spill_file.clone().filter(|_| self.newly_ended() > 0)?;
        Some(EndedEntries {
            file,
            pledges: self.evictable_pledges().take_ended(),
            repos: self.evictable_repos().take_ended(),
            vouchers: self.evictable_vouchers().take_ended(),
        })
    }

    /// Removes entries from memory that have been written to this ledger's spill file.
    ///
    /// Entries in another ledger's file are ignored. A node has such entries if it installed a
    /// snapshot while they were being written.
    pub fn evict_ended(&mut self, spilled: SpilledEntries) {
        if self.spill_file.as_ref().is_some_and(|own| Arc::ptr_eq(own, &spilled.file)) {
            self.evictable_pledges().evict(spilled.pledges);
            self.evictable_repos().evict(spilled.repos);
            self.evictable_vouchers().evict(spilled.vouchers);
        }
    }

    /// Returns how many pledges, repos and vouchers are in memory, whether open or ended.
    #[must_use]
    pub fn entries_in_memory(&self) -> usize {
        let pledges = self.pledge_entries().in_memory().len();
        let vouchers = self.voucher_entries().in_memory().len();
        pledges.saturating_add(self.repo_entries().in_memory().len()).saturating_add(vouchers)
    }
}
