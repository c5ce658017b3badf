//! The rules and parameters in force for a compliance event, and the eligibility of instruments for
//! surrender.

use std::collections::{BTreeMap, BTreeSet};

use registry_wording::text;

use crate::books::Books;
use crate::cluster::DATED_PARAMETERS;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{Date, Instrument};
use crate::lists::Lists;
use crate::parameters::Parameters;
use crate::repo::Repos;
use crate::settlement::day::Day;

/// First rules version that rejects surrenders and carry-overs after an instrument's last usable
/// day. In older versions, that day restricts only pledges.
const LAST_DAY_BINDS_EVERY_USE: u32 = 2;

/// Everything that a compliance check needs from outside the compliance books: the rules and
/// parameters in force on the event's day, and the audit's other books.
#[derive(Clone, Copy, Debug)]
pub(crate) struct InForce<'a> {
    pub(crate) rules_version: u32,
    pub(crate) parameters: &'a Parameters,
    pub(crate) usable_until: &'a BTreeMap<Instrument, Date>,
    pub(crate) lists: &'a Lists,
    pub(crate) repos: &'a Repos,
    pub(crate) books: &'a Books,
    /// The settlement day that is not yet finalized.
    pub(crate) day: Option<&'a Day>,
    /// The date of the latest settlement day.
    pub(crate) last_date: Option<Date>,
    pub(crate) holidays: &'a BTreeSet<Date>,
    /// The current day in Beijing, as days since 1970-01-01.
    pub(crate) today: i64,
}

/// Builds the `InForce` for an event. This is a macro so that it borrows only these fields of the
/// auditor, which leaves the compliance books free to change.
macro_rules! in_force {
    ($auditor:ident, $event:ident) => {
        $crate::compliance::InForce {
            rules_version: $auditor.cluster.rules_version(),
            parameters: &$auditor.parameters,
            usable_until: &$auditor.pledges.usable_until,
            lists: &$auditor.lists,
            repos: &$auditor.repos,
            books: &$auditor.books,
            day: $auditor.day.as_ref(),
            last_date: $auditor.last_date,
            holidays: &$auditor.holidays,
            today: $crate::journal::code::beijing_days($event.ledger_time_ms),
        }
    };
}

pub(crate) use in_force;

impl InForce<'_> {
    /// Checks that the instrument's last usable day has not passed.
    pub(super) fn check_usable(&self, instrument: Instrument) -> CheckResult {
        let binds = self.rules_version >= LAST_DAY_BINDS_EVERY_USE;
        match self.usable_until.get(&instrument) {
            Some(until) if binds && until.days() < self.today => Err(Violation::new(
                text!("last usable day of {instrument}"),
                "today or a later day",
                until,
            )),
            _ => Ok(()),
        }
    }

    /// Checks that the instrument can be surrendered for `year` today.
    pub(super) fn check_serves(&self, instrument: Instrument, year: u64) -> CheckResult {
        let Some(vintage) = instrument.vintage() else { return self.check_usable(instrument) };
        if self.rules_version < DATED_PARAMETERS {
            self.check_usable(instrument)?;
            let what = label!("whether {instrument} can be surrendered for {year}");
            return same(what, true, (vintage >= 2025) == (year >= 2025));
        }
        let in_arrears = self.parameters.is_in_arrears(year, self.today);
        let (first, last) = self.parameters.vintages(year, self.today);
        if !(first..=last).contains(&vintage.cast_signed()) {
            let what = label!("vintage for {}{year}", if in_arrears { "arrears of " } else { "" });
            return Err(Violation::new(what, text!("{first} to {last}"), instrument));
        }
        if in_arrears { Ok(()) } else { self.check_usable(instrument) }
    }

    /// Checks that the instrument is an allowance that can be surrendered for `year`. CCER cannot
    /// be surrendered on another firm's behalf.
    pub(super) fn check_allowance_serves(&self, instrument: Instrument, year: u64) -> CheckResult {
        match instrument.vintage() {
            Some(_) => self.check_serves(instrument, year),
            None => Err(Violation::new(
                "instrument that is surrendered on a firm's behalf",
                "an allowance",
                instrument,
            )),
        }
    }
}
