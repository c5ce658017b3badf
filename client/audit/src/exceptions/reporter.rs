//! Builds the report of one day from all events, in order.

use std::cmp::Ordering;

use registry_wording::text;

use super::history::{Confirmation, History};
use super::kind::Kind;
use super::line::Exception;
use super::report::Report;
use super::state::ReportState;
use super::{alone, rules};
use crate::controls::awaited::CLOSURE_REASON;
use crate::finding::{CheckResult, same};
use crate::journal::code::{Date, beijing_days};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::trade::{TradeLine, TradeRange};
use crate::journal::tree::leaf_hash;

/// Builds the report of one day from the events after a saved state.
///
/// Events before that day only update the history. Events after that day can only confirm its
/// deposits.
pub(super) struct Reporter {
    /// The day of the report, in days since 1970-01-01.
    day: i64,
    pub(super) state: ReportState,
    /// The state before the first event of the day. The next report can resume from it.
    state_before: Option<ReportState>,
    has_day_ended: bool,
    command: Command,
    /// The day's deposits that no balance report has confirmed yet.
    deposits: Vec<Exception>,
    report: Report,
}

/// The report lines of the command whose events are being read. If the command has an approval,
/// that approval is its last event.
#[derive(Default)]
struct Command {
    log_index: u64,
    actor: String,
    last_event_name: &'static str,
    /// Whether the command is a reversal. All events up to its approval then belong to it.
    is_reversal: bool,
    /// Whether the last event declined an offer because an account is being closed.
    is_closing: bool,
    /// The number of following events that execute an accepted application.
    effects_left: u64,
    lines: Vec<Exception>,
    /// Lines that are listed only if no approval follows.
    unless_approved: Vec<Exception>,
}

impl Command {
    /// Returns whether an event belongs to this command.
    ///
    /// A log entry can hold several commands of one actor, and the journal does not separate them.
    /// An event therefore starts a new command unless it is known to continue one. Otherwise an
    /// approval would also cover an unrelated operation that the checker performed alone.
    fn is_continued_by(&self, event: &Event) -> bool {
        let previous = self.last_event_name;
        let continues = match &event.what {
            E::Approved { .. }
            | E::PaymentReferenced { .. }
            | E::PaymentDated { .. }
            | E::Reorganised { .. }
            | E::EntitlementInherited { .. }
            | E::CoverSecured { .. }
            | E::RecallSecured { .. }
            | E::SecurityReleased { .. }
            | E::FreezeQueued { .. }
            | E::FreezeAdvanced { .. }
            | E::WithdrawalHeld { .. }
            | E::WithdrawalResumed { .. }
            | E::ProceedsLocked { .. }
            | E::ProceedsForwarded { .. }
            | E::ProceedsUnlocked { .. } => true,
            E::FreezeExpirySet { document, .. } => document.is_empty(),
            E::CarryOverLimitFixed { .. }
            | E::CarryOverProcessed { .. }
            | E::EntitlementCarried { .. } => previous == event.what.name(),
            // A court freeze or a release of collateral is preceded by events that end the offers
            // it makes impossible. They all belong to one command.
            E::Frozen { .. }
            | E::PledgeReleased { .. }
            | E::PledgeDeclined { .. }
            | E::SubstitutionEnded { .. } => {
                matches!(previous, "PledgeDeclined" | "SubstitutionEnded")
            }
            E::AccountClosed { .. } => self.is_closing,
            what => self.is_closing && declines_for_closure(what),
        };
        (continues || self.is_reversal || self.effects_left > 0)
            && previous != "Approved"
            && (self.log_index, &self.actor) == (event.log_index, &event.actor)
    }
}

fn declines_for_closure(what: &E) -> bool {
    matches!(what, E::RepoDeclined { reason, .. } | E::HelpDeclined { reason, .. }
        if reason == CLOSURE_REASON)
}

impl Reporter {
    /// Creates a reporter that resumes from `state`. A state that already includes events of the
    /// day is ignored.
    pub(super) fn new(date: Date, state: ReportState) -> Self {
        Self {
            day: date.days(),
            state: if state.precedes(date) { state } else { ReportState::default() },
            state_before: None,
            has_day_ended: false,
            command: Command::default(),
            deposits: Vec::new(),
            report: Report::default(),
        }
    }

    /// Processes the next event. The caller must pass the trades of the returned ranges to
    /// [`Self::take_trades`] before the next event.
    pub(super) fn take(&mut self, bytes: &[u8], event: &Event) -> CheckResult<Vec<TradeRange>> {
        same("number of the event", self.state.event_count() + 1, event.number)?;
        if !self.command.is_continued_by(event) {
            self.end_command();
        }
        let day = beijing_days(event.ledger_time_ms);
        match day.cmp(&self.day) {
            Ordering::Less => {}
            Ordering::Equal => {
                self.begin_day();
                self.review(event);
            }
            Ordering::Greater => self.end_day(),
        }
        if let Some(confirmation) = self.state.history.banks.confirmation(event) {
            self.confirm_deposits(confirmation, event);
        }
        self.state.history.record(event)?;
        self.state.tree.push(leaf_hash(bytes));
        self.state.last_day = Some(day);
        Ok(self.state.history.settlement.trades_tried(event))
    }

    /// Processes consecutive trades that `event` attempted to deliver. `first` is the sequence
    /// number of the first trade.
    pub(super) fn take_trades(&mut self, event: &Event, first: u64, trades: &[TradeLine]) {
        let is_reported = beijing_days(event.ledger_time_ms) == self.day;
        for (position, trade) in (first..).zip(trades) {
            if self.state.history.settlement.is_voided(trade) {
                continue;
            }
            if is_reported {
                let lines = rules::check_trade(event, trade, &self.state.history);
                lines.into_iter().for_each(|line| self.report.add(line));
            }
            self.state.history.record_trade(event, position, trade);
        }
    }

    /// Returns the report, and the state from which a report of this day or a later day resumes.
    pub(super) fn finish(mut self) -> (Report, ReportState) {
        self.end_command();
        self.end_day();
        let overdue = rules::overdue_deposits(&self.state.history, self.day);
        self.deposits.into_iter().chain(overdue).for_each(|line| self.report.add(line));
        self.report.finish();
        (self.report, self.state_before.unwrap_or(self.state))
    }

    fn begin_day(&mut self) {
        if self.state_before.is_none() {
            self.report.controls_at_start = self.state.history.calendar.controls(self.day);
            self.state_before = Some(self.state.clone());
        }
    }

    fn end_day(&mut self) {
        if std::mem::replace(&mut self.has_day_ended, true) {
            return;
        }
        self.begin_day();
        let history: &History = &self.state.history;
        self.report.controls = history.calendar.controls(self.day);
        // A new registry has its controls from the bootstrap on, which is during its first day.
        if self.state_before.as_ref().is_some_and(|state| state.event_count() == 0)
            && history.calendar.parameters.has_no_modes(self.day)
        {
            self.report.controls_at_start = self.report.controls;
        }
        rules::reserve_debts(history)
            .chain(rules::over_allocations(history))
            .for_each(|line| self.report.add(line));
    }

    fn review(&mut self, event: &Event) {
        self.report.event_count += 1;
        let command = &mut self.command;
        (command.log_index, command.last_event_name) = (event.log_index, event.what.name());
        command.actor.clone_from(&event.actor);
        command.is_reversal |= matches!(
            event.what,
            E::Reversed { .. } | E::TradeReversed { .. } | E::TradeCorrected { .. }
        );
        command.is_closing = declines_for_closure(&event.what);
        command.effects_left = command.effects_left.saturating_sub(1);
        match &event.what {
            E::ApplicationAccepted { effects, .. } => command.effects_left = *effects,
            E::Approved { maker, .. } => {
                command.unless_approved.clear();
                for line in &mut command.lines {
                    line.maker.clone_from(maker);
                    line.checker = Some(event.actor.clone());
                }
            }
            E::PaymentReferenced { reference, .. } => {
                let lines = command.lines.iter_mut().filter(|line| line.document.is_empty());
                lines.for_each(|line| line.document.clone_from(reference));
            }
            _ => {}
        }
        let mut lines = rules::check(event, &self.state.history);
        if let Some((maker, checker)) = self.state.history.files.current_approvers() {
            for line in &mut lines {
                (line.maker, line.checker) = (maker.clone(), Some(checker.clone()));
            }
        }
        if lines.is_empty() {
            command.unless_approved.extend(alone::line(event));
        }
        command.lines.extend(lines);
    }

    fn end_command(&mut self) {
        let Command { lines, unless_approved, .. } = std::mem::take(&mut self.command);
        for line in lines.into_iter().chain(unless_approved) {
            match line.kind {
                Kind::UnconfirmedDeposit => self.deposits.push(line),
                _ => self.report.add(line),
            }
        }
    }

    fn confirm_deposits(&mut self, confirmation: Confirmation, event: &Event) {
        if confirmation.through_day < self.day {
            return;
        }
        let number = event.number;
        for line in self.deposits.extract_if(.., |line| line.bank == Some(confirmation.bank)) {
            let description =
                text!("the bank confirmed this money with its balance report in event {number}");
            self.report.add(Exception { kind: Kind::ConfirmedDeposit, description, ..line });
        }
    }
}
