//! The financial controls of version 12 of the rules. A stricter procedure is tested under `basic`
//! and `strict` side by side, and a correction under versions 11 and 12.
//!
//! Commands run through [`Checked`]. It asserts after each command that a rejection changed
//! nothing, that the invariants hold, and that a ledger loaded from its records responds alike.

use registry_ledger::{
    AccountId, BankReference, Command, ControlsCommand, FINANCIAL_CONTROLS, Fen, PROOFS,
    ParameterName as Name, Reason, Reversible, Scope,
};

use crate::cash::{cover, fee, fund};
use crate::compliance::{issue, year};
use crate::default::{overdue, purchase};
use crate::holder::deposit;
use crate::parameters;
use crate::real_market::{Plays, market, set};
use crate::rejections::Row;
use crate::rules::activate;
use crate::world::{BUYER, ICBC, POOR, World, cea};

fn under_version(version: u32, mut world: World) -> World {
    while world.ledger.rules_version() < version {
        activate(&mut world);
    }
    world
}

pub(crate) fn basic(world: World) -> World {
    under_version(FINANCIAL_CONTROLS, world)
}

pub(crate) fn strict(world: World) -> World {
    basic(world).after([set(Name::Controls, "strict")])
}

pub(crate) fn document() -> String {
    "ruling 9".to_owned()
}

/// A booking under its bank's reference.
pub(crate) fn payment(reference: &str, booking: Command) -> Command {
    let reference = BankReference::parse(reference).unwrap();
    Command::Payment { reference, booking: Box::new(booking) }
}

fn set_for_year(name: Name, of: u32, value: &str) -> Command {
    parameters::set(name, Scope::Year(year(of)), value, None)
}

fn reverse(event: u64, original: Reversible) -> Command {
    Command::Controls(ControlsCommand::Reverse { event, original, document: document() })
}

fn reverse_deposit(event: u64, account: AccountId, fen: i64) -> Command {
    reverse(event, Reversible::Deposit { account, bank: ICBC, amount: Fen(fen) })
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::RulesVersion, "rules_version", || {
        (under_version(PROOFS, market()), reverse_deposit(1, BUYER, 1))
    }),
    (Reason::SecondOfficerNeeded, "", || (strict(market()), fee(BUYER, ICBC, Fen(1)))),
    (Reason::BankMustConfirm, "bank_id", || (strict(market()), payment("1", deposit(POOR, 1)))),
    (Reason::CoverLimit, "trade_number", || {
        let world = strict(overdue([fund(ICBC, Fen(430_600))], &[purchase(1)]));
        (world.after([set(Name::CoverLimit, "0")]), cover(1))
    }),
    (Reason::DocumentUsed, "document", || {
        (strict(market()).after([issue(POOR, cea(), 1)]), issue(POOR, cea(), 1))
    }),
    (Reason::NotReversible, "event", || (basic(market()), reverse_deposit(0, BUYER, 1))),
    (Reason::AlreadyReversed, "event", || {
        (basic(market()).after([reverse_deposit(1, BUYER, 1)]), reverse_deposit(1, BUYER, 1))
    }),
    (Reason::Implausible, "value", || {
        (basic(market()), set_for_year(Name::SurrenderDeadline, 2025, "2016-12-31"))
    }),
];
