//! Audits pending recalls: allowances that a firm must return but that could not be recalled yet.
//! The firm's allowances cannot leave its account until they have been recalled.

use super::Compliance;
use crate::books::Books;
use crate::finding::{CheckResult, Violation, between, same};
use crate::journal::code::{Instrument, PositionPart, TransferCause};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;

impl Compliance {
    pub(crate) fn set_pending_recall(
        &mut self,
        claim @ (account, instrument): (u64, Instrument),
        tonnes: i64,
        books: &Books,
    ) -> CheckResult {
        self.province_of(account)?;
        if !books.instruments.contains_key(&instrument) {
            return Err(Violation::new("instrument", "a registered instrument", instrument));
        }
        between("quantity that is still to be recalled, in tonnes", (0, i64::MAX), tonnes)?;
        self.store_pending_recall(claim, tonnes);
        Ok(())
    }

    pub(super) fn collect_pending_recall(&mut self, claim: (u64, Instrument), recalled: i64) {
        if let Some(pending) = self.pending_recalls.get(&claim) {
            self.store_pending_recall(claim, pending.saturating_sub(recalled));
        }
    }

    pub(crate) fn pending_recall(&self, claim: (u64, Instrument)) -> i64 {
        self.pending_recalls.get(&claim).copied().unwrap_or(0)
    }

    /// Returns the tonnes of every pending recall, in order of account and instrument.
    pub(crate) fn pending_recalls(&self) -> impl Iterator<Item = ((u64, Instrument), i64)> {
        self.pending_recalls.iter().map(|(claim, tonnes)| (*claim, *tonnes))
    }

    pub(super) fn store_pending_recall(&mut self, claim: (u64, Instrument), tonnes: i64) {
        match tonnes {
            1.. => self.pending_recalls.insert(claim, tonnes),
            _ => self.pending_recalls.remove(&claim),
        };
    }

    /// Returns the accounts that must still return recalled allowances, once for each pending
    /// recall.
    pub(crate) fn recall_debtors(&self) -> impl Iterator<Item = u64> {
        self.pending_recalls.keys().map(|(account, _)| *account)
    }

    pub(crate) fn has_pending_recall(&self, account: u64) -> bool {
        self.recall_debtors().any(|debtor| debtor == account)
    }

    /// Checks that no pending recall blocks the event's outflow.
    pub(crate) fn check_no_pending_recall(&self, event: &Event) -> CheckResult {
        match blockable_account(event).filter(|account| self.has_pending_recall(*account)) {
            Some(account) => {
                same(format!("whether account {account} has a pending recall"), false, true)
            }
            None => Ok(()),
        }
    }
}

/// Returns the account whose pending recall would block this event.
fn blockable_account(event: &Event) -> Option<u64> {
    match &event.what {
        EventKind::HoldingMoved {} => event.postings.iter().find_map(|posting| match *posting {
            Posting::Goods { account, part: PositionPart::Trading, tonnes: 1.., .. } => {
                Some(account)
            }
            _ => None,
        }),
        EventKind::RepoProposed { terms, .. } => Some(terms.seller),
        EventKind::RepoOpened { seller, .. } => Some(*seller),
        EventKind::PledgeProposed { pledgor, .. } => Some(*pledgor),
        EventKind::UndertakingMade { account, .. } => Some(*account),
        EventKind::PledgeAdded { parties, .. }
        | EventKind::SubstitutionOffered { parties, .. }
        | EventKind::PledgeAccepted { parties }
        | EventKind::PledgeActivated { parties, .. }
        | EventKind::Substituted { parties, .. } => Some(parties.pledgor),
        EventKind::LockOffered { parties, .. } | EventKind::LockAccepted { parties } => {
            Some(parties.holder)
        }
        EventKind::Transferred { cause: TransferCause::Court, .. } => None,
        EventKind::Transferred { .. }
        | EventKind::HelpGiven { .. }
        | EventKind::UnitsCancelled { .. } => event.postings.iter().find_map(Posting::giver),
        _ => None,
    }
}
