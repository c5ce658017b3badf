//! Resolves a point in the registry's history to an event number. The point is given as an event, a
//! log index, a settlement day or a calendar date.

use super::days::Days;
use super::{Source, messages};
use crate::base::calendar::{beijing_day_end, beijing_day_number, beijing_midnight, day_number};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, LedgerTime};
use crate::journal::Event;

/// A point in the registry's history, as a caller specifies it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// Immediately after an event. Event 0 means before the first event.
    Event(u64),
    /// Immediately after an entry of the Raft log.
    LogIndex(u64),
    /// A settlement day, from its opening until the next day opens.
    SettlementDay(Date),
    /// A calendar day in Beijing, by ledger time.
    Date(Date),
}

/// The registry's latest event and log index at the time of a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct End {
    /// Number of the last event.
    pub event: u64,
    /// The last applied index of the Raft log.
    pub log_index: u64,
    /// Ledger time.
    pub now: LedgerTime,
}

/// Selects whether a day that is given as a point in history means the start or the end of that
/// day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Edge {
    /// Before the day's first event.
    Opening,
    /// After the day's last event so far.
    Closing,
}

/// Returns the number of the last event at or before `moment`. The result is at most `end.event`. A
/// rejection reports `field` as the invalid field.
///
/// # Errors
/// Fails with `POSITION_AHEAD`, `POSITION_BEFORE_RECORDS` or `UNKNOWN_DAY` if the history does not
/// contain `moment`. Also fails if the history cannot be read.
pub fn through<S: Source>(
    source: &S,
    end: End,
    moment: Moment,
    edge: Edge,
    field: &str,
) -> Result<u64, S::Error> {
    let refuse = |reason, message| Err(Rejection::new(reason, field, message).into());
    match moment {
        Moment::Event(event) if event > end.event => {
            refuse(Reason::PositionAhead, messages::moment_event_ahead(event, end.event))
        }
        Moment::Event(event) => Ok(event),
        Moment::LogIndex(index) if index > end.log_index => {
            refuse(Reason::PositionAhead, messages::log_index_ahead(index, end.log_index))
        }
        Moment::LogIndex(index) => last_where(source, end.event, |event| event.log_index <= index),
        Moment::SettlementDay(date) => settlement_day(source, end, date, edge, field),
        Moment::Date(date) => {
            if day_number(date) > beijing_day_number(end.now) {
                let message = messages::date_ahead(date);
                return refuse(Reason::PositionAhead, message);
            }
            if end.event > 0 {
                let first = time_of(source, &source.event(1)?);
                if day_number(date) < beijing_day_number(first) {
                    let message = messages::before_first_event(date, first.0);
                    return refuse(Reason::PositionBeforeRecords, message);
                }
            }
            let until = match edge {
                Edge::Opening => beijing_midnight(date),
                Edge::Closing => beijing_day_end(date),
            };
            last_where(source, end.event, |event| time_of(source, event) < until)
        }
    }
}

/// Returns the time at which an event counts in queries by date.
pub(super) fn time_of<S: Source>(source: &S, event: &Event) -> LedgerTime {
    source.ledger(|ledger| ledger.corrected_time(event))
}

fn settlement_day<S: Source>(
    source: &S,
    end: End,
    date: Date,
    edge: Edge,
    field: &str,
) -> Result<u64, S::Error> {
    let dates: Vec<_> = source.ledger(|ledger| ledger.all_days().keys().copied().collect());
    let Ok(at) = dates.binary_search(&date) else {
        let message = messages::unknown_day(date);
        return Err(Rejection::new(Reason::UnknownDay, field, message).into());
    };
    let days = Days::new(source, &dates);
    let stretch = match edge {
        Edge::Opening => Some(at),
        Edge::Closing => days.next(Some(at)),
    };
    match stretch {
        Some(opening) => Ok(days.opening(Some(opening))?.saturating_sub(1).min(end.event)),
        None => Ok(end.event),
    }
}

/// Finds the last event for which `holds` is true, by binary search. `holds` must be true up to
/// some event and false after it.
fn last_where<S: Source>(
    source: &S,
    last: u64,
    holds: impl Fn(&Event) -> bool,
) -> Result<u64, S::Error> {
    let (mut known, mut beyond) = (0, last.saturating_add(1));
    while beyond.saturating_sub(known) > 1 {
        let middle = known.midpoint(beyond);
        if holds(&source.event(middle)?) {
            known = middle;
        } else {
            beyond = middle;
        }
    }
    Ok(known)
}
