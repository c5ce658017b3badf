//! The insurer of a pledge, which becomes the creditor by paying the bank's claim.

use registry_ledger::{
    AccountId, AccountKind, Command, Fen, Insurance, Ledger, PledgeId,
    PledgeProductCommand as Asked, PledgeState, Reason,
};

use super::compare::{Difference, same};
use super::controls::recorded;
use super::deeds::{Deed, DeedKind};
use super::instructions::Party;
use super::pledges::{Contract, only, only_pledgor, pledgee_of};
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

const INSURER: &str = "insurer_account_id";

impl Model {
    pub(super) fn decide_pledge_product(&mut self, actor: &str, command: &Asked) -> Outcome {
        match *command {
            Asked::MakeUndertaking { account, ref terms } => self.undertake(actor, account, terms),
            Asked::EndUndertaking { account, undertaking } => {
                self.end_undertaking(actor, account, undertaking)
            }
            Asked::NameInsurer { pledge, insurer, ref policy } => {
                self.name_insurer(actor, pledge, insurer, policy)
            }
            Asked::RemoveInsurer { pledge } => {
                only(actor, &pledgee_of(self.contract(pledge)?))?;
                self.check_bank_is_creditor(pledge)?;
                match self.insurers.remove(&pledge) {
                    Some(_) => recorded(),
                    None => refuse(Reason::NotInsured, "pledge_id"),
                }
            }
            Asked::TakeOverClaim { insurer, pledge, amount } => {
                self.take_over(self.insured_default(actor, insurer, pledge)?, insurer, amount)
            }
            Asked::WaiveClaim { insurer, pledge } => {
                // A blocked account is told so even if it insures nothing.
                only_pledgor(actor, insurer)?;
                let waiver = Deed { kind: DeedKind::Waiver, account: insurer, tonnes: 0, fen: 0 };
                self.check_deed_allowed(&waiver, &Command::PledgeProduct(command.clone()))?;
                let tonnes = self.insured_default(actor, insurer, pledge)?.tonnes;
                if self.paying_insurer(pledge).is_none() && !self.plants(Planted::UnpaidClaimWaived)
                {
                    return refuse(Reason::NotCounterparty, "pledge_id");
                }
                self.give_back(pledge, tonnes);
                recorded()
            }
        }
    }

    fn name_insurer(
        &mut self,
        actor: &str,
        id: PledgeId,
        insurer: AccountId,
        policy: &str,
    ) -> Outcome {
        use PledgeState::{Accepted, Active, MarginCall, Proposed};
        let pledgor = self.contract(id)?.pledgor;
        only_pledgor(actor, pledgor)?;
        self.contract_in(id, &[Proposed, Accepted, Active, MarginCall])?;
        self.check_open(insurer, INSURER)?;
        if insurer == pledgor || self.kind_of(insurer) != Some(AccountKind::Institution) {
            return refuse(Reason::AccountKind, INSURER);
        }
        if self.insurers.contains_key(&id) {
            return refuse(Reason::InsurerNamed, "pledge_id");
        }
        check_text(policy, 200, "insurance_policy")?;
        self.insurers.insert(id, (insurer, Insurance { policy: policy.to_owned(), paid: None }));
        recorded()
    }

    /// Returns a pledge if this account is its insurer.
    pub(super) fn insured_by(&self, insurer: AccountId, id: PledgeId) -> Option<&Contract> {
        self.insurers.get(&id).filter(|it| it.0 == insurer).and_then(|_| self.contract(id).ok())
    }

    /// Returns the insurer that has paid a pledge's claim.
    pub(super) fn paying_insurer(&self, id: PledgeId) -> Option<AccountId> {
        self.insurers.get(&id).filter(|it| it.1.paid.is_some()).map(|it| it.0)
    }

    pub(super) fn check_bank_is_creditor(&self, id: PledgeId) -> Result<(), Refused> {
        match self.paying_insurer(id) {
            Some(_) => refuse(Reason::ClaimTakenOver, "pledge_id"),
            None => Ok(()),
        }
    }

    fn insured_default(
        &self,
        actor: &str,
        insurer: AccountId,
        id: PledgeId,
    ) -> Result<Contract, Refused> {
        only_pledgor(actor, insurer)?;
        if self.insured_by(insurer, id).is_none() {
            return refuse(Reason::NotInsured, "pledge_id");
        }
        let contract = self.contract_in(id, &[PledgeState::Defaulted, PledgeState::Enforcing])?;
        self.refuse_stay(contract)?;
        Ok(contract.clone())
    }

    fn take_over(&mut self, contract: Contract, insurer: AccountId, amount: Fen) -> Outcome {
        self.check_bank_is_creditor(contract.id)?;
        if contract.due() != amount.0.into() {
            return refuse(Reason::FiguresDiffer, "amount_yuan");
        }
        self.refuse_low_claim(&contract)?;
        let fen = self.check_available(insurer, contract.pledgee, amount)?;
        self.positions.post_cash(insurer, contract.pledgee, -fen);
        self.pledges.proceeds.push((contract.pledgee, fen));
        self.instruct_payment(contract.pledgee, Party::Account(insurer), Party::Proceeds, fen);
        self.insurers.entry(contract.id).and_modify(|it| it.1.paid = Some(amount));
        recorded()
    }

    /// Credits what a sale or the pledgor has paid on a claim.
    pub(super) fn pay_creditor(&mut self, contract: &Contract, fen: i128) {
        self.instruct_payment(
            contract.pledgee,
            Party::Account(contract.pledgor),
            Party::Proceeds,
            fen,
        );
        match self.paying_insurer(contract.id).filter(|_| !self.plants(Planted::BankPaidTwice)) {
            Some(insurer) => {
                self.positions.post_cash(insurer, contract.pledgee, fen);
                self.instruct_payment(
                    contract.pledgee,
                    Party::Proceeds,
                    Party::Account(insurer),
                    fen,
                );
                self.note("proceeds: forwarded");
            }
            None => self.pledges.proceeds.push((contract.pledgee, fen)),
        }
    }

    pub(super) fn holds_open_claim(&self, account: AccountId) -> bool {
        let mut all = self.pledges.contracts.iter();
        all.any(|it| it.recognised() && self.paying_insurer(it.id) == Some(account))
    }
}

pub(super) fn compare_insurers(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for account in (1..=model.last_account().0).map(AccountId) {
        let own = model.insurers.iter().filter(|(_, it)| it.0 == account);
        let expected: Vec<_> = own.map(|(id, it)| (*id, &it.1)).collect();
        let found = ledger.insured_after(account, PledgeId(0)).collect();
        same(|| format!("pledges that {} insures", account.0), &expected, &found)?;
    }
    Ok(())
}
