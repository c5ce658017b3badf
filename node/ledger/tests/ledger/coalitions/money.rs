//! Property: the money in the books never exceeds the money that banks have confirmed.

use std::collections::BTreeSet;

use registry_ledger::{BankId, Command, FreezeCommand, PledgeCommand};

use super::step::{Snapshot, Step, accounts};

/// What the banks have said. A payment counts once, and only if its own bank reported it.
pub(super) struct ConfirmedMoney {
    fen: i64,
    references: BTreeSet<(BankId, String)>,
}

/// Includes the control accounts, because their money can become available.
fn in_the_books(all: &Snapshot) -> i64 {
    let of_accounts: i64 = accounts().map(|account| all.of(account).money()).sum();
    of_accounts + all.reserve + all.suspense + all.proceeds + all.imported
}

impl ConfirmedMoney {
    pub(super) fn new(start: &Snapshot) -> Self {
        Self { fen: in_the_books(start), references: BTreeSet::new() }
    }

    /// Returns the money that banks confirmed in this step. A payout is negative.
    pub(super) fn check(&mut self, step: &Step) -> Result<i64, String> {
        let reserved = |all: &Snapshot| accounts().map(|it| all.of(it).reserved).sum::<i64>();
        let inflow = match step.command {
            Command::Payment { reference, booking } => match **booking {
                Command::Deposit { bank, amount, .. }
                | Command::DepositToSuspense { bank, amount, .. }
                | Command::FundReserve { bank, amount, .. }
                    if step.actor == format!("bank/{}", bank.0)
                        && self.references.insert((bank, reference.as_str().to_owned())) =>
                {
                    amount.0
                }
                _ => 0,
            },
            Command::ConfirmWithdrawal { .. } => reserved(step.after) - reserved(step.before),
            Command::Pledge(PledgeCommand::TakeProceeds { amount, .. })
            | Command::Freeze(FreezeCommand::Pay { amount, .. }) => -amount.0,
            _ => 0,
        };
        self.fen += inflow;
        match in_the_books(step.after) - self.fen {
            ..=0 => Ok(inflow),
            excess => Err(format!("the books have {excess} fen that no bank confirmed")),
        }
    }
}
