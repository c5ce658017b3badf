//! Earlier rules for the vintages and the deadline of a surrender.

use crate::base::calendar::beijing_day_end;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, InstrumentCode};
use crate::ledger::Ledger;
use crate::topics::compliance::{ComplianceYear, Obligation, SurrenderState, messages};
use crate::topics::parameters::Vintages;

impl ComplianceYear {
    /// Returns the vintages that could be surrendered for this year before parameters named them.
    pub(crate) fn fixed_vintages(self) -> Vintages {
        if self.year() < 2025 { Vintages(2019, 2024) } else { Vintages(2025, 2099) }
    }
}

impl Ledger {
    pub(crate) fn check_fixed_vintage(
        &self,
        year: ComplianceYear,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<(), Rejection> {
        if instrument.vintage().is_some_and(|vintage| !year.fixed_vintages().contains(vintage)) {
            let message = messages::vintage_of_other_period(instrument, year);
            return Err(Rejection::new(Reason::VintageNotAllowed, field, message));
        }
        self.check_still_usable(instrument, field)
    }

    /// Returns whether a firm's applications up to the deadline fell short of its obligation.
    pub(crate) fn has_missed_without_grace(&self, line: &Obligation, deadline: Date) -> bool {
        let own = self.compliance_books().surrenders.of_year(line.account, Some(line.year));
        let in_time = own.into_iter().filter(|it| {
            (it.account, it.year) == (line.account, line.year)
                && it.applied_at < beijing_day_end(deadline)
                && !matches!(it.state, SurrenderState::Declined | SurrenderState::Asked)
        });
        in_time.fold(0_i64, |sum, it| sum.saturating_add(it.quantity.0)) < line.verified.0
    }

    /// Returns whether a firm's first entry of emissions for a year got no grace period on this day.
    /// Under `basic` controls, overdue obligations of earlier years were imported as such entries.
    pub(crate) fn gave_first_entries_no_grace(&self, recorded_on: Date) -> bool {
        !self.is_strict_on(recorded_on)
    }
}
