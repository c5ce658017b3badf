//! Surrender with another holder's allowances, for a firm that cannot buy any, for example because
//! a court froze its money.
//!
//! The firm asks, the helper provides the allowances, and the firm's province decides as for any
//! surrender. The firm must ask first, so that nobody can learn or block its obligation without its
//! consent. The allowances never enter the firm's account, and do not count as a sale.

use super::surrender::require_allowance;
use super::{
    ComplianceReceipt, ComplianceYear, Giver, QUANTITY, Surrender, SurrenderState, less_of, minus,
    more_of, plus,
};
use crate::holder::account::positive_quantity;
use crate::journal::{EventKind, Position};
use crate::ledger::Ledger;
use crate::outflow::{Outflow, Purpose};
use crate::receipt::{Holding, Receipt};
use crate::records::record;
use crate::rejection::{Reason, Rejection};
use crate::types::{AccountId, AccountKind, InstrumentCode, Quantity};
use crate::validation::text;

/// Maximum number of one firm's requests that may await their helpers.
pub const HELP_ASKED_LIMIT: usize = 16;

const HELPER: &str = "helper_account_id";
const SURRENDER: &str = "surrender_id";

impl Ledger {
    /// Records a request for help. It sets nothing aside, and reveals nothing about the helper's
    /// holdings.
    pub(super) fn ask_help(
        &mut self,
        account: AccountId,
        helper: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        self.require_dated_parameters()?;
        let province = self.province_of_firm(account, "account_id")?;
        self.check_helper(account, helper)?;
        self.known_instrument(instrument, "instrument")?;
        positive_quantity(quantity, QUANTITY)?;
        require_allowance(instrument)?;
        self.check_application(account, year, instrument, quantity, QUANTITY)?;
        let is_own = |of: &&Surrender| of.account == account && of.state == SurrenderState::Asked;
        let asked = self.surrenders_waiting(account, usize::MAX).into_iter().filter(is_own).count();
        if asked >= HELP_ASKED_LIMIT {
            let message = format!(
                "account {} has asked for help {asked} times without an answer, more is not \
                 allowed; take some back first",
                account.0
            );
            return Err(Rejection::new(Reason::TooManyRequests, "account_id", message));
        }

        let surrender = Surrender {
            state: SurrenderState::Asked,
            giver: Some(Giver::Helper { account: helper }),
            ..self.new_surrender(account, province, year, instrument, quantity)
        };
        let number = surrender.number;
        self.put(record::Surrender(number), surrender.clone());
        let what = EventKind::HelpAsked {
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

    /// Accepts a request for help. The request becomes an application, and the current time counts
    /// as its time of application.
    pub(super) fn give_help(
        &mut self,
        helper: AccountId,
        number: u64,
    ) -> Result<Receipt, Rejection> {
        let asked = self.asked_help(helper, number)?;
        let Surrender { account, year, instrument, quantity, .. } = asked;
        if helper == account {
            let message = format!("account {} asked for this help; its helper gives it", account.0);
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
        self.record(EventKind::HelpGiven { surrender: number, account }, postings);
        Ok(ComplianceReceipt::Surrender { surrender, holding: after }.into())
    }

    /// Ends a request for help, because the helper declines it or the firm withdraws it.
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

    fn check_helper(&self, account: AccountId, helper: AccountId) -> Result<(), Rejection> {
        if self.known_account(helper, HELPER)?.kind == AccountKind::Province {
            let message = format!(
                "account {} is a province's, which entrusts a surrender to the registry instead",
                helper.0
            );
            return Err(Rejection::new(Reason::AccountKind, HELPER, message));
        }
        if helper == account {
            let message = format!("account {} cannot help itself; apply to surrender", helper.0);
            return Err(Rejection::new(Reason::SelfTransfer, HELPER, message));
        }
        Ok(())
    }

    /// Returns a request that awaits its helper. It is reported as unknown to any account other
    /// than its two parties.
    fn asked_help(&self, party: AccountId, number: u64) -> Result<Surrender, Rejection> {
        self.require_dated_parameters()?;
        let is_of_party = |found: &&Surrender| {
            found.helper().is_some_and(|of| [of, found.account].contains(&party))
        };
        let Some(found) = self.compliance.surrenders.get(number).filter(is_of_party) else {
            let message = format!("account {} has no part in a request for help {number}", party.0);
            return Err(Rejection::new(Reason::UnknownSurrender, SURRENDER, message));
        };
        if found.state != SurrenderState::Asked {
            let message = format!("request for help {number} was answered already");
            return Err(Rejection::new(Reason::SurrenderClosed, SURRENDER, message));
        }
        Ok(found.clone())
    }
}

/// Returns the event for a declined surrender that has a helper, regardless of which party declined
/// it.
pub(super) fn declined(surrender: &Surrender) -> EventKind {
    EventKind::HelpDeclined {
        surrender: surrender.number,
        account: surrender.account,
        helper: surrender.holder(),
        reason: surrender.reason.clone(),
    }
}
