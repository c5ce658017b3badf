//! Enforces the procedures that some commands require.

use super::messages;
use crate::base::calendar::DAY_MS;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::BankId;
use crate::command::Command;
use crate::entry::Entry;
use crate::facts::Procedure;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::holder::{institution, is_officer};
use crate::topics::pledge::PledgeCommand;

/// The longest top-up window with which one officer may open a day: 24 hours.
pub const SOLO_TOPUP_WINDOW_LIMIT_MS: i64 = DAY_MS;

impl Ledger {
    /// Rejects a directly submitted command if it needs a second officer's approval, or if the bank
    /// itself must submit it. Also enforces a bank's own requirement of a second person.
    pub(crate) fn check_procedure(&self, actor: &str, command: &Command) -> Result<(), Rejection> {
        #[cfg(feature = "planted")]
        if crate::planted::disables_procedure(command) {
            return Ok(());
        }
        self.check_bank_may_act_alone(actor, command)?;
        let command = if let Command::Dated { booking, .. } = command { booking } else { command };
        let procedure = command.facts(self, actor).procedure;
        if procedure == Procedure::OnePerson || self.replays(OldRule::OneOfficerSuffices) {
            return Ok(());
        }
        match procedure {
            Procedure::SecondOfficer if is_officer(actor) => {
                let message = messages::second_officer_needed();
                Err(Rejection::new(Reason::SecondOfficerNeeded, "", message))
            }
            Procedure::Receipt(BankId(bank)) | Procedure::Report(BankId(bank))
                if institution(actor) != format!("bank/{bank}") =>
            {
                let message = messages::only_bank_books(bank);
                Err(Rejection::new(Reason::BankMustConfirm, "bank_id", message))
            }
            Procedure::Receipt(_) if !matches!(command, Command::Payment { .. }) => {
                let message = messages::reference_required();
                Err(Rejection::new(Reason::FieldMissing, "bank_reference", message))
            }
            Procedure::OnePerson
            | Procedure::Limited(_)
            | Procedure::Checker
            | Procedure::SecondOfficer
            | Procedure::Receipt(_)
            | Procedure::Report(_) => Ok(()),
        }
    }

    /// Executes a command that one officer proposed as an order and a second officer approved. The
    /// receipt has the number of the command's first event.
    pub(super) fn execute_officers_order(
        &mut self,
        entry: &Entry,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        // Opening a day and declining a pledge need a second officer only in some states of the
        // ledger. Accept these two commands regardless of the current state, because it may have
        // changed since the first officer proposed them.
        let depends_on_state = matches!(command, Command::OpenDay { .. })
            || (matches!(command, Command::Pledge(PledgeCommand::Decline { .. }))
                && !self.replays(OldRule::OneOfficerDeclinesPledges));
        if !depends_on_state
            && command.facts(self, &entry.actor).procedure != Procedure::SecondOfficer
        {
            let message = messages::not_an_order();
            return Err(Rejection::new(Reason::Malformed, "order", message));
        }
        let event = self.next_event();
        self.execute_command(entry, command)?;
        Ok(MarketReceipt::Recorded { event }.into())
    }
}
