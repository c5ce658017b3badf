//! Audits the insurers of pledges. An insurer that pays the pledgee's claim takes the claim over,
//! and then gets all later proceeds.

use super::{Pledges, Stage, check_not_stayed, holds, must_post, unfrozen};
use crate::books::Books;
use crate::controls::actors::{by_firm, institution};
use crate::controls::awaited::{Awaited, amount_of_consequence};
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{CashPart, CashPot, HolderKind};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::terms::PledgeParties;
use crate::state::stored_books::kept;

const BEFORE_DEFAULT: [Stage; 4] =
    [Stage::Proposed, Stage::Accepted, Stage::Active, Stage::MarginCall];
const IN_DEFAULT: [Stage; 2] = [Stage::Defaulted, Stage::Enforcing];

#[derive(Clone, Copy, Debug)]
pub(super) struct Insurer {
    account: u64,
    holds_claim: bool,
}

kept!(Insurer: account, holds_claim);

/// An insurer's release of the collateral for a claim that it has taken over.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Waiver {
    pub(crate) insurer: u64,
    /// The unpaid claim that the insurer gives up.
    pub(crate) fen: i64,
}

impl Pledges {
    /// Checks an event about the insurer of a pledge (event kinds 223 to 226).
    pub(crate) fn take_insurance(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        books: &Books,
    ) -> CheckResult {
        match event.what {
            EventKind::InsurerNamed { parties, insurer, .. } => {
                by_firm(event, parties.pledgor)?;
                self.in_stage(&parties, &BEFORE_DEFAULT)?;
                books.must_be_of_kind(insurer, HolderKind::Institution)?;
                holds("whether the insurer differs from the pledgor", insurer != parties.pledgor)?;
                self.check_insurer(&parties, None)?;
                self.insurers
                    .insert(parties.pledge, Insurer { account: insurer, holds_claim: false });
            }
            EventKind::InsurerRemoved { parties, insurer } => {
                same(
                    "acting party",
                    format!("bank/{}", parties.pledgee).as_str(),
                    institution(&event.actor),
                )?;
                // The pledgee may remove an insurer in any state of the pledge.
                self.in_stage(&parties, &[self.get(parties.pledge)?.stage])?;
                self.check_insurer(&parties, Some(insurer))?;
                self.insurers.remove(&parties.pledge);
            }
            EventKind::ClaimTakenOver { parties, insurer, fen } => {
                by_firm(event, insurer)?;
                unfrozen(books, insurer)?;
                let pledge = self.in_stage(&parties, &IN_DEFAULT)?;
                check_not_stayed(pledge)?;
                same("claim that the insurer pays, in fen", pledge.due_fen(), fen)?;
                self.check_insurer(&parties, Some(insurer))?;
                self.insurers
                    .insert(parties.pledge, Insurer { account: insurer, holds_claim: true });
                let payer = PledgeParties { pledgor: insurer, ..parties };
                must_post(event, &super::payment::to_pledgee(&payer, fen))?;
            }
            EventKind::ProceedsForwarded { parties, insurer: account, .. } => {
                let (bank, fen) = (parties.pledgee, amount_of_consequence(awaited)?);
                let taken = Posting::CashPot { bank, pot: CashPot::Proceeds, fen: -fen };
                let given = Posting::Cash { account, bank, part: CashPart::Available, fen };
                must_post(event, &[taken, given])?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks that a pledge has exactly this insurer, and that the pledgee still holds the claim.
    fn check_insurer(&self, parties: &PledgeParties, stated: Option<u64>) -> CheckResult {
        let pledge = parties.pledge;
        let named = self.insurer_of(pledge);
        let [named, stated] =
            [named, stated].map(|it| it.map_or("none".to_owned(), |account| account.to_string()));
        same(label!("insurer of pledge {pledge}"), named, stated)?;
        let is_taken_over = self.claim_holder(pledge).is_some();
        same(label!("whether the claim of pledge {pledge} was taken over"), false, is_taken_over)
    }

    pub(super) fn insurer_of(&self, pledge: u64) -> Option<u64> {
        self.insurers.get(&pledge).map(|insurer| insurer.account)
    }

    pub(super) fn claim_holder(&self, pledge: u64) -> Option<u64> {
        self.insurers.get(&pledge).filter(|it| it.holds_claim).map(|insurer| insurer.account)
    }

    /// Returns whether an account has taken over the claim of a pledge that is still open.
    pub(crate) fn has_insured_claim(&self, account: u64) -> bool {
        let mut own = self.insurers.keys().filter(|it| self.claim_holder(**it) == Some(account));
        own.any(|pledge| self.get(*pledge).is_ok_and(super::Pledge::is_active))
    }

    /// Returns the event that passes a payment on to the insurer, if an insurer holds the claim.
    pub(super) fn forwarding(&self, parties: PledgeParties, fen: i64) -> Option<Awaited> {
        let insurer = self.claim_holder(parties.pledge)?;
        Some(Awaited::consequence(EventKind::ProceedsForwarded { parties, insurer, fen }, fen))
    }

    /// Returns the waiver that an event records. After a takeover, every release is a waiver,
    /// unless a court ordered it or the pledgor has paid the whole claim.
    pub(crate) fn waiver(&self, event: &Event, awaited: Option<&Awaited>) -> Option<Waiver> {
        let EventKind::PledgeReleased { parties, document, .. } = &event.what else { return None };
        let is_voluntary = document.is_empty() && !matches!(awaited, Some(Awaited::Release { .. }));
        let insurer = self.claim_holder(parties.pledge).filter(|_| is_voluntary)?;
        Some(Waiver { insurer, fen: self.get(parties.pledge).ok()?.due_fen() })
    }
}
