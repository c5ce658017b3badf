//! The financial controls since version 12 of the rules. A stricter procedure is tested under
//! `basic` and `strict` side by side, and a correction under its version and the previous one.
//!
//! Commands run through [`Checked`]. It asserts after each command that a rejection changed
//! nothing, that the invariants hold, and that a ledger loaded from its records responds alike.

mod banks;
mod carry_over;
mod closure;
mod court_queue;
mod cover;
mod days;
mod debtors;
mod delays;
mod delivered_price;
mod documents;
pub(crate) mod excess;
mod extra;
mod freeze_expiry;
mod frozen_money;
mod golden;
mod golden_courts_and_claims;
mod immediate_trades;
mod instructions;
mod locked_proceeds;
mod overlapping_grace;
mod parameter_checks;
mod past_reports;
mod pending_recalls;
mod persons;
mod pledges;
mod procedures;
mod public_totals;
mod punctuality;
mod repos;
mod reversals;
mod sectors;
mod time_setback;
mod trade_reversals;

use registry_ledger::{
    AccountId, BankId, Command, ControlsCommand, FINANCIAL_CONTROLS, Fen, PROOFS,
    ParameterName as Name, Reason, Receipt, Reversible, Scope,
};

pub(crate) use self::court_queue::impose_with;
pub(crate) use self::frozen_money::pay as pay_frozen_money;
pub(crate) use self::pending_recalls::set_pending as set_pending_recall;
pub(crate) use self::reversals::reversal_of;
pub(crate) use self::trade_reversals::reverse_trade;
use crate::cash::{self, fee, fund};
use crate::compliance::cancel;
use crate::default::overdue;
use crate::fixture::*;

fn versions_12_and_13(world: World) -> [Checked; 2] {
    [exactly(FINANCIAL_CONTROLS, world.clone()), version_13(world)].map(Checked::new)
}

/// The world under `strict` of version 12, `basic` of version 13 and `strict` of version 13.
fn three_regimes(world: World) -> [Checked; 3] {
    let old = strict(exactly(FINANCIAL_CONTROLS, world.clone()));
    [old, version_13(world.clone()), strict_13(world)].map(Checked::new)
}

/// The world under versions 11 and 12 of the rules.
fn both_versions(world: World) -> [Checked; 2] {
    [exactly(PROOFS, world.clone()), basic(world)].map(Checked::new)
}

/// The world under `basic` and `strict`.
fn both_modes(world: World) -> [Checked; 2] {
    [basic(world.clone()), strict(world)].map(Checked::new)
}

#[track_caller]
fn assert_accepted(it: &mut Checked, actor: &str, command: Command) {
    let outcome = it.outcome(actor, command.clone());
    assert!(outcome.is_ok(), "{command:?}: {outcome:?}");
}

#[track_caller]
fn assert_rejected(it: &mut Checked, actor: &str, command: Command, expected: (Reason, &str)) {
    let outcome = it.outcome(actor, command.clone());
    assert_eq!(outcome.as_ref().map_err(why), Err(expected), "{command:?}");
}

/// Asserts that the first world accepts a command and the second rejects it. Returns the second.
#[track_caller]
fn assert_newly_rejected(
    [mut before, mut after]: [Checked; 2],
    actor: &str,
    command: Command,
    expected: (Reason, &str),
) -> Checked {
    assert_accepted(&mut before, actor, command.clone());
    assert_rejected(&mut after, actor, command, expected);
    after
}

/// Asserts that only `strict` of version 13 rejects a command. Returns that world.
#[track_caller]
fn assert_strict_since_13(
    world: World,
    actor: &str,
    command: Command,
    expected: (Reason, &str),
) -> Checked {
    let [mut old, basic, strict] = three_regimes(world);
    assert_accepted(&mut old, actor, command.clone());
    assert_newly_rejected([basic, strict], actor, command, expected)
}

/// Proposes a command, and returns its approval.
fn proposed(it: &mut Checked, maker: &str, command: Command) -> Command {
    let outcome = it.outcome(maker, propose(&command));
    let Ok(Receipt::Proposed { proposal, .. }) = outcome else { panic!("{outcome:?}") };
    Command::Approve(approval(proposal, command))
}

fn next_event(world: &World) -> u64 {
    let mut ledger = world.ledger.clone();
    ledger.seal();
    ledger.journal().leaves() + 1
}

/// An account's available and pending fen at a bank.
fn cash_at(it: &Checked, account: AccountId, bank: BankId) -> [i64; 2] {
    let balance = cash_balance(&it.world, account, bank);
    [balance.available.0, balance.pending_out.0]
}

pub(crate) fn document() -> String {
    "ruling 9".to_owned()
}

pub(crate) fn order_of_officers(command: Command) -> Command {
    Command::Controls(ControlsCommand::Order(Box::new(command)))
}

fn set_for_year(name: Name, of: u32, value: &str) -> Command {
    set_for(name, Scope::Year(year(of)), value, None)
}

pub(crate) fn reverse(event: u64, original: Reversible) -> Command {
    Command::Controls(ControlsCommand::Reverse {
        event,
        original,
        details: Box::default(),
        document: document(),
    })
}

fn reverse_deposit(event: u64, account: AccountId, fen: i64) -> Command {
    reverse(event, Reversible::Deposit { account, bank: ICBC, amount: Fen(fen) })
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::SecondOfficerNeeded, "", || (strict(market()), fee(BUYER, ICBC, Fen(1)))),
    (Reason::BankMustConfirm, "bank_id", || (strict(market()), payment("1", deposit(POOR, 1)))),
    (Reason::CoverLimit, "trade_number", || {
        let world = strict(overdue([fund(ICBC, Fen(430_600))], &[purchase(1)]));
        (world.after([set(Name::CoverLimit, "0")]), cash::cover(1))
    }),
    (Reason::DocumentUsed, "document", || {
        (strict(market()).after([issue_of(POOR, cea(), 1)]), issue_of(POOR, cea(), 1))
    }),
    (Reason::NotReversible, "event", || (basic(market()), reverse_deposit(0, BUYER, 1))),
    (Reason::AlreadyReversed, "event", || {
        (basic(market()).after([reverse_deposit(1, BUYER, 1)]), reverse_deposit(1, BUYER, 1))
    }),
    (Reason::RecallPending, "account_id", || {
        let world =
            version_13(market()).after([issue_of(POOR, cea(), 1), set_pending_recall(POOR, 1)]);
        (world, cancel(POOR, cea(), 1))
    }),
    (Reason::Implausible, "value", || {
        (basic(market()), set_for_year(Name::SurrenderDeadline, 2025, "2016-12-31"))
    }),
];
