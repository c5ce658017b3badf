//! A bank's second person, who approves the operations by which the bank gives up security.

use super::{ControlsCommand, ControlsEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::BankId;
use crate::base::validation::text;
use crate::command::Command;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::holder::bank_of;
use crate::topics::holder::staff::is_staff_member;
use crate::topics::pledge::{PledgeCommand, PledgeProductCommand};

fn can_be_ordered(command: &Command) -> bool {
    matches!(
        command,
        Command::Pledge(
            PledgeCommand::Release { .. }
                | PledgeCommand::Default { .. }
                | PledgeCommand::Amend { .. }
                | PledgeCommand::CorrectClaim { .. }
                | PledgeCommand::AcceptSubstitution { .. }
        ) | Command::PledgeProduct(
            PledgeProductCommand::RemoveInsurer { .. }
                | PledgeProductCommand::EndUndertaking { .. }
        )
    )
}

/// Checks that two named staff members of a bank decide that bank's proposal.
///
/// The bank's shared identity does not count, because either person may also have its key.
pub(super) fn check_bank_deciders(deciders: [&str; 2], command: &Command) -> Result<(), Rejection> {
    let Command::Controls(
        ControlsCommand::BankOrder { bank, .. } | ControlsCommand::SetBankSecondPerson { bank, .. },
    ) = command
    else {
        return Ok(());
    };
    if deciders.into_iter().all(|actor| is_staff_member(actor) && bank_of(actor) == Some(*bank)) {
        return Ok(());
    }
    let message = messages::two_staff_members_needed(bank.0);
    Err(Rejection::new(Reason::WrongDeciders, "proposal_id", message))
}

impl Ledger {
    /// Returns whether even the bank's shared identity may not give up security alone.
    #[must_use]
    pub fn bank_requires_second_person(&self, bank: BankId) -> bool {
        self.controls.bank_second_persons.contains_key(&bank)
    }

    /// Rejects a directly submitted command that gives up security, if a staff member sends it.
    ///
    /// The bank's own system acts alone with the shared identity, because the bank approves inside
    /// that system. A bank that has no such system can forbid this too.
    pub(super) fn check_bank_may_act_alone(
        &self,
        actor: &str,
        command: &Command,
    ) -> Result<(), Rejection> {
        if can_be_ordered(command)
            && let Some(bank) = bank_of(actor)
            && (self.bank_requires_second_person(bank)
                || (is_staff_member(actor) && !self.replays(OldRule::StaffActAlone)))
        {
            let message = messages::two_staff_members_needed(bank.0);
            let ends_undertaking = matches!(
                command,
                Command::PledgeProduct(PledgeProductCommand::EndUndertaking { .. })
            );
            let field = if ends_undertaking { "undertaking_id" } else { "pledge_id" };
            return Err(Rejection::new(Reason::SecondPersonNeeded, field, message));
        }
        Ok(())
    }

    /// Executes an approved order. The command's handler checks that the bank is the lender.
    pub(super) fn execute_bank_order(
        &mut self,
        entry: &Entry,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        if !can_be_ordered(command) {
            return Err(Rejection::new(Reason::Malformed, "order", messages::not_an_order()));
        }
        self.execute_command(entry, command)
    }

    pub(super) fn set_bank_second_person(
        &mut self,
        bank: BankId,
        required: bool,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.known_bank(bank, "bank_id")?;
        text::check_line(document, "document")?;

        match required {
            true => self.put(record::BankSecondPerson(bank), self.next_event()),
            false => self.remove(record::BankSecondPerson(bank)),
        }
        let document = document.to_owned();
        let what = ControlsEvent::BankSecondPersonSet { bank, required, document };
        Ok(self.record_decision(what, Vec::new()))
    }
}
