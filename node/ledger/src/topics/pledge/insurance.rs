//! The insurer of a pledge. It may read the pledge, and takes over the pledgee's claim by paying it.

use super::check::{FIELD, require_no_stay, require_pledgee, require_state};
use super::{Pledge, PledgeEvent, PledgeRef, PledgeState, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, Fen, PledgeId, Quantity};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, EventKind};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::{CashBalance, Receipt};
use crate::topics::cash::{
    cash_credit_posting, cash_debit_posting, into_control_account, minus, out_of_control_account,
    plus,
};
use crate::topics::outflow::Purpose;

const INSURER: &str = "insurer_account_id";
const IN_DEFAULT: [PledgeState; 2] = [PledgeState::Defaulted, PledgeState::Enforcing];

/// An insurer's part in one pledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Insurance {
    /// Reference of the insurance policy.
    pub policy: String,
    /// The insurer's payment for the claim, once it has taken the claim over.
    pub paid: Option<Fen>,
}

stored_struct!(Insurance: policy, paid);

impl Ledger {
    /// Iterates over the pledges after `after` that an account insures, in order.
    pub fn insured_after(
        &self,
        insurer: AccountId,
        after: PledgeId,
    ) -> impl Iterator<Item = (PledgeId, &Insurance)> {
        let later = (insurer, PledgeId(after.0.saturating_add(1)))..=(insurer, PledgeId(u64::MAX));
        self.pledge.insurances.range(later).map(|((_, id), it)| (*id, it))
    }

    /// Returns the insurer that has taken over a pledge's claim, if any.
    pub(super) fn claim_holder(&self, id: PledgeId) -> Option<AccountId> {
        let insurer = *self.pledge.insurers.get(&id)?;
        self.pledge.insurances.get(&(insurer, id))?.paid.map(|_| insurer)
    }

    /// Returns whether an account holds the claim of a pledge that is still open.
    pub(crate) fn holds_insured_claim(&self, account: AccountId) -> bool {
        let mut paid = self.insured_after(account, PledgeId(0)).filter(|(_, it)| it.paid.is_some());
        paid.any(|(id, _)| self.pledge(id).is_some_and(|it| it.state.is_open()))
    }

    /// Rejects a step of the pledgee after it has been paid by the insurer.
    pub(super) fn require_claim_with_pledgee(&self, id: PledgeId) -> Result<(), Rejection> {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::ClaimIsPaidOnce) {
            return Ok(());
        }
        let Some(insurer) = self.claim_holder(id) else { return Ok(()) };
        let message = messages::claim_taken_over(insurer.0, id.0);
        Err(Rejection::new(Reason::ClaimTakenOver, FIELD, message))
    }

    /// The pledgor names the insurer, because the insurer will see its loan. Only the pledgee can
    /// remove the insurer, because it relies on the insurance.
    pub(super) fn name_insurer(
        &mut self,
        actor: &str,
        id: PledgeId,
        insurer: AccountId,
        policy: &str,
    ) -> Result<Receipt, Rejection> {
        let pledge = &*self.known_pledge(id)?;
        self.require_pledgor(actor, pledge)?;
        use PledgeState::{Accepted, Active, MarginCall, Proposed};
        require_state(pledge, &[Proposed, Accepted, Active, MarginCall])?;
        if self.known_account(insurer, INSURER)?.kind != AccountKind::Institution
            || insurer == pledge.pledgor
        {
            let message = messages::invalid_insurer();
            return Err(Rejection::new(Reason::AccountKind, INSURER, message));
        }
        if self.pledge.insurers.contains_key(&id) {
            let message = messages::insurer_named(id.0);
            return Err(Rejection::new(Reason::InsurerNamed, FIELD, message));
        }
        text::check_line(policy, "insurance_policy")?;
        let (pledge, policy) = (pledge.to_ref(), policy.to_owned());

        self.put(record::Insurer(id), insurer);
        self.put(record::Insurance(insurer, id), Insurance { policy: policy.clone(), paid: None });
        Ok(self.record_decision(
            EventKind::Pledge(PledgeEvent::InsurerNamed { pledge, insurer, policy }),
            Vec::new(),
        ))
    }

    pub(super) fn remove_insurer(
        &mut self,
        actor: &str,
        id: PledgeId,
    ) -> Result<Receipt, Rejection> {
        let pledge = &*self.known_pledge(id)?;
        require_pledgee(actor, pledge)?;
        self.require_claim_with_pledgee(id)?;
        let Some(&insurer) = self.pledge.insurers.get(&id) else {
            return Err(Rejection::new(Reason::NotInsured, FIELD, messages::no_insurer(id.0)));
        };
        let pledge = pledge.to_ref();

        self.remove(record::Insurer(id));
        self.remove(record::Insurance(insurer, id));
        Ok(self.record_decision(
            EventKind::Pledge(PledgeEvent::InsurerRemoved { pledge, insurer }),
            Vec::new(),
        ))
    }

    /// Returns a pledge that `insurer` insures. Any other pledge gets the same rejection as an
    /// unknown pledge.
    pub(crate) fn insured_pledge(
        &self,
        insurer: AccountId,
        id: PledgeId,
    ) -> Result<Pledge, Rejection> {
        let pledge = self.pledge.insurances.get(&(insurer, id)).and_then(|_| self.pledge(id));
        pledge.map(std::borrow::Cow::into_owned).ok_or_else(|| {
            let message = messages::not_the_insurer(insurer.0, id.0);
            Rejection::new(Reason::NotInsured, FIELD, message)
        })
    }

    pub(super) fn take_over_claim(
        &mut self,
        actor: &str,
        insurer: AccountId,
        id: PledgeId,
        amount: Fen,
    ) -> Result<Receipt, Rejection> {
        self.require_firm(actor, insurer)?;
        let pledge = self.insured_pledge(insurer, id)?;
        require_state(&pledge, &IN_DEFAULT)?;
        require_no_stay(&pledge)?;
        self.require_claim_with_pledgee(id)?;
        let (bank, due) = (pledge.pledgee, minus(pledge.claim, pledge.proceeds)?);
        if amount != due {
            let message = messages::insurer_pays_claim(due, id.0);
            return Err(Rejection::new(Reason::FiguresDiffer, "amount_yuan", message));
        }
        self.check_claim_may_be_paid_off(&pledge)?;
        let before = self.available_cash(Purpose::PledgeClaimPayment, insurer, bank, amount)?;
        let balance = CashBalance { available: minus(before.available, amount)?, ..before };
        let at_bank = plus(self.proceeds(bank), amount)?;

        self.set_cash(insurer, bank, balance);
        self.set_proceeds(bank, at_bank);
        self.change(record::Insurance(insurer, id), |it| it.paid = Some(amount));
        let postings = vec![
            cash_debit_posting(insurer, bank, CashPosition::Available, amount),
            into_control_account(bank, CashControl::Proceeds, amount),
        ];
        Ok(self.record_decision(
            EventKind::Pledge(PledgeEvent::ClaimTakenOver {
                pledge: pledge.to_ref(),
                insurer,
                amount,
            }),
            postings,
        ))
    }

    /// The insurer gives up the claim that it took over, which releases all collateral.
    pub(super) fn waive_claim(
        &mut self,
        actor: &str,
        insurer: AccountId,
        id: PledgeId,
    ) -> Result<Receipt, Rejection> {
        self.require_firm(actor, insurer)?;
        let pledge = self.insured_pledge(insurer, id)?;
        require_state(&pledge, &IN_DEFAULT)?;
        require_no_stay(&pledge)?;
        let has_paid = self.claim_holder(id).is_some();
        #[cfg(feature = "planted")]
        let has_paid =
            has_paid || crate::planted::is_disabled(crate::planted::Fix::WaiverNeedsPayment);
        if !has_paid {
            let message = messages::claim_not_taken_over(insurer.0, id.0);
            return Err(Rejection::new(Reason::NotCounterparty, FIELD, message));
        }

        let event = self.next_event();
        self.release_collateral(id, pledge.quantity, Quantity(0), String::new());
        Ok(MarketReceipt::Recorded { event }.into())
    }

    /// Passes proceeds that the pledgee has just been credited on to the insurer, if the insurer holds
    /// the claim.
    pub(super) fn forward_proceeds(&mut self, pledge: PledgeRef, amount: Fen) {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::ProceedsGoToInsurer) {
            return;
        }
        let Some(insurer) = self.claim_holder(pledge.id) else { return };
        let (bank, held) = (pledge.pledgee, self.cash_of(insurer, pledge.pledgee));
        // Neither sum can overflow, because the money is part of the bank's deposits.
        let available = Fen(held.available.0.saturating_add(amount.0));
        self.set_cash(insurer, bank, CashBalance { available, ..held });
        self.set_proceeds(bank, Fen(self.proceeds(bank).0.saturating_sub(amount.0)));
        let postings = vec![
            out_of_control_account(bank, CashControl::Proceeds, amount),
            cash_credit_posting(insurer, bank, CashPosition::Available, amount),
        ];
        self.record(PledgeEvent::ProceedsForwarded { pledge, insurer, amount }, postings);
    }
}
