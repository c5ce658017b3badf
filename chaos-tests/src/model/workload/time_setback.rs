//! The clock turns out to have been ahead, and two officers set ledger time back.

use registry_ledger::{ControlsCommand, LedgerTime};

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::beijing_midnight_ms;

impl Workload {
    /// Sets the clock back to some time since the last settlement day began, or rarely to an
    /// earlier time. Everything that was booked after that time then lies in the future.
    pub(super) fn time_setback(&mut self, model: &Model) -> Option<Asked> {
        let earliest_ms = beijing_midnight_ms(*model.days.keys().next_back()?);
        let clock_ms = match self.rng.below(10) {
            0 => earliest_ms - 10_000,
            1 => model.now.0 - 30_000,
            _ => self.rng.between(earliest_ms, model.now.0.max(earliest_ms)),
        };
        (self.clock_ms, self.jumped) = (clock_ms, true);
        // The model does not tell exactly when a response from the future expires, so only recent
        // requests are repeated from now on.
        self.sent.clear();
        self.forgetting_until = u64::MAX;
        let error_ms = if self.rng.chance(10) { self.rng.between(-4_000_000, 400_000) } else { 0 };
        let (stated, document) = (LedgerTime(clock_ms + error_ms), self.document());
        Some(self.decided(ControlsCommand::SetTimeBack { stated, document }))
    }
}
