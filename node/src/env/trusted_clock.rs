//! The node's trusted time, which follows the wall clock but ignores a large step of that clock.
//!
//! The steady clock counts the time since the boot, and nobody can set it. The difference between
//! the wall clock and the steady clock (the offset) is therefore almost constant. A node records
//! the offset once its clock is confirmed (see `raft::clocks::trust`). While the offset differs from
//! the recorded offset by more than a limit, the node holds: its time is the last trusted time plus
//! the steady time that has passed since.
//!
//! The recorded offset moves towards the actual offset only as fast as a quartz can drift. Many
//! small steps, or a fast slew, therefore add up and cause a hold too.

use std::time::{SystemTime, UNIX_EPOCH};

use parking_lot::Mutex;
use rustix::time::{ClockId, clock_gettime};

/// The recorded offset moves by at most 1 ms in this time, or 86 s in a day. A quartz drifts by a
/// few seconds in a day.
const DRIFT_INTERVAL_MS: i64 = 1_000;

/// The wall clock and the steady clock at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockReading {
    /// The wall clock, in ms since 1970-01-01 UTC.
    pub wall_ms: i64,
    /// The steady clock, in ms since an arbitrary moment.
    pub steady_ms: i64,
}

impl ClockReading {
    /// Reads the clocks of the real machine.
    ///
    /// The steady clock is based on `CLOCK_MONOTONIC_RAW`, because a time daemon slews the usual
    /// monotonic clock together with the wall clock. That would hide a wrong time source, which
    /// chrony follows by up to two hours in a day. The time in which the machine was suspended is
    /// added, so that waking up is not a step.
    pub(super) fn of_machine() -> Self {
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let [boot_ns, monotonic_ns, raw_ns] =
            [ClockId::Boottime, ClockId::Monotonic, ClockId::MonotonicRaw].map(|id| {
                let time = clock_gettime(id);
                time.tv_sec * 1_000_000_000 + time.tv_nsec
            });
        Self {
            wall_ms: i64::try_from(since.as_millis()).unwrap_or(i64::MAX),
            steady_ms: (boot_ns - monotonic_ns + raw_ns) / 1_000_000,
        }
    }

    /// Returns how far the wall clock is ahead of the steady clock.
    pub(crate) fn offset_ms(self) -> i64 {
        self.wall_ms.saturating_sub(self.steady_ms)
    }
}

/// The record against which a node checks its wall clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reference {
    /// The largest deviation from `expected_offset_ms` that the trusted time follows.
    pub(crate) limit_ms: i64,
    /// The recorded offset.
    pub(crate) expected_offset_ms: i64,
    /// The latest offset that was within the limit.
    pub(crate) trusted_offset_ms: i64,
    /// The steady time up to which drift has been allowed for.
    pub(crate) steady_ms: i64,
}

impl Reference {
    /// Follows the wall clock if it is within the limit, and returns the trusted time.
    fn follow(&mut self, reading: ClockReading) -> i64 {
        let drift_ms = (reading.steady_ms - self.steady_ms).max(0) / DRIFT_INTERVAL_MS;
        self.steady_ms += drift_ms * DRIFT_INTERVAL_MS;
        let deviation_ms = reading.offset_ms().saturating_sub(self.expected_offset_ms);
        let is_within = deviation_ms.saturating_abs() - drift_ms <= self.limit_ms;
        #[cfg(feature = "planted")]
        let is_within = is_within || crate::planted::is(crate::planted::Bug::SharedStepFollowed);
        if is_within {
            self.expected_offset_ms += deviation_ms.clamp(-drift_ms, drift_ms);
            self.trusted_offset_ms = reading.offset_ms();
            #[cfg(feature = "planted")]
            if crate::planted::is(crate::planted::Bug::SlewFollowed) {
                self.expected_offset_ms = reading.offset_ms();
            }
        }
        reading.steady_ms.saturating_add(self.trusted_offset_ms)
    }
}

/// A node's time at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TrustedTime {
    /// The trusted time, in ms since 1970-01-01 UTC.
    pub(crate) now_ms: i64,
    pub(crate) reading: ClockReading,
    /// Whether the node has a reference. Without a reference, the time is the wall clock's time.
    pub(crate) is_confirmed: bool,
    /// How far the trusted time is ahead of the time that the recorded offset gives.
    pub(crate) deviation_ms: i64,
}

impl TrustedTime {
    /// Returns how far the wall clock is ahead of the trusted time. It is 0 unless the node holds.
    pub(crate) fn step_ms(self) -> i64 {
        self.reading.wall_ms.saturating_sub(self.now_ms)
    }
}

/// The trusted clock of one node's process.
#[derive(Debug, Default)]
pub struct TrustedClock(Mutex<Option<Reference>>);

impl TrustedClock {
    pub(super) const fn unconfirmed() -> Self {
        Self(Mutex::new(None))
    }

    pub(super) fn time(&self, reading: ClockReading) -> TrustedTime {
        let followed = self.0.lock().as_mut().map(|it| {
            (it.follow(reading), it.trusted_offset_ms.saturating_sub(it.expected_offset_ms))
        });
        let (now_ms, deviation_ms) = followed.unwrap_or((reading.wall_ms, 0));
        TrustedTime { now_ms, reading, is_confirmed: followed.is_some(), deviation_ms }
    }

    pub(crate) fn reference(&self) -> Option<Reference> {
        *self.0.lock()
    }

    pub(crate) fn set_reference(&self, reference: Reference) {
        *self.0.lock() = Some(reference);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT_MS: i64 = 60_000;
    const HOUR_MS: i64 = 3_600_000;
    const BOOT_MS: i64 = 1_800_000_000_000;

    fn confirmed() -> TrustedClock {
        let clock = TrustedClock::unconfirmed();
        clock.set_reference(Reference {
            limit_ms: LIMIT_MS,
            expected_offset_ms: BOOT_MS,
            trusted_offset_ms: BOOT_MS,
            steady_ms: 0,
        });
        clock
    }

    /// Returns the error of the trusted time, when the wall clock has the error `wrong_ms`.
    fn error_ms(clock: &TrustedClock, steady_ms: i64, wrong_ms: i64) -> i64 {
        let true_ms = BOOT_MS + steady_ms;
        clock.time(ClockReading { wall_ms: true_ms + wrong_ms, steady_ms }).now_ms - true_ms
    }

    #[test]
    fn a_large_step_is_ignored_until_the_wall_clock_returns() {
        for step_ms in [LIMIT_MS + 1_000, -LIMIT_MS - 1_000, 7_200 * HOUR_MS, -BOOT_MS] {
            let clock = confirmed();
            assert_eq!(error_ms(&clock, 0, 700), 700, "a small correction is followed");
            for second in 1..7_200 {
                assert_eq!(error_ms(&clock, second * 1_000, step_ms), 700, "{step_ms}");
            }
            assert_eq!(error_ms(&clock, 2 * HOUR_MS, -30), -30, "{step_ms}");
        }
    }

    #[test]
    fn many_small_steps_and_a_fast_slew_add_up_to_a_hold() {
        // The first clock steps by 9 s every minute. The second is slewed at chrony's top speed.
        for (interval_ms, step_ms) in [(60_000, 9_000), (120, 10)] {
            let clock = confirmed();
            for count in 1..HOUR_MS / interval_ms {
                let error_ms = error_ms(&clock, count * interval_ms, count * step_ms);
                assert!(error_ms <= LIMIT_MS + 1_000, "{error_ms} ms after {count} steps");
            }
        }
    }

    #[test]
    fn the_correction_of_a_poor_quartz_is_followed_for_a_year() {
        let clock = confirmed();
        for hour in 0..365 * 24 {
            let corrected_ms = hour * HOUR_MS / 2_000;
            assert_eq!(error_ms(&clock, hour * HOUR_MS, corrected_ms), corrected_ms);
        }
    }

    #[test]
    fn an_unconfirmed_clock_follows_every_step() {
        let clock = TrustedClock::unconfirmed();
        assert_eq!(
            [8 * HOUR_MS, 0].map(|wrong_ms| error_ms(&clock, 5, wrong_ms)),
            [8 * HOUR_MS, 0]
        );
    }
}
