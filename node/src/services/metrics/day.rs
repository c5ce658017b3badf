//! The metrics of the latest settlement day. They contain no amounts, quantities or accounts,
//! because the metrics port has no authentication.

use prometheus::proto::MetricType::GAUGE;
use registry_ledger::calendar::beijing_day_end;
use registry_ledger::{DayState, DaySummary, LedgerTime};

use super::families::Families;
use super::text::flag;

const STATES: [(DayState, &str); 8] = [
    (DayState::Open, "open"),
    (DayState::Closed, "closed"),
    (DayState::Cleared, "cleared"),
    (DayState::Disputed, "disputed"),
    (DayState::Confirmed, "confirmed"),
    (DayState::Delivered, "delivered"),
    (DayState::Final, "final"),
    (DayState::Suspended, "suspended"),
];

/// Writes every series even if no day was opened yet, so that a series never starts in mid-day.
pub(super) fn write(metrics: &mut Families, day: Option<&DaySummary>) {
    let help = "1 for the state of the latest settlement day, and 0 for the other states.";
    metrics.about(GAUGE, "day_state", help);
    for (state, name) in STATES {
        let is_current = day.is_some_and(|day| day.state == state);
        metrics.sample(&[("state", name)], flag(is_current));
    }

    let help = "Trades of the latest settlement day, by status: `pending` (delivery was not \
         attempted yet), `delivered`, `held` or `failed`.";
    metrics.about(GAUGE, "day_trades", help);
    let [all, delivered, held, failed] = day.map_or([0; 4], |day| {
        [day.trade_count, day.delivered_count, day.held_count, day.failed_count]
    });
    let pending = all.saturating_sub(delivered + held + failed);
    for (status, count) in
        [("pending", pending), ("delivered", delivered), ("held", held), ("failed", failed)]
    {
        metrics.sample(&[("status", status)], count as f64);
    }

    let unix_seconds = |time: Option<LedgerTime>| time.map_or(0.0, |time| time.0 as f64 / 1e3);
    for (name, help, value) in [
        (
            "day_open_objections",
            "Unresolved objections to the statements of the latest settlement day.",
            f64::from(day.map_or(0, |day| day.open_objections)),
        ),
        (
            "day_end_timestamp_seconds",
            "Midnight in Beijing at the end of the latest settlement day's date, as Unix time, or \
             0 if no day was opened.",
            unix_seconds(day.map(|day| beijing_day_end(day.date))),
        ),
        (
            "day_topup_deadline_timestamp_seconds",
            "End of the latest settlement day's top-up window, as Unix time, or 0 if the day has \
             no such window yet.",
            unix_seconds(day.and_then(|day| day.topup_deadline)),
        ),
    ] {
        metrics.put(GAUGE, name, help, value);
    }
}
