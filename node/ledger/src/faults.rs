//! Faults: states that the rules make impossible. No request can cause a fault, so every fault
//! comes from a bug or from corruption of a node's memory.
//!
//! - A command that finds a fault before it changes anything is rejected, and an alarm is raised.
//! - A fault that is found in the middle of a change leaves the state corrupt. The caller of
//!   [`Ledger::apply`] must check [`Ledger::corruption`] before it stores or shows the state.
//!
//! Before version 12 of the rules, a fault neither rejects the command nor stops the node.
//! The operators' runbook is `docs/runbooks/ledger-fault.md`.

use std::fmt;

use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;

/// The first fault of each kind since the ledger was loaded. Faults are not stored on disk, and
/// they do not affect how later commands are executed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Faults {
    inconsistency: Option<Message>,
    corruption: Option<Message>,
}

impl Ledger {
    /// Describes the first fault that did not stop the ledger, if there was one.
    #[must_use]
    pub fn inconsistency(&self) -> Option<&Message> {
        self.faults.inconsistency.as_ref()
    }

    /// Describes the fault that left an entry half applied. The ledger must then be discarded.
    #[must_use]
    pub fn corruption(&self) -> Option<&Message> {
        self.faults.corruption.as_ref()
    }

    /// Reports a fault that was found in the middle of a change.
    #[cold]
    pub(crate) fn report_corruption(&mut self, what: Message) {
        let fault = match self.replays(OldRule::FaultsAreIgnored) {
            true => &mut self.faults.inconsistency,
            false => &mut self.faults.corruption,
        };
        fault.get_or_insert(what);
    }

    /// Reports as corruption that an item is missing although it must exist, because the command
    /// has already validated it or an index refers to it.
    #[cold]
    pub(crate) fn report_missing<T: fmt::Debug>(&mut self, what: T) {
        self.report_corruption(messages::missing(what));
    }

    /// Reports that a settlement day is missing although it must exist. See
    /// [`Ledger::report_missing`].
    #[cold]
    pub(crate) fn report_missing_day(&mut self, date: Date) {
        self.report_corruption(messages::day_missing(date));
    }

    /// Reports that the trade at `index` of a day is missing although it must exist. See
    /// [`Ledger::report_missing`].
    #[cold]
    pub(crate) fn report_missing_trade(&mut self, date: Date, index: usize) {
        self.report_corruption(messages::trade_missing(index, date));
    }

    /// If a command was rejected because of an inconsistent state, remembers that fault so that the
    /// node raises an alarm.
    pub(crate) fn note_inconsistency(&mut self, outcome: &Result<Receipt, Rejection>) {
        if let Err(rejection) = outcome
            && rejection.reason == Reason::InconsistentState
        {
            self.faults.inconsistency.get_or_insert_with(|| rejection.message.clone());
        }
    }

    /// Checks that an account's position really holds the `quantity` that was reserved in it.
    /// `claim` names the surrender, freeze or other record that reserved it, for the error message.
    pub(crate) fn require_reserved(
        &self,
        claim: impl FnOnce() -> Message,
        (account, instrument): (AccountId, InstrumentCode),
        position: Position,
        quantity: Quantity,
    ) -> Result<(), Rejection> {
        let mut held =
            self.balances_at(account).map(|it| it.holding(instrument)).unwrap_or_default();
        let held = *held.position_mut(position);
        self.require_consistent(held >= quantity, || {
            messages::reservation_missing(claim(), quantity.0, instrument, account.0, held.0)
        })
    }

    /// Rejects the command with `INCONSISTENT_STATE` unless `holds` is true. Callers use this to
    /// assert that the records they read agree with each other.
    pub(crate) fn require_consistent(
        &self,
        holds: bool,
        otherwise: impl FnOnce() -> Message,
    ) -> Result<(), Rejection> {
        if holds || self.replays(OldRule::FaultsAreIgnored) {
            return Ok(());
        }
        Err(Rejection::new(Reason::InconsistentState, "", otherwise()))
    }
}

pub(crate) mod messages {
    crate::messages! {
        "faults";
        reservation_missing(
            claim: Phrase, quantity: Integer, instrument: Instrument, account: Integer,
            held: Integer
        ) =
            "{claim} reserves {quantity} t of {instrument}, but account {account} has only {held} \
             t in that position";
        missing(what: Quoted) = "{what} is missing";
        day_missing(date: Day) = "the settlement day {date} is missing";
        trade_missing(index: Integer, date: Day) = "the trade at index {index} of {date} is missing";
        response_unreadable(ordinal: Integer) = "the stored response {ordinal} cannot be read";
        negative_balance(account: Integer, bank: Integer) =
            "account {account} would have a negative balance at bank {bank}";
        negative_holding(account: Integer, instrument: Instrument) =
            "account {account} would hold a negative quantity of {instrument}";
        collateral_missing(account: Integer, quantity: Integer, instrument: Instrument) =
            "account {account} does not hold the {quantity} t of {instrument} that it has pledged";
    }
}
