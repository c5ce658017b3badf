//! Payment of the pledgee's claim by the pledgor, which ends a default without a sale.

use super::{PledgeEvent, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Fen, PledgeId, Quantity};
use crate::journal::{CashControl, CashPosition};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Receipt};
use crate::topics::cash::{cash_debit_posting, into_control_account, minus, plus};
use crate::topics::outflow::Purpose;
use crate::topics::pledge::check::require_no_stay;
use crate::topics::pledge::state::PledgeState;

impl Ledger {
    /// Pays part or all of the claim from the pledgor's money at the pledgee bank. Full payment
    /// releases all collateral.
    pub(super) fn pay_claim(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        amount: Fen,
    ) -> Result<Receipt, Rejection> {
        self.require_pledgor(actor, &*self.known_pledge(id)?)?;
        // Accept the command even if the pledge has changed since `version`. A sale of collateral
        // in the meantime must not prevent the pledgor from paying.
        let needed = [PledgeState::Defaulted, PledgeState::Enforcing];
        let pledge = &*self.pledge_at_or_after_version(id, version, &needed)?;
        require_no_stay(pledge)?;
        let (of, quantity) = (pledge.to_ref(), pledge.quantity);
        let before =
            self.available_cash(Purpose::PledgeClaimPayment, of.pledgor, of.pledgee, amount)?;
        let due = minus(pledge.claim, pledge.proceeds)?;
        if amount > due {
            let message = messages::payment_exceeds_claim(due, id.0, amount);
            return Err(Rejection::new(Reason::ClaimExceeded, "amount_yuan", message));
        }
        if amount == due {
            self.check_claim_may_be_paid_off(pledge)?;
        }
        let balance = CashBalance { available: minus(before.available, amount)?, ..before };
        let (proceeds, left) = (plus(pledge.proceeds, amount)?, minus(due, amount)?);
        let at_bank = plus(self.proceeds(of.pledgee), amount)?;

        self.set_cash(of.pledgor, of.pledgee, balance);
        self.set_proceeds(of.pledgee, at_bank);
        self.change_pledge(id, |pledge| pledge.proceeds = proceeds);
        let postings = vec![
            cash_debit_posting(of.pledgor, of.pledgee, CashPosition::Available, amount),
            into_control_account(of.pledgee, CashControl::Proceeds, amount),
        ];
        self.record(PledgeEvent::ClaimPaid { pledge: of, amount, left }, postings);
        self.forward_proceeds(of, amount);
        #[cfg(feature = "planted")]
        let left = if crate::planted::is_disabled(crate::planted::Fix::ReleaseNeedsFullPayment) {
            Fen(0)
        } else {
            left
        };
        if left == Fen(0) {
            self.release_collateral(id, quantity, Quantity(0), String::new());
        }
        self.pledge_receipt(id)
    }
}
