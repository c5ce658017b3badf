//! Audits the controls that the parameter `extra-controls` adds to `strict`.

use super::awaited::Awaited;
use super::outflows::needed_for_trades;
use crate::auditor::Auditor;
use crate::cluster::NO_MODES;
use crate::finding::{CheckResult, same};
use crate::journal::code::{Instrument, PositionPart, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::pledge::{Stage, moved};

/// The shortest top-up window with which one officer may open a day.
const SHORTEST_WINDOW_MS: i64 = 30 * 60_000;

impl Auditor {
    pub(crate) fn has_extra_controls(&self, event: &Event) -> bool {
        self.parameters.has_extra_controls(beijing_days(event.ledger_time_ms))
    }

    /// Returns whether a top-up window is so short that it needs a second officer.
    pub(super) fn is_short_window(&self, event: &Event, window_ms: i64) -> bool {
        window_ms < SHORTEST_WINDOW_MS && self.has_extra_controls(event)
    }

    /// Checks an event before it changes the books.
    pub(super) fn check_extra_controls(&self, event: &Event) -> CheckResult {
        match event.what {
            _ if !self.has_extra_controls(event) => Ok(()),
            EventKind::CarriedOver { .. }
            | EventKind::CarryOverApplied { .. }
            | EventKind::CarryOverProcessed { .. } => event
                .postings
                .iter()
                .filter_map(Posting::giver)
                .try_for_each(|account| self.check_recalls_stay(event, account)),
            EventKind::ClaimPaid { parties, left_fen: 0, .. }
            | EventKind::ClaimTakenOver { parties, .. } => {
                let pledge = self.pledges.get(parties.pledge)?;
                let factor = if self.cluster.rules_version() < NO_MODES { 10 } else { 1 };
                let is_early = pledge.stage == Stage::Defaulted
                    && pledge.claim_fen.saturating_mul(factor) < pledge.terms.principal_fen;
                same("whether a low claim is paid off before enforcement", false, is_early)
            }
            EventKind::InclusiveAccountsOpened { platform, count, .. } => {
                self.persons.check_quota_allows(platform, count)
            }
            _ => Ok(()),
        }
    }

    /// Returns the tonnes in `trading` that no undelivered sale and no reservation needs.
    pub(crate) fn uncommitted(&self, account: u64, instrument: Instrument) -> i64 {
        let debit = Posting::Goods { account, instrument, part: PositionPart::Trading, tonnes: -1 };
        let sold = self.day.as_ref().map_or(0, |day| needed_for_trades(day, &debit));
        let committed = sold.max(self.controls.reservations.needs(0)(&debit));
        let trading = self.books.tonnes(account, instrument, PositionPart::Trading);
        (trading - i64::try_from(committed).unwrap_or(i64::MAX)).max(0)
    }

    /// Returns the postings with which a pending recall of `tonnes` fills the position
    /// `registered`.
    pub(crate) fn recall_postings(
        &self,
        event: &Event,
        (account, instrument): (u64, Instrument),
        tonnes: i64,
    ) -> Vec<Posting> {
        use PositionPart::{PendingIn, Registered, Trading};
        if !self.has_extra_controls(event) {
            return Vec::new();
        }
        let held = |part| self.books.tonnes(account, instrument, part);
        let free = self.uncommitted(account, instrument);
        let missing = (tonnes - held(Registered)).max(0);
        let tradable = free.clamp(0, missing);
        let bought = held(PendingIn).min(missing - tradable);
        [(Trading, tradable), (PendingIn, bought)]
            .map(|(from, tonnes)| moved(account, instrument, (from, Registered), tonnes))
            .concat()
    }

    /// Returns the events that must secure the pending recalls after a settlement day has opened.
    pub(crate) fn recalls_to_secure(&self, opening: &Event) -> Vec<Awaited> {
        let secured = self.compliance.pending_recalls().filter_map(|(claim, tonnes)| {
            let postings = self.recall_postings(opening, claim, tonnes);
            (!postings.is_empty()).then_some(Awaited::SecuredRecall { account: claim.0, postings })
        });
        secured.collect()
    }
}
