//! Another holder's allowances for a firm that cannot buy any, say because a court froze its
//! money. The firm asks, the helper gives, the firm's province decides as about any surrender.
//!
//! The firm asks first, so that nobody learns or blocks its obligation unasked. The tonnes never
//! enter its account, and are no sale.

use super::surrender::require_allowance;
use super::{
    ComplianceReceipt, ComplianceYear, Giver, QUANTITY, Surrender, SurrenderState, less_of, minus,
    more_of, plus,
};
use crate::account::positive_quantity;
use crate::journal::{EventKind, Position};
use crate::ledger::Ledger;
use crate::outflow::{Outflow, Purpose};
use crate::receipt::{Holding, Receipt};
use crate::records::record;
use crate::rejection::{Reason, Rejection};
use crate::text;
use crate::types::{AccountId, AccountKind, InstrumentCode, Quantity};

/// Requests of one firm that wait for their helpers.
pub const HELP_ASKED_LIMIT: usize = 16;

const HELPER: &str = "helper_account_id";
const SURRENDER: &str = "surrender_id";

impl Ledger {
    /// Sets nothing aside, and tells nothing of what the helper holds.
    pub(super) fn ask_help(
        &mut self,
        account: AccountId,
        helper: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        self.require_market_rules()?;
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

    /// The helper's yes. From now on it is an application, and as timely as this moment.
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

    /// The helper's no, or the firm takes its request back.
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

    /// A request that waits for its helper. To others than its two parties it is unknown.
    fn asked_help(&self, party: AccountId, number: u64) -> Result<Surrender, Rejection> {
        self.require_market_rules()?;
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

/// Of a surrender with a helper, whoever said no.
pub(super) fn declined(surrender: &Surrender) -> EventKind {
    EventKind::HelpDeclined {
        surrender: surrender.number,
        account: surrender.account,
        helper: surrender.holder(),
        reason: surrender.reason.clone(),
    }
}
