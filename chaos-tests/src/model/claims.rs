//! A pledgor in default pays what is claimed, and so gets the tonnes back.

use registry_ledger::{Fen, PledgeId, PledgeState, Reason};

use super::{Model, Outcome, Planted, refuse};

impl Model {
    pub(super) fn pay_claim(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        amount: Fen,
    ) -> Outcome {
        self.check_eighth_rules()?;
        self.only_pledgor(actor, self.contract(id)?.pledgor)?;
        let in_default = [PledgeState::Defaulted, PledgeState::Enforcing];
        let contract = self.seen_before(id, version, &in_default)?.clone();
        self.refuse_stay(&contract)?;
        let (pledgor, pledgee) = (contract.pledgor, contract.pledgee);
        let fen = self.check_available(pledgor, pledgee, amount)?;
        if fen > contract.due() && !self.plants(Planted::ClaimOverpaid) {
            return refuse(Reason::ClaimExceeded, "amount_yuan");
        }
        self.positions.post_cash(pledgor, pledgee, -fen);
        self.pay_creditor(&contract, fen);
        self.change(id).brought.push(fen);
        if fen >= contract.due() {
            self.give_back(id, contract.tonnes);
        }
        self.step(id)
    }
}
