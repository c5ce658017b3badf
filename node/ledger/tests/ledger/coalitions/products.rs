//! Property: compliance files and the financial products move only what they promise.
//!
//! - A reduction measure, an undertaking, the naming of an insurer and a file's upload or approval
//!   change no balance.
//! - Only an issuance creates allowances.
//! - The bank is paid once for a claim, and the insurer recovers at most what it paid.
//! - Only the insurer gives up a claim that it has paid for.
//! - One representative of a firm without daily limits cannot make an undertaking.

use std::collections::BTreeSet;

use registry_ledger::{Command, EmissionsCommand, PledgeCommand, PledgeProductCommand as Product};

use super::market::{INSURER, PROVINCE, TRADERS};
use super::step::{Snapshot, Step, accounts};

/// Remembers what has happened in a run, so that a test can show that the runs are not empty.
#[derive(Default)]
pub(super) struct Products {
    pub(super) seen: BTreeSet<&'static str>,
}

fn require(holds: bool, violation: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(violation.to_owned()) }
}

fn total(all: &Snapshot, of: fn(&super::step::Position) -> i64) -> i64 {
    accounts().map(|account| of(all.of(account))).sum()
}

impl Products {
    pub(super) fn check(&mut self, step: &Step) -> Result<(), String> {
        let Step { before, after, .. } = *step;
        self.seen.extend(situation(step));
        let created: i64 = accounts().map(|account| step.tonnes_gained(account)).sum();
        let may_create = matches!(step.command, Command::Issue { .. } | Command::Controls(_));
        require(created <= 0 || may_create, "allowances were created")?;

        let (to_banks, insurer) =
            (after.proceeds - before.proceeds, [before, after].map(|it| it.of(INSURER)));
        let to_insurer = insurer[1].money() - insurer[0].money();
        let more_claims = insurer[1].claims_held - insurer[0].claims_held;
        match step.command {
            Command::PledgeProduct(Product::TakeOverClaim { .. }) => require(
                more_claims > 0 && [to_banks, -to_insurer] == [more_claims; 2],
                "the insurer did not pay the bank exactly the claim",
            ),
            Command::PledgeProduct(Product::WaiveClaim { .. }) => require(
                more_claims < 0 && [to_banks, to_insurer] == [0; 2],
                "a waiver did more than give up the insurer's own claim",
            ),
            Command::PledgeProduct(Product::MakeUndertaking { account, .. })
                if TRADERS.contains(account) =>
            {
                Err("one representative committed a firm without limits".to_owned())
            }
            Command::PledgeProduct(_) | Command::File(_) | Command::Emissions(_) => {
                require(before == after, "a balance changed")
            }
            Command::Pledge(
                command @ (PledgeCommand::Sell { .. } | PledgeCommand::PayClaim { .. }),
            ) => {
                // The insurer can also be a pledgor, and then pays the claim or gets the surplus.
                let is_pledgor = match command {
                    PledgeCommand::Sell { trade, .. } => trade.seller == INSURER,
                    _ => step.actor.starts_with(&format!("firm/{}-", INSURER.0)),
                };
                let to_insurer = if is_pledgor { 0 } else { to_insurer };
                let recovered = after.recovered - before.recovered;
                let creditors = if more_claims < 0 { [0, recovered] } else { [recovered, 0] };
                let paid = [to_banks, to_insurer];
                require(paid == creditors, "the proceeds did not go to the holder of the claim")?;
                require(to_insurer <= -more_claims, "the insurer recovered more than it paid")
            }
            _ if step.reversed_trade().is_some() && more_claims > 0 => {
                let share = before.recovered - after.recovered;
                require(
                    (1..=more_claims).contains(&share) && [to_banks, to_insurer] == [0, -share],
                    "the insurer's claim was revived without the refund of its share",
                )
            }
            _ => require(more_claims == 0, "the insurer's claims changed"),
        }
    }
}

fn situation(step: &Step) -> Option<&'static str> {
    let change = |of| total(step.after, of) - total(step.before, of);
    Some(match step.command {
        Command::Emissions(EmissionsCommand::RecordMeasure { .. }) => "measure",
        Command::PledgeProduct(Product::MakeUndertaking { .. }) => "undertaking",
        Command::PledgeProduct(Product::TakeOverClaim { .. }) => "take-over",
        Command::PledgeProduct(Product::WaiveClaim { .. }) => "waiver",
        Command::Pledge(_) if change(|it| it.claims_held) < 0 => "recovery by the insurer",
        Command::ExpireDue if change(|it| it.offered) > 0 => "offer of an undertaking",
        Command::ExpireDue if step.tonnes_gained(PROVINCE) < 0 => "allocation by a file",
        Command::ExpireDue if change(|it| it.tonnes()) < 0 => "recall by a file",
        _ => return None,
    })
}
