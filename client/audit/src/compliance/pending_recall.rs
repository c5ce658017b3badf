//! Audits pending recalls: allowances that a firm must return but that could not be recalled yet.
//! Those allowances cannot leave the account until they have been recalled.

use super::Compliance;
use crate::auditor::Auditor;
use crate::books::Books;
use crate::cluster::ORDERED_CLAIMS;
use crate::controls::awaited::{Awaited, without_cause};
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{Instrument, PositionPart, TransferCause};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::pledge::{moved, must_post};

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
}

impl Auditor {
    /// Checks that no pending recall blocks the event's outflow.
    pub(crate) fn check_no_pending_recall(&self, event: &Event) -> CheckResult {
        blockable_account(event).map_or(Ok(()), |account| self.check_recalls_stay(event, account))
    }

    /// Checks that an event leaves an account enough allowances for its pending recalls.
    pub(crate) fn check_recalls_stay(&self, event: &Event, account: u64) -> CheckResult {
        if !self.compliance.has_pending_recall(account) {
            return Ok(());
        }
        let debits = free_debits(event, account);
        let mut own = self.compliance.pending_recalls().filter(|((of, _), _)| *of == account);
        let is_blocked = self.cluster.rules_version() < ORDERED_CLAIMS
            || own.any(|((_, instrument), owed)| {
                let change = match debits.iter().find(|debit| debit.0 == instrument) {
                    Some(&(_, PositionPart::Trading, tonnes)) => {
                        self.uncommitted(account, instrument).saturating_sub(tonnes).max(0)
                    }
                    Some(&(_, _, tonnes)) => -tonnes,
                    None if debits.is_empty() => 0,
                    None => return false,
                };
                let registered = self.books.tonnes(account, instrument, PositionPart::Registered);
                registered.saturating_add(change) < owed
            });
        same(label!("whether account {account} has a pending recall"), false, is_blocked)
    }

    /// Returns the tonnes that a recall can take from an account's `trading` position.
    pub(crate) fn recallable_from_trading(&self, account: u64, instrument: Instrument) -> i64 {
        let reaches =
            self.cluster.rules_version() >= ORDERED_CLAIMS && self.books.is_frozen(account);
        if reaches { self.uncommitted(account, instrument) } else { 0 }
    }

    /// Checks the move of a frozen account's allowances, and returns the recall that must follow.
    pub(crate) fn check_move_for_recall(
        &self,
        event: &Event,
        account: u64,
    ) -> CheckResult<Awaited> {
        let debit = free_debits(event, account).pop().filter(|_| self.books.is_frozen(account));
        let (instrument, _, tonnes) = debit.ok_or_else(without_cause)?;
        let most = self.recallable_from_trading(account, instrument);
        between("quantity that a recall takes from trading, in tonnes", (1, most), tonnes)?;
        let part = PositionPart::Registered;
        must_post(event, &moved(account, instrument, (PositionPart::Trading, part), tonnes))?;
        let tonnes = -(self.books.tonnes(account, instrument, part) + tonnes);
        Ok(Awaited::Recall { debit: Posting::Goods { account, instrument, part, tonnes } })
    }
}

/// Returns the tonnes that an event takes or offers from an account's free positions.
fn free_debits(event: &Event, giver: u64) -> Vec<(Instrument, PositionPart, i64)> {
    use PositionPart::{Registered, Trading};
    if let EventKind::RepoProposed { terms, .. } = &event.what {
        return vec![(terms.instrument, Trading, terms.tonnes)];
    }
    let debits = event.postings.iter().filter_map(|posting| match *posting {
        Posting::Goods { account, instrument, part: part @ (Registered | Trading), tonnes }
            if account == giver && tonnes < 0 =>
        {
            Some((instrument, part, tonnes.saturating_neg()))
        }
        _ => None,
    });
    debits.collect()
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
