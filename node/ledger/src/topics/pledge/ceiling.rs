//! The maximum secured amount of a pledge, which caps the pledgee's claim.

use super::{PledgeEvent, messages, record};
use crate::base::calendar::DAY_MS;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Fen, PledgeId};
use crate::base::validation::text;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::pledge::check::{FIELD, require_state};
use crate::topics::pledge::command::PledgeOffer;
use crate::topics::pledge::state::{Pledge, PledgeState};

const CEILING: &str = "max_secured_yuan";
/// The shortest time that a new pledge may give the pledgor to meet a margin call: one day.
const SHORTEST_CURE_PERIOD_MS: i64 = DAY_MS;

impl Ledger {
    /// Returns the maximum secured amount, if the pledge has one.
    #[must_use]
    pub fn pledge_ceiling(&self, pledge: PledgeId) -> Option<Fen> {
        self.pledge.ceilings.get(&pledge).copied()
    }

    pub(super) fn check_offered_ceiling(&self, offer: &PledgeOffer) -> Result<(), Rejection> {
        if let Some(ceiling) = offer.ceiling {
            check_ceiling(ceiling, offer.terms.principal)?;
        }
        if self.replays(OldRule::UnlimitedClaims) {
            return Ok(());
        }
        if offer.ceiling.is_none() {
            let message = messages::ceiling_required();
            return Err(Rejection::new(Reason::FieldMissing, CEILING, message));
        }
        if offer.terms.cure_period_ms < SHORTEST_CURE_PERIOD_MS {
            let message = messages::cure_period_required();
            return Err(Rejection::new(Reason::OutOfRange, "terms.cure_period_ms", message));
        }
        Ok(())
    }

    /// Checks that a pledgee's claim is positive and does not exceed the pledge's maximum secured amount. If the
    /// pledge has no maximum, the claim is capped at twice the principal.
    pub(super) fn check_claim(&self, pledge: &Pledge, claim: Fen) -> Result<(), Rejection> {
        if claim.0 <= 0 {
            let message = messages::claim_not_positive(claim);
            return Err(Rejection::new(Reason::NotPositive, "claim_yuan", message));
        }
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::ClaimHasCeiling) {
            return Ok(());
        }
        if !self.replays(OldRule::UnlimitedClaims) || self.pledge_ceiling(pledge.id).is_some() {
            self.check_claim_ceiling(pledge, claim)?;
        }
        Ok(())
    }

    /// Rejects a claim above the maximum secured amount, which defaults to twice the principal.
    pub(super) fn check_claim_ceiling(&self, pledge: &Pledge, claim: Fen) -> Result<(), Rejection> {
        let twice = Fen(pledge.terms.principal.0.saturating_mul(2));
        let ceiling = self.pledge_ceiling(pledge.id).unwrap_or(twice);
        if claim > ceiling {
            let message = messages::claim_exceeds_ceiling(pledge.id.0, ceiling, claim);
            return Err(Rejection::new(Reason::ClaimExceeded, "claim_yuan", message));
        }
        Ok(())
    }

    pub(crate) fn set_pledge_ceiling(
        &mut self,
        id: PledgeId,
        ceiling: Fen,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let pledge = &*self.known_pledge(id)?;
        require_state(pledge, &[PledgeState::Active, PledgeState::MarginCall])?;
        if self.pledge_ceiling(id).is_some() {
            let message = messages::ceiling_exists(id.0);
            return Err(Rejection::new(Reason::OutOfRange, FIELD, message));
        }
        check_ceiling(ceiling, pledge.terms.principal)?;
        text::check_line(document, "document")?;

        let (pledge, document) = (pledge.to_ref(), document.to_owned());
        self.put(record::PledgeCeiling(id), ceiling);
        Ok(self.record_decision(
            EventKind::Pledge(PledgeEvent::PledgeCeilingSet { pledge, ceiling, document }),
            Vec::new(),
        ))
    }
}

pub(super) fn check_ceiling(ceiling: Fen, principal: Fen) -> Result<(), Rejection> {
    if ceiling >= principal {
        return Ok(());
    }
    let message = messages::ceiling_below_principal(principal);
    Err(Rejection::new(Reason::OutOfRange, CEILING, message))
}
