//! The maximum secured amount of a pledge.

use registry_ledger::{PledgeId, PledgeOffer, PledgeState, Reason};

use crate::model::calendar::DAY_MS;
use crate::model::pledges::Contract;
use crate::model::{Model, Outcome, Planted, Refused, refuse};

const CEILING: &str = "max_secured_yuan";

impl Model {
    pub(in crate::model) fn check_offered_ceiling(
        &self,
        offer: &PledgeOffer,
    ) -> Result<(), Refused> {
        match offer.ceiling {
            Some(ceiling) if ceiling < offer.terms.principal => refuse(Reason::OutOfRange, CEILING),
            None => refuse(Reason::FieldMissing, CEILING),
            _ if offer.terms.cure_period_ms < DAY_MS => {
                refuse(Reason::OutOfRange, "terms.cure_period_ms")
            }
            _ => Ok(()),
        }
    }

    /// The largest claim that the pledgee may declare.
    pub(in crate::model) fn largest_claim(&self, contract: &Contract) -> i128 {
        match self.plants(Planted::ClaimBeyondCeiling) {
            true => i128::MAX,
            false => self.controls.ceilings[&contract.id].0.into(),
        }
    }

    /// Every pledge has its amount from its offer, and nobody can change it.
    pub(super) fn refuse_new_ceiling(&self, id: PledgeId) -> Outcome {
        self.contract_in(id, &[PledgeState::Active, PledgeState::MarginCall])?;
        refuse(Reason::OutOfRange, "pledge_id")
    }
}
