//! Commands about undertakings and insurers.

use super::UndertakingTerms;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::rejection::Rejection;
use crate::types::{AccountId, Fen, PledgeId};

/// A command about an undertaking to pledge, or about the insurer of a pledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PledgeProductCommand {
    /// A firm undertakes to offer a pledge when a vintage is allocated to it.
    MakeUndertaking { account: AccountId, terms: Box<UndertakingTerms> },
    /// The firm or the bank ends an undertaking.
    EndUndertaking { account: AccountId, undertaking: u64 },
    /// The pledgor names the insurer.
    NameInsurer { pledge: PledgeId, insurer: AccountId, policy: String },
    /// The pledgee removes the insurer.
    RemoveInsurer { pledge: PledgeId },
    /// The insurer pays the pledgee the whole outstanding claim, and takes the claim over.
    TakeOverClaim { insurer: AccountId, pledge: PledgeId, amount: Fen },
    /// The insurer gives up the claim that it took over.
    WaiveClaim { insurer: AccountId, pledge: PledgeId },
}

impl Ledger {
    pub(crate) fn execute_pledge_product_command(
        &mut self,
        actor: &str,
        command: &PledgeProductCommand,
    ) -> Result<Receipt, Rejection> {
        use PledgeProductCommand as Command;
        self.require_year_from_files()?;
        match command {
            Command::MakeUndertaking { account, terms } => {
                self.make_undertaking(actor, *account, terms)
            }
            Command::EndUndertaking { account, undertaking } => {
                self.end_undertaking(actor, *account, *undertaking)
            }
            Command::NameInsurer { pledge, insurer, policy } => {
                self.name_insurer(actor, *pledge, *insurer, policy)
            }
            Command::RemoveInsurer { pledge } => self.remove_insurer(actor, *pledge),
            Command::TakeOverClaim { insurer, pledge, amount } => {
                self.take_over_claim(actor, *insurer, *pledge, *amount)
            }
            Command::WaiveClaim { insurer, pledge } => self.waive_claim(actor, *insurer, *pledge),
        }
    }
}
