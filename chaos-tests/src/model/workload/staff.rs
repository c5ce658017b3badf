//! Gives the commands of banks and provinces to their staff, and makes banks' orders.

use registry_ledger::{BankId, Command, ControlsCommand};

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::controls::risks_collateral;

impl Workload {
    /// Returns a workload in which banks and provinces have named staff.
    #[must_use]
    pub fn with_staff(seed: u64) -> Self {
        Self { staff_percent: 90, ..Self::with_all_topics(seed) }
    }

    pub(super) fn hand_to_staff(&mut self, model: &Model, (actor, command): Asked) -> Asked {
        let is_institution = actor.starts_with("bank/") || actor.starts_with("province/");
        let is_decided = matches!(
            command,
            Command::Approve(_) | Command::WithdrawProposal(_) | Command::Decline { .. }
        );
        if self.staff_percent == 0 || !is_institution || is_decided {
            return (actor, command);
        }
        let maker =
            if self.rng.chance(self.staff_percent) { format!("{actor}-a") } else { actor.clone() };
        let bank = actor.strip_prefix("bank/").and_then(|code| code.parse().ok()).map(BankId);
        let proposed = match (bank, self.rng.below(10)) {
            (Some(bank), 0) => {
                let (required, document) = (self.rng.chance(70), "policy".to_owned());
                ControlsCommand::SetBankSecondPerson { bank, required, document }
            }
            (Some(bank), 1..7) if risks_collateral(&command) => {
                ControlsCommand::BankOrder { bank, command: Box::new(command) }
            }
            _ => return (maker, command),
        };
        let checker = match self.rng.below(15) {
            0 => actor,
            1 => self.officer(),
            2 => format!("{actor}0-b"),
            _ => format!("{actor}-b"),
        };
        self.by_two(model, [maker, checker], Command::Controls(proposed))
    }
}
