//! The operations for which a bank can require two of its staff.

use registry_ledger::{BankId, Command, PledgeCommand, PledgeProductCommand as Product, Reason};

use super::recorded;
use crate::model::actors::institution;
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

pub(in crate::model) fn risks_collateral(command: &Command) -> bool {
    if let Command::PledgeProduct(step) = command {
        return matches!(step, Product::EndUndertaking { .. } | Product::RemoveInsurer { .. });
    }
    let Command::Pledge(step) = command else { return false };
    matches!(
        step,
        PledgeCommand::Release { .. }
            | PledgeCommand::AcceptSubstitution { .. }
            | PledgeCommand::Default { .. }
            | PledgeCommand::Amend { .. }
            | PledgeCommand::CorrectClaim { .. }
    )
}

impl Model {
    pub(super) fn check_lone_banker(&self, actor: &str, command: &Command) -> Result<(), Refused> {
        let needs_two = self.controls.second_person.get(institution(actor)) == Some(&true)
            || (actor.starts_with("bank/")
                && institution(actor) != actor
                && !self.plants(Planted::BankClerkActsAlone));
        if needs_two && matches!(command, Command::PledgeProduct(Product::EndUndertaking { .. })) {
            return refuse(Reason::SecondPersonNeeded, "undertaking_id");
        }
        if needs_two && risks_collateral(command) {
            return refuse(Reason::SecondPersonNeeded, "pledge_id");
        }
        Ok(())
    }

    pub(super) fn execute_bank_order(&mut self, checker: &str, command: &Command) -> Outcome {
        if !risks_collateral(command) {
            return refuse(Reason::Malformed, "order");
        }
        self.decide(checker, command)
    }

    pub(super) fn set_second_person(&mut self, bank: BankId, on: bool, document: &str) -> Outcome {
        if !self.banks.contains_key(&bank) {
            return refuse(Reason::UnknownBank, "bank_id");
        }
        check_text(document, 200, "document")?;
        self.controls.second_person.insert(format!("bank/{}", bank.0), on);
        recorded()
    }
}
