//! A bank's claim after a default: its correction, and its payment by the pledgor.

use registry_ledger::{Fen, PledgeId, PledgeState, Reason};

use super::pledges::{Contract, only, only_pledgor, pledgee_of};
use super::{Model, Outcome, Planted, Refused, refuse};

impl Contract {
    pub(super) fn has_doubtful_claim(&self) -> bool {
        self.state == PledgeState::Defaulted && self.claim < self.terms.principal.0.into()
    }
}

impl Model {
    pub(super) fn pay_claim(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        amount: Fen,
    ) -> Outcome {
        only_pledgor(actor, self.contract(id)?.pledgor)?;
        let in_default = [PledgeState::Defaulted, PledgeState::Enforcing];
        let contract = self.seen_before(id, version, &in_default)?.clone();
        self.refuse_stay(&contract)?;
        let (pledgor, pledgee) = (contract.pledgor, contract.pledgee);
        let fen = self.check_available(pledgor, pledgee, amount)?;
        if fen > contract.due() && !self.plants(Planted::ClaimOverpaid) {
            return refuse(Reason::ClaimExceeded, "amount_yuan");
        }
        if fen == contract.due() {
            self.refuse_low_claim(&contract)?;
        }
        self.positions.post_cash(pledgor, pledgee, -fen);
        self.pay_creditor(&contract, fen);
        self.change(id).brought.push(fen);
        if fen >= contract.due() {
            self.give_back(id, contract.tonnes);
        }
        self.step(id)
    }

    pub(super) fn refuse_low_claim(&self, contract: &Contract) -> Result<(), Refused> {
        if !contract.has_doubtful_claim() {
            return Ok(());
        }
        refuse(Reason::PledgeNotActive, "pledge_id")
    }

    pub(super) fn correct_claim(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        claim: Fen,
    ) -> Outcome {
        only(actor, &pledgee_of(self.contract(id)?))?;
        self.check_bank_is_creditor(id)?;
        let in_default = [PledgeState::Defaulted, PledgeState::Enforcing];
        let contract = self.seen_before(id, version, &in_default)?;
        let claim = i128::from(claim.0);
        let increase = claim - contract.claim;
        if increase == 0 || contract.due() + increase <= 0 {
            return refuse(Reason::OutOfRange, "claim_yuan");
        }
        let stated = self.controls.ceilings.get(&id).map(|it| i128::from(it.0));
        if increase > 0 && claim > stated.unwrap_or(2 * i128::from(contract.terms.principal.0)) {
            return refuse(Reason::ClaimExceeded, "claim_yuan");
        }
        let contract = self.change(id);
        (contract.state, contract.claim) = (PledgeState::Defaulted, claim);
        contract.loan.claim_version = contract.version;
        self.step(id)
    }
}
