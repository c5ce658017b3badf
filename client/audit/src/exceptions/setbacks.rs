//! Corrects the times of events that were recorded while ledger time was ahead.

use std::collections::BTreeMap;

use crate::journal::event::{Event, EventKind};

/// The setbacks of ledger time that a report has met, as the new time by event number.
///
/// An event counts at the latest at the time of any later setback. The report learns of a setback
/// only after the events before it, so it must then read those events again.
#[derive(Debug, Default)]
pub(super) struct Setbacks(BTreeMap<u64, i64>);

impl Setbacks {
    /// Records the event if it is a setback, and returns whether that setback was unknown.
    pub(super) fn learn(&mut self, event: &Event) -> bool {
        matches!(event.what, EventKind::TimeSetBack { .. })
            && self.0.insert(event.number, event.ledger_time_ms).is_none()
    }

    /// Returns the event with the time at which it counts.
    pub(super) fn correct(&self, mut event: Event) -> Event {
        for (_, time_ms) in self.0.range(event.number..) {
            event.ledger_time_ms = event.ledger_time_ms.min(*time_ms);
        }
        event
    }
}
