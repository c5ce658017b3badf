//! Commands about undertakings and insurers.

use super::UndertakingTerms;
use crate::base::correction::Correction;
use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, Fen, PledgeId};
use crate::facts::{Commitment, Facts};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::holder::is_of_firm;
use crate::topics::outflow::{Outflow, Purpose};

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

impl PledgeProductCommand {
    pub(crate) fn facts(&self, ledger: &Ledger, actor: &str) -> Facts {
        match self {
            Self::MakeUndertaking { account, .. }
            | Self::TakeOverClaim { insurer: account, .. }
            | Self::WaiveClaim { insurer: account, .. }
                if !is_of_firm(actor, *account) =>
            {
                Facts::OTHER_PARTY
            }
            Self::MakeUndertaking { account, terms } => {
                Facts::limited(Commitment::tonnes(*account, terms.quantity))
                    .requests(Outflow::new(*account, Purpose::Undertaking))
            }
            Self::TakeOverClaim { insurer, pledge, amount } => {
                let facts = Facts::limited(Commitment::money(*insurer, *amount));
                let payment = Outflow::new(*insurer, Purpose::PledgeClaimPayment);
                let pledge = ledger.insured_pledge(*insurer, *pledge);
                pledge.map_or(facts, |it| facts.requests(payment.of_money(it.pledgee, *amount)))
            }
            Self::WaiveClaim { insurer, pledge } => {
                let pledge = ledger.insured_pledge(*insurer, *pledge).ok();
                let waived = pledge.and_then(|it| it.claim.checked_sub(it.proceeds));
                waived
                    .map_or(Facts::OTHER_PARTY, |it| {
                        Facts::limited(Commitment::money(*insurer, it))
                    })
                    .requests(Outflow::new(*insurer, Purpose::ClaimWaiver))
            }
            Self::EndUndertaking { .. } | Self::NameInsurer { .. } | Self::RemoveInsurer { .. } => {
                Facts::ONE_PERSON
            }
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::MakeUndertaking { .. }
            | Self::EndUndertaking { .. }
            | Self::NameInsurer { .. }
            | Self::RemoveInsurer { .. } => Correction::MovesNoValue,
            Self::TakeOverClaim { .. } => Correction::PAYS_DEBT,
            Self::WaiveClaim { .. } => Correction::FREES_COLLATERAL,
        }
    }
}

impl Ledger {
    pub(crate) fn execute_pledge_product_command(
        &mut self,
        actor: &str,
        command: &PledgeProductCommand,
    ) -> Result<Receipt, Rejection> {
        use PledgeProductCommand as Command;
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
