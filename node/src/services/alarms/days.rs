//! Alarms about the settlement day. Every trade should settle on its trade date.

use registry_ledger::calendar::beijing_day_end;
use registry_ledger::{DayState, DaySummary, LedgerTime};

use super::{Alarm, Code, messages};
use crate::raft::now_ms;

/// Returns the alarms for the latest settlement day. Earlier days need no check, because a day
/// cannot open until the previous day is final.
pub(super) fn of(day: &DaySummary) -> Vec<Alarm> {
    judged(day, LedgerTime(now_ms()))
}

fn judged(day: &DaySummary, now: LedgerTime) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    let date = day.date;
    if day.suspended_from.unwrap_or(day.state) == DayState::Disputed {
        alarms.push(Alarm::new(Code::DayDisputed, messages::day_disputed(date)));
    }
    // The day is not late while its top-up window for held trades is open, which may extend past
    // midnight.
    let may_top_up = day.topup_deadline.is_some_and(|until| until > now);
    if day.state != DayState::Final && now > beijing_day_end(date) && !may_top_up {
        alarms.push(Alarm::new(Code::DayLate, messages::day_late(date)));
    }
    alarms
}

#[cfg(test)]
mod tests {
    use registry_ledger::{Date, Fen, Quantity};

    use super::*;

    fn day(state: DayState) -> DaySummary {
        DaySummary {
            date: Date::from_yyyymmdd(20_211_216).expect("a date"),
            state,
            trade_count: 0,
            delivered_count: 0,
            held_count: 0,
            failed_count: 0,
            chunk_count: 0,
            quantity: Quantity(0),
            amount: Fen(0),
            clearing_sha256: None,
            topup_deadline: None,
            open_objections: 0,
            statements_issued: false,
            suspended_from: None,
            dispute_reason: String::new(),
        }
    }

    #[test]
    fn a_day_is_late_when_its_date_is_over_and_nobody_has_time_left() {
        let end = beijing_day_end(day(DayState::Open).date);
        let codes = |day: &DaySummary, after_ms: i64| -> Vec<Code> {
            let found = judged(day, LedgerTime(end.0 + after_ms));
            found.into_iter().map(|alarm| alarm.code).collect()
        };
        assert_eq!(codes(&day(DayState::Delivered), -1), []);
        assert_eq!(codes(&day(DayState::Delivered), 1), [Code::DayLate]);
        assert_eq!(codes(&day(DayState::Final), 1), []);
        let topped_up_until = |deadline| DaySummary {
            topup_deadline: Some(LedgerTime(end.0 + deadline)),
            ..day(DayState::Delivered)
        };
        assert_eq!(codes(&topped_up_until(60), 1), []);
        assert_eq!(codes(&topped_up_until(60), 61), [Code::DayLate]);
        assert_eq!(codes(&day(DayState::Disputed), -1), [Code::DayDisputed]);
        let suspended =
            DaySummary { suspended_from: Some(DayState::Disputed), ..day(DayState::Suspended) };
        assert_eq!(codes(&suspended, 1), [Code::DayDisputed, Code::DayLate]);
    }
}
