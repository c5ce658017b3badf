//! A cache of the events that opened settlement days and that accepted or delivered their trades.
//!
//! Every statement needs these events for each of its days, and they are the same for all accounts.
//! Finding them in the database takes longer as the journal grows. An event never changes, so the
//! cache is never stale.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use registry_ledger::Date;
use registry_ledger::journal::{Event, EventKind, SettlementEvent, Subject};

/// The cache is emptied when it has this many events. They take about 15 MiB.
const EVENTS_LIMIT: usize = 32_768;
/// An event that lists more held trades or postings than this is not cached.
const LIST_LIMIT: usize = 8;

/// The cached events of one journal.
#[derive(Default)]
pub(crate) struct DayEvents(Mutex<Cached>);

#[derive(Default)]
struct Cached {
    events: BTreeMap<u64, Event>,
    openings: BTreeMap<Date, u64>,
    /// For the first trade of a range: the number of trades in the range, and the range's event.
    ranges: BTreeMap<Subject, (u64, u64)>,
}

impl DayEvents {
    /// Caches the event if it opened a day, or accepted or delivered a range of trades.
    pub(crate) fn offer(&self, event: &Event) {
        let (opened, range) = match event.what {
            EventKind::Settlement(SettlementEvent::DayOpened { date, .. }) => (Some(date), None),
            EventKind::Settlement(SettlementEvent::TradesAccepted {
                date,
                first_sequence,
                count,
                ..
            })
            | EventKind::Settlement(SettlementEvent::TradesSettled {
                date,
                first_sequence,
                count,
                ..
            }) => (None, Some((Subject::PlacesTaken(date, first_sequence), count))),
            EventKind::Settlement(SettlementEvent::TradesDelivered {
                date,
                first_sequence,
                count,
                ref held,
            }) if held.len() <= LIST_LIMIT => {
                (None, Some((Subject::PlacesTried(date, first_sequence), count)))
            }
            _ => return,
        };
        if event.postings.len() > LIST_LIMIT {
            return;
        }
        let mut cached = self.0.lock();
        if cached.events.len() >= EVENTS_LIMIT {
            *cached = Cached::default();
        }
        cached.openings.extend(opened.map(|date| (date, event.ordinal)));
        cached.ranges.extend(range.map(|(first, count)| (first, (count.into(), event.ordinal))));
        cached.events.insert(event.ordinal, event.clone());
    }

    pub(crate) fn event(&self, ordinal: u64) -> Option<Event> {
        self.0.lock().events.get(&ordinal).cloned()
    }

    /// Returns the number of the event that opened the day, if it is cached.
    pub(crate) fn opening(&self, date: Date) -> Option<u64> {
        self.0.lock().openings.get(&date).copied()
    }

    /// Returns the number of the cached event whose range includes the trade.
    pub(crate) fn covering(&self, trade: Subject) -> Option<u64> {
        let cached = self.0.lock();
        let (start, (count, event)) = cached.ranges.range(..=trade).next_back()?;
        match (*start, trade) {
            (Subject::PlacesTaken(on, first), Subject::PlacesTaken(date, sequence))
            | (Subject::PlacesTried(on, first), Subject::PlacesTried(date, sequence)) => {
                (on == date && sequence - first < *count).then_some(*event)
            }
            _ => None,
        }
    }

    pub(super) fn clear(&self) {
        *self.0.lock() = Cached::default();
    }
}

#[cfg(test)]
mod tests {
    use registry_ledger::LedgerTime;

    use super::*;

    fn day(of_month: u32) -> Date {
        Date::from_yyyymmdd(20_260_300 + of_month).expect("a date")
    }

    fn event(ordinal: u64, what: EventKind) -> Event {
        let (actor, postings) = (String::new(), Vec::new());
        Event {
            ordinal,
            log_index: 1,
            ledger_time: LedgerTime(0),
            actor,
            what,
            postings,
            salt: None,
        }
    }

    fn delivery(ordinal: u64, date: Date, first_sequence: u64, count: u32) -> Event {
        event(
            ordinal,
            EventKind::Settlement(SettlementEvent::TradesDelivered {
                date,
                first_sequence,
                count,
                held: Vec::new(),
            }),
        )
    }

    #[test]
    fn a_cached_range_covers_only_its_own_trades() {
        let cache = DayEvents::default();
        cache.offer(&event(
            5,
            EventKind::Settlement(SettlementEvent::DayOpened { date: day(2), topup_window_ms: 1 }),
        ));
        cache.offer(&delivery(7, day(2), 11, 10));
        let tried = |date, sequence| cache.covering(Subject::PlacesTried(date, sequence));
        assert_eq!([10, 11, 20, 21].map(|it| tried(day(2), it)), [None, Some(7), Some(7), None]);
        assert_eq!(tried(day(3), 11), None);
        assert_eq!(cache.covering(Subject::PlacesTaken(day(2), 11)), None);
        assert_eq!((cache.opening(day(2)), cache.opening(day(3))), (Some(5), None));
        assert_eq!(cache.event(7), Some(delivery(7, day(2), 11, 10)));
    }

    #[test]
    fn the_cache_does_not_grow_beyond_its_limit() {
        let cache = DayEvents::default();
        (1..=EVENTS_LIMIT as u64 + 1).for_each(|at| cache.offer(&delivery(at, day(2), at, 1)));
        let cached = cache.0.lock();
        assert_eq!((cached.events.len(), cached.ranges.len()), (1, 1));
    }
}
