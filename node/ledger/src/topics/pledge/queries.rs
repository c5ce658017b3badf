//! Lists of pledges.

use std::collections::{BTreeMap, BTreeSet};

use super::cover::{PledgeCover, PledgeView};
use super::state::{Pledge, PledgeFilter, PledgeRef};
use crate::base::encoding::codec::CorruptRecord;
use crate::base::types::{
    AccountId, BankId, Date, Fen, InstrumentCode, LedgerTime, PledgeId, Price,
};
use crate::ledger::Ledger;
use crate::store::EntryPage;
use crate::topics::holder::search::SearchText;

/// Some pledges, with everything that is needed to value them without access to the ledger.
#[derive(Clone, Debug)]
pub struct PledgePage {
    pledges: EntryPage<Pledge>,
    /// Each instrument's last settled close, with its date.
    closes: BTreeMap<InstrumentCode, (Price, Option<Date>)>,
    ceilings: BTreeMap<PledgeId, Fen>,
    covers: BTreeMap<PledgeId, PledgeCover>,
    taken_over: BTreeSet<PledgeId>,
}

impl PledgePage {
    /// Returns whether [`PledgePage::read`] has to read the store.
    #[must_use]
    pub fn needs_disk(&self) -> bool {
        self.pledges.needs_disk()
    }

    /// Returns the pledges, valued at the prices from when the page was made.
    ///
    /// # Errors
    /// Fails in the same cases as [`EntryPage::read`].
    pub fn read(self) -> Result<Vec<PledgeView>, CorruptRecord> {
        let view = |pledge: Pledge| {
            let close = *self.closes.get(&pledge.instrument)?;
            let ceiling = self.ceilings.get(&pledge.id).copied();
            let cover = self.covers.get(&pledge.id).copied();
            let is_taken_over = self.taken_over.contains(&pledge.id);
            Some(PledgeView::new(pledge, close, ceiling, cover, is_taken_over))
        };
        Ok(self.pledges.read()?.into_iter().filter_map(view).collect())
    }
}

impl Ledger {
    /// Returns the parties of a pledge in any state, without reading the disk.
    #[must_use]
    pub fn pledge_parties(&self, id: PledgeId) -> Option<PledgeRef> {
        self.pledge.pledges.parties(id)
    }

    /// Returns the numbers of up to `limit` matching pledges after `after`, in order.
    #[must_use]
    pub fn pledge_ids_after(
        &self,
        filter: PledgeFilter,
        after: PledgeId,
        limit: usize,
    ) -> Vec<PledgeId> {
        self.pledge.pledges.matching(filter, after).take(limit).map(PledgeId).collect()
    }

    /// Makes a page of the pledges with these numbers, without reading the disk. A number that no
    /// pledge has is skipped.
    #[must_use]
    pub fn pledge_page(&self, ids: &[PledgeId]) -> PledgePage {
        let closes = self.all_instruments().iter();
        let cover = |id: &PledgeId| {
            Some((*id, self.pledge_cover(self.pledge.pledges.entries.get_in_memory(id.0)?)?))
        };
        PledgePage {
            pledges: self.pledge.pledges.entries.page(ids.iter().map(|id| id.0)),
            closes: closes.map(|(code, it)| (*code, (it.last_close, it.last_close_date))).collect(),
            ceilings: ids.iter().filter_map(|id| Some((*id, self.pledge_ceiling(*id)?))).collect(),
            covers: ids.iter().filter_map(cover).collect(),
            taken_over: ids.iter().copied().filter(|id| self.claim_holder(*id).is_some()).collect(),
        }
    }

    /// Returns up to `limit` matching pledges after `after`, in order. This reads the disk, unless
    /// the filter accepts only open pledges.
    ///
    /// # Panics
    /// Panics if an evicted pledge cannot be read back intact.
    #[must_use]
    pub fn pledges_after(
        &self,
        filter: PledgeFilter,
        after: PledgeId,
        limit: usize,
    ) -> Vec<Pledge> {
        self.pledge
            .pledges
            .entries
            .page(self.pledge.pledges.matching(filter, after).take(limit))
            .read_or_panic()
    }

    /// Iterates over the pledges with this filing reference, in order of number, and gives each
    /// pledge's number and pledgor. Full-width and half-width characters match each other.
    pub fn pledges_filed_as(
        &self,
        reference: &SearchText,
        after: PledgeId,
    ) -> impl Iterator<Item = (PledgeId, AccountId)> {
        let filed = self.pledge.pledges.filed_as(reference, after);
        filed.filter_map(|id| Some((id, self.pledge.pledges.parties(id)?.pledgor)))
    }

    /// Returns a pledge that holds collateral, without reading the disk.
    #[must_use]
    pub fn open_pledge(&self, id: PledgeId) -> Option<&Pledge> {
        self.pledge.pledges.entries.get_in_memory(id.0).filter(|it| it.state.is_open())
    }

    /// Iterates over the pledges that a bank is asked to take over.
    pub fn assignments_to(&self, bank: BankId) -> impl Iterator<Item = &Pledge> {
        self.pledge.pledges.offered_to(bank).filter_map(|id| self.open_pledge(id))
    }

    pub(crate) fn open_pledges_of(&self, account: AccountId) -> impl Iterator<Item = &Pledge> {
        self.pledge.pledges.open_pledges(Some(account))
    }

    /// Returns the time at which the next offer of a pledge or a substitution expires.
    pub(crate) fn next_pledge_offer_due(&self) -> Option<LedgerTime> {
        self.pledge.pledges.next_end()
    }
}
