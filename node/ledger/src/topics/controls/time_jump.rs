//! A jump of ledger time delays the expiry of stored responses.
//!
//! The ledger cannot tell a long outage from a wrong clock. Without the delay, a clock that is a
//! year ahead would make it forget every request id, and a retry would be booked twice.

use super::record;
use crate::base::calendar::DAY_MS;
use crate::base::encoding::stored::stored_struct;
use crate::base::types::LedgerTime;
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// A longer step between two commands is a jump. No holiday of the market is this long.
const JUMP_THRESHOLD_MS: i64 = 14 * DAY_MS;
/// How long a jump does not count. Officers have this time to set ledger time back.
const EXPIRY_DELAY_MS: i64 = 7 * DAY_MS;

/// The latest jump of ledger time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct TimeJump {
    from: LedgerTime,
    to: LedgerTime,
}

stored_struct!(TimeJump: from, to);

impl Ledger {
    /// Records a jump, if ledger time is about to advance that far to `to`.
    pub(crate) fn note_time_jump(&mut self, to: LedgerTime) {
        let from = self.now();
        if to.0.saturating_sub(from.0) > JUMP_THRESHOLD_MS
            && !self.replays(OldRule::JumpsExpireResponses)
        {
            self.put(record::TimeJump(), TimeJump { from, to });
        }
    }

    /// Forgets the latest jump, because a setback has undone it.
    pub(super) fn clear_time_jump(&mut self) {
        self.put(record::TimeJump(), TimeJump::default());
    }

    /// Returns the time at which the age of a stored response is measured.
    pub(crate) fn response_expiry_time(&self) -> LedgerTime {
        let TimeJump { from, to } = *self.controls.time_jump;
        let delay = to.0..to.0.saturating_add(EXPIRY_DELAY_MS);
        if from < to && delay.contains(&self.now().0) { from } else { self.now() }
    }
}
