//! Hands commands to the banks and officers that the financial controls demand.

use registry_ledger::{BankReference, Command, ControlsCommand};

use super::deciders::officers;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::actors::is_officer;
use crate::model::controls::{bank_of_receipt, needs_second_officer};

impl Workload {
    /// Mostly lets the bank book a receipt, and two officers order what one may not do.
    pub(super) fn under_controls(&mut self, model: &Model, (actor, command): Asked) -> Asked {
        // Officers rarely decline a pledge, so they try that alone more often.
        let percent = if matches!(command, Command::Pledge(_)) { 40 } else { 95 };
        if !self.rng.chance(percent) {
            return (actor, command);
        }
        if is_officer(&actor) && needs_second_officer(model, &command) {
            let order = Command::Controls(ControlsCommand::Order(Box::new(command)));
            return self.by_two(model, officers(), order);
        }
        let Some(bank) = bank_of_receipt(&command) else { return (actor, command) };
        let command = match command {
            Command::Payment { .. } | Command::Dated { .. } => command,
            booking => {
                let reference = BankReference::parse(&format!("receipt {}", self.requests));
                let reference = reference.expect("a reference");
                Command::Payment { reference, booking: Box::new(booking) }
            }
        };
        (format!("bank/{}", bank.0), command)
    }
}
