//! Lets another holder (the helper) surrender allowances for a firm that cannot buy any, for
//! example because a court froze its money.
//!
//! The firm sends a request, the helper provides the allowances, and the firm's province approves
//! or declines as for any surrender. The firm must act first, so that no other account can learn
//! its obligation or use it up without the firm's consent. The allowances never enter the firm's
//! account, and do not count as a sale.

use super::surrender::require_allowance;
use super::{
    ComplianceEvent, ComplianceReceipt, ComplianceYear, Giver, QUANTITY, Surrender, SurrenderState,
    less_of, messages, minus, more_of, plus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::holder::account::positive_quantity;
use crate::topics::outflow::{Outflow, Purpose};

/// Maximum number of unanswered requests in which one firm asks other holders to surrender on its
/// behalf.
pub const HELP_ASKED_LIMIT: usize = 16;

const HELPER: &str = "helper_account_id";
const SURRENDER: &str = "surrender_id";

impl Ledger {
    /// Records a firm's request that `helper` surrender allowances on its behalf. This sets no
    /// allowances aside, and reveals nothing about the helper's holdings.
    pub(super) fn ask_help(
        &mut self,
        account: AccountId,
        helper: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        let province = self.province_of_firm(account, "account_id")?;
        self.check_helper(account, helper)?;
        self.known_instrument(instrument, "instrument")?;
        positive_quantity(quantity, QUANTITY)?;
        require_allowance(instrument)?;
        self.check_application(account, year, instrument, quantity, QUANTITY)?;
        let is_own = |of: &Surrender| of.account == account && of.state == SurrenderState::Asked;
        let asked = self.surrenders_waiting(account, usize::MAX).into_iter().filter(is_own).count();
        if asked >= HELP_ASKED_LIMIT {
            let message = messages::too_many_help_requests(account.0, asked);
            return Err(Rejection::new(Reason::TooManyRequests, "account_id", message));
        }

        let surrender = Surrender {
            state: SurrenderState::Asked,
            giver: Some(Giver::Helper { account: helper }),
            ..self.new_surrender(account, province, year, instrument, quantity)
        };
        let number = surrender.number;
        self.put(record::Surrender(number), surrender.clone());
        let what = ComplianceEvent::HelpAsked {
            surrender: number,
            account,
            helper,
            province,
            year,
            instrument,
            quantity,
        };
        self.record(what, Vec::new());
        Ok(self.surrender_receipt(surrender, account))
    }

    /// Records that `helper` agrees to surrender on a firm's behalf. The firm's request becomes an
    /// application to surrender, dated now.
    pub(super) fn give_help(
        &mut self,
        helper: AccountId,
        number: u64,
    ) -> Result<Receipt, Rejection> {
        let asked = self.asked_help(helper, number)?;
        let Surrender { account, year, instrument, quantity, .. } = asked;
        if helper == account {
            let message = messages::help_given_by_helper(account.0);
            return Err(Rejection::new(Reason::NotCounterparty, "account_id", message));
        }
        self.check_outflow(Outflow::new(helper, Purpose::Help), "account_id")?;
        let holding = self.registered(helper, instrument, quantity)?;
        self.check_application(account, year, instrument, quantity, SURRENDER)?;
        let after = Holding {
            registered: minus(holding.registered, quantity)?,
            pending_out: plus(holding.pending_out, quantity)?,
            ..holding
        };

        let surrender =
            Surrender { state: SurrenderState::Pending, applied_at: self.now(), ..asked };
        self.set_holding(helper, instrument, after);
        self.put(record::Surrender(number), surrender.clone());
        let postings = vec![
            less_of(helper, instrument, Position::Registered, quantity),
            more_of(helper, instrument, Position::PendingOut, quantity),
        ];
        self.record(ComplianceEvent::HelpGiven { surrender: number, account }, postings);
        Ok(ComplianceReceipt::Surrender { surrender, holding: after }.into())
    }

    /// Ends a firm's request that another holder surrender on its behalf. Either that holder
    /// declines the request or the firm withdraws it.
    pub(super) fn decline_help(
        &mut self,
        party: AccountId,
        number: u64,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let asked = self.asked_help(party, number)?;
        text::check_line(reason, "reason")?;

        let surrender = self.decide(&asked, SurrenderState::Declined, reason);
        self.record(declined(&surrender), Vec::new());
        Ok(self.surrender_receipt(surrender, party))
    }

    /// Returns whether a surrender that awaits a decision prevents an account's closure.
    pub(super) fn is_bound_by_surrender(&self, account: AccountId) -> bool {
        self.surrenders_waiting(account, usize::MAX).iter().any(|it| {
            it.state != SurrenderState::Asked
                || it.account == account
                || self.replays(OldRule::OffersBlockClosure)
        })
    }

    /// Declines the requests for help to an account that is being closed.
    pub(crate) fn decline_help_requests(&mut self, helper: AccountId, reason: &str) {
        for asked in self.surrenders_waiting(helper, usize::MAX) {
            let surrender = self.decide(&asked, SurrenderState::Declined, reason);
            self.record(declined(&surrender), Vec::new());
        }
    }

    fn check_helper(&self, account: AccountId, helper: AccountId) -> Result<(), Rejection> {
        if self.known_account(helper, HELPER)?.kind == AccountKind::Province {
            let message = messages::province_cannot_help(helper.0);
            return Err(Rejection::new(Reason::AccountKind, HELPER, message));
        }
        if helper == account {
            let message = messages::self_help(helper.0);
            return Err(Rejection::new(Reason::SelfTransfer, HELPER, message));
        }
        Ok(())
    }

    /// Returns a request for help that the helper has not answered yet. If `party` is neither the
    /// firm nor the helper, the request is reported as unknown.
    fn asked_help(&self, party: AccountId, number: u64) -> Result<Surrender, Rejection> {
        let is_of_party = |found: &Surrender| {
            found.helper().is_some_and(|of| [of, found.account].contains(&party))
        };
        let Some(found) = self.compliance.books.surrenders.get(number).filter(is_of_party) else {
            let message = messages::unknown_help_request(party.0, number);
            return Err(Rejection::new(Reason::UnknownSurrender, SURRENDER, message));
        };
        if found.state != SurrenderState::Asked {
            let message = messages::help_request_closed(number);
            return Err(Rejection::new(Reason::SurrenderClosed, SURRENDER, message));
        }
        Ok(found)
    }
}

/// Returns the event for a declined surrender that another holder was to make on a firm's behalf.
/// The event is the same no matter which party declined.
pub(super) fn declined(surrender: &Surrender) -> ComplianceEvent {
    ComplianceEvent::HelpDeclined {
        surrender: surrender.number,
        account: surrender.account,
        helper: surrender.holder(),
        reason: surrender.reason.clone(),
    }
}
