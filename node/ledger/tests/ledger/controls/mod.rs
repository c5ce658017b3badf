//! The financial controls, and the commands that correct mistakes.
//!
//! Commands run through [`Checked`]. It asserts after each command that a rejection changed
//! nothing, that the invariants hold, and that a ledger loaded from its records responds alike.

pub(crate) mod banks;
mod carry_over;
mod closure;
pub(crate) mod court_queue;
pub(crate) mod cover;
pub(crate) mod days;
mod debtors;
pub(crate) mod defaults;
pub(crate) mod delays;
pub(crate) mod delivered_price;
pub(crate) mod documents;
pub(crate) mod excess;
pub(crate) mod freeze_expiry;
pub(crate) mod frozen_money;
mod immediate_trades;
pub(crate) mod instructions;
pub(crate) mod locked_proceeds;
mod overlapping_grace;
mod parameter_checks;
pub(crate) mod past_reports;
pub(crate) mod pending_recalls;
pub(crate) mod persons;
pub(crate) mod pledges;
mod procedures;
mod public_totals;
pub(crate) mod punctuality;
pub(crate) mod repos;
pub(crate) mod reversals;
mod safeguards;
pub(crate) mod sectors;
mod time_setback;
pub(crate) mod trade_reversals;

use registry_ledger::{
    AccountId, BankId, Command, ControlsCommand, Fen, ParameterName as Name, Reason, Receipt,
    Reversible, Scope,
};

use crate::cash::{self, fee, fund};
use crate::compliance::cancel;
use crate::default::overdue;
use crate::fixture::*;

pub(crate) use self::court_queue::impose_with;
pub(crate) use self::frozen_money::pay as pay_frozen_money;
pub(crate) use self::pending_recalls::set_pending as set_pending_recall;
pub(crate) use self::reversals::reversal_of;
pub(crate) use self::trade_reversals::reverse_trade;

#[track_caller]
pub(crate) fn assert_accepted(it: &mut Checked, actor: &str, command: Command) {
    let outcome = it.outcome(actor, command.clone());
    assert!(outcome.is_ok(), "{command:?}: {outcome:?}");
}

#[track_caller]
pub(crate) fn assert_rejected(
    it: &mut Checked,
    actor: &str,
    command: Command,
    expected: (Reason, &str),
) {
    let outcome = it.outcome(actor, command.clone());
    assert_eq!(outcome.as_ref().map_err(why), Err(expected), "{command:?}");
}

/// Asserts that the first world accepts a command and the second rejects it. Returns the second.
#[track_caller]
fn assert_only_second_rejects(
    [mut before, mut after]: [Checked; 2],
    actor: &str,
    command: Command,
    expected: (Reason, &str),
) -> Checked {
    assert_accepted(&mut before, actor, command.clone());
    assert_rejected(&mut after, actor, command, expected);
    after
}

/// Asserts that a world rejects a command. Returns that world.
#[track_caller]
pub(crate) fn assert_rejects(
    world: World,
    actor: &str,
    command: Command,
    expected: (Reason, &str),
) -> Checked {
    let mut it = Checked::new(world);
    assert_rejected(&mut it, actor, command, expected);
    it
}

/// Proposes a command, and returns its approval.
pub(crate) fn proposed(it: &mut Checked, maker: &str, command: Command) -> Command {
    let outcome = it.outcome(maker, propose(&command));
    let Ok(Receipt::Proposed { proposal, .. }) = outcome else { panic!("{outcome:?}") };
    Command::Approve(approval(proposal, command))
}

pub(crate) fn next_event(world: &World) -> u64 {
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

pub(crate) fn reverse_deposit(event: u64, account: AccountId, fen: i64) -> Command {
    reverse(event, Reversible::Deposit { account, bank: ICBC, amount: Fen(fen) })
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::SecondOfficerNeeded, "", || (market(), fee(BUYER, ICBC, Fen(1)))),
    (Reason::BankMustConfirm, "bank_id", || (market(), payment("1", deposit(POOR, 1)))),
    (Reason::CoverLimit, "trade_number", || {
        let world = overdue([fund(ICBC, Fen(430_600))], &[purchase(1)]);
        (world.after([set(Name::CoverLimit, "0")]), cash::cover(1))
    }),
    (Reason::DocumentUsed, "document", || {
        (market().after([issue_of(POOR, cea(), 1)]), issue_of(POOR, cea(), 1))
    }),
    (Reason::NotReversible, "event", || (market(), reverse_deposit(0, BUYER, 1))),
    (Reason::AlreadyReversed, "event", || {
        (market().after([reverse_deposit(1, BUYER, 1)]), reverse_deposit(1, BUYER, 1))
    }),
    (Reason::RecallPending, "account_id", || {
        let world = market().after([issue_of(POOR, cea(), 1), set_pending_recall(POOR, 1)]);
        (world, cancel(POOR, cea(), 1))
    }),
    (Reason::Implausible, "value", || {
        (market(), set_for_year(Name::SurrenderDeadline, 2025, "2016-12-31"))
    }),
];
