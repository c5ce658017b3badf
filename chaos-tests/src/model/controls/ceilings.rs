//! The maximum secured amount of a pledge.

use registry_ledger::{Fen, PledgeId, PledgeOffer, PledgeState, Reason};

use super::recorded;
use crate::model::calendar::DAY_MS;
use crate::model::pledges::Contract;
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

const CEILING: &str = "max_secured_yuan";

impl Model {
    pub(in crate::model) fn check_offered_ceiling(
        &self,
        offer: &PledgeOffer,
    ) -> Result<(), Refused> {
        if offer.ceiling.is_some() {
            self.check_twelfth_rules()?;
        }
        match offer.ceiling {
            Some(ceiling) if ceiling < offer.terms.principal => refuse(Reason::OutOfRange, CEILING),
            None if self.is_strict() => refuse(Reason::FieldMissing, CEILING),
            _ if self.is_strict() && offer.terms.cure_period_ms < DAY_MS => {
                refuse(Reason::OutOfRange, "terms.cure_period_ms")
            }
            _ => Ok(()),
        }
    }

    /// The largest claim that the pledgee may declare.
    pub(in crate::model) fn largest_claim(&self, contract: &Contract) -> i128 {
        match self.controls.ceilings.get(&contract.id) {
            _ if self.plants(Planted::ClaimBeyondCeiling) => i128::MAX,
            Some(ceiling) => ceiling.0.into(),
            None if self.is_strict() => 2 * i128::from(contract.terms.principal.0),
            None => i128::MAX,
        }
    }

    pub(super) fn set_ceiling(&mut self, id: PledgeId, ceiling: Fen, document: &str) -> Outcome {
        let contract = self.contract_in(id, &[PledgeState::Active, PledgeState::MarginCall])?;
        if self.controls.ceilings.contains_key(&id) {
            return refuse(Reason::OutOfRange, "pledge_id");
        }
        if ceiling < contract.terms.principal {
            return refuse(Reason::OutOfRange, CEILING);
        }
        check_text(document, 200, "document")?;
        self.controls.ceilings.insert(id, ceiling);
        recorded()
    }
}
