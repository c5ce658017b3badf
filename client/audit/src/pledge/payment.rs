//! Audits the corrections and payments of a claim. Full payment releases all collateral.

use super::{Pledges, Stage, check_not_stayed, holds, must_post, unfrozen};
use crate::books::Books;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, same};
use crate::journal::code::{CashPart, CashPot};
use crate::journal::event::Event;
use crate::journal::posting::Posting;
use crate::journal::terms::PledgeParties;

impl Pledges {
    pub(super) fn pay_claim(
        &mut self,
        event: &Event,
        parties: &PledgeParties,
        (fen, left_fen): (i64, i64),
        books: &Books,
    ) -> CheckResult<Vec<Awaited>> {
        let pledge = self.in_stage(parties, &[Stage::Defaulted, Stage::Enforcing])?;
        check_not_stayed(pledge)?;
        unfrozen(books, parties.pledgor)?;
        holds(
            "whether the payment is positive and at most the unpaid claim",
            (1..=pledge.due_fen()).contains(&fen),
        )?;
        pledge.proceeds_fen += fen;
        same("unpaid claim after the payment, in fen", pledge.due_fen(), left_fen)?;
        must_post(event, &to_pledgee(parties, fen))?;
        let release = (left_fen == 0).then_some(Awaited::Release { pledge: parties.pledge });
        Ok(self.forwarding(*parties, fen).into_iter().chain(release).collect())
    }

    pub(super) fn correct_claim(
        &mut self,
        event: &Event,
        parties: &PledgeParties,
        claim_fen: i64,
    ) -> CheckResult {
        holds(
            "whether the bank still holds the claim",
            self.claim_holder(parties.pledge).is_none(),
        )?;
        let pledge = self.in_stage(parties, &[Stage::Defaulted, Stage::Enforcing])?;
        holds(
            "whether the corrected claim is new and exceeds the proceeds",
            claim_fen != pledge.claim_fen && claim_fen > pledge.proceeds_fen,
        )?;
        (pledge.stage, pledge.claim_fen) = (Stage::Defaulted, claim_fen);
        must_post(event, &[])
    }
}

/// Returns the postings that move the pledgor's money at the pledgee bank into that bank's
/// proceeds.
pub(super) fn to_pledgee(parties: &PledgeParties, fen: i64) -> Vec<Posting> {
    let (account, bank) = (parties.pledgor, parties.pledgee);
    vec![
        Posting::Cash { account, bank, part: CashPart::Available, fen: -fen },
        Posting::CashPot { bank, pot: CashPot::Proceeds, fen },
    ]
}
