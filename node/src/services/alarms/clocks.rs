//! Alarms about errors that several clocks share, and about ledger time.

use super::{Alarm, Code, messages};
use crate::raft::ClockReport;

/// Returns the alarms for a report. `is_behind_most` says whether `CLOCK_BEHIND` is raised, which
/// already covers a difference between the cities.
pub(super) fn of(report: &ClockReport, is_behind_most: bool) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    if report.step_ms != 0 && !report.is_lone_step {
        let seconds = report.step_ms / 1_000;
        alarms.push(Alarm::new(Code::ClockStepped, messages::clock_stepped(seconds)));
    }
    if let Some(minutes) = report.blocked_downtime_ms.map(|ms| ms / 60_000) {
        alarms.push(Alarm::new(Code::ClockUnconfirmed, messages::clock_unconfirmed(minutes)));
    }
    if let Some(seconds) = report.ledger_ahead_ms.map(|ms| ms / 1_000) {
        alarms.push(Alarm::new(Code::LedgerTimeAhead, messages::ledger_time_ahead(seconds)));
    }
    if let Some((city, by_ms)) = report.city_ahead.as_ref().filter(|_| !is_behind_most) {
        alarms.push(Alarm::new(Code::CityClocksDiffer, messages::city_clocks_differ(by_ms, city)));
    }
    alarms
}
