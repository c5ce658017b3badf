//! Protects a pledgee from a mistyped claim, whose payment would free all the collateral.

use super::check::{FIELD, require_pledgee};
use super::{Pledge, PledgeEvent, PledgeState, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Fen, PledgeId};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;

impl Ledger {
    /// Replaces the claim. Officers allowed a sale for the previous claim only, so a pledge under
    /// enforcement returns to `Defaulted`.
    ///
    /// A court's stay does not prevent a correction. Otherwise the pledgor could pay the wrong
    /// claim at the moment when the stay ends.
    pub(super) fn correct_claim(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        claim: Fen,
        evidence_sha256: [u8; 32],
    ) -> Result<Receipt, Rejection> {
        require_pledgee(actor, &*self.known_pledge(id)?)?;
        self.require_claim_with_pledgee(id)?;
        // An older version is accepted, so that the pledgor cannot delay this by paying one fen.
        let needed = [PledgeState::Defaulted, PledgeState::Enforcing];
        let pledge = &*self.pledge_at_or_after_version(id, version, &needed)?;
        self.check_corrected_claim(pledge, claim)?;
        let pledge = pledge.to_ref();

        let is_marked = !self.replays(OldRule::ClaimsBelowTheDebtAreTrusted);
        self.change_pledge(id, |pledge| {
            if is_marked {
                pledge.loan.claim_version = pledge.version.saturating_add(1);
            }
            pledge.state = PledgeState::Defaulted;
            pledge.claim = claim;
        });
        self.record(PledgeEvent::ClaimCorrected { pledge, claim, evidence_sha256 }, Vec::new());
        self.pledge_receipt(id)
    }

    fn check_corrected_claim(&self, pledge: &Pledge, claim: Fen) -> Result<(), Rejection> {
        let refuse = |reason, message| Err(Rejection::new(reason, "claim_yuan", message));
        if claim <= pledge.proceeds {
            return refuse(Reason::OutOfRange, messages::claim_not_above_proceeds(pledge.proceeds));
        }
        if claim == pledge.claim {
            return refuse(Reason::OutOfRange, messages::claim_unchanged(claim));
        }
        // A bank must not outrun the pledgor's payments for ever.
        if claim > pledge.claim {
            self.check_claim_ceiling(pledge, claim)?;
        }
        Ok(())
    }

    /// Returns whether the claim is below the outstanding debt, and officers have yet to confirm it by
    /// allowing enforcement.
    pub(super) fn has_unconfirmed_claim(&self, pledge: &Pledge) -> bool {
        pledge.state == PledgeState::Defaulted
            && pledge.claim < pledge.terms.principal
            && !self.replays(OldRule::ClaimsBelowTheDebtAreTrusted)
    }

    pub(super) fn check_claim_may_be_paid_off(&self, pledge: &Pledge) -> Result<(), Rejection> {
        let (claim, debt) = (pledge.claim, pledge.terms.principal);
        let message = if self.has_unconfirmed_claim(pledge) {
            messages::claim_below_debt_unconfirmed(claim, debt)
        } else if pledge.state == PledgeState::Defaulted
            && claim.0.saturating_mul(10) < debt.0
            && !self.replays(OldRule::LowClaimsArePaidOff)
        {
            messages::low_claim_unconfirmed(claim, debt)
        } else {
            return Ok(());
        };
        Err(Rejection::new(Reason::PledgeNotActive, FIELD, message))
    }
}
