//! Applies the events of the topic `instrument` to the auditor's books.

use super::{Auditor, without_check};
use crate::finding::CheckResult;
use crate::journal::event::{Event, EventKind};
use crate::settlement::day::State;

impl Auditor {
    pub(super) fn check_instrument_event(&mut self, event: &Event) -> CheckResult {
        let EventKind::InstrumentRegistered { instrument, reference_price_fen } = &event.what
        else {
            return Err(without_check(event));
        };
        self.books.register(*instrument, *reference_price_fen)?;
        // A day that is already open also accepts trades in the new instrument.
        if let Some(day) = self.day.as_mut().filter(|day| day.state == State::Open) {
            day.last_closes_fen.insert(*instrument, *reference_price_fen);
        }
        Ok(())
    }
}
