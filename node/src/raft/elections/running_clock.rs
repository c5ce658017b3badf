//! A clock that stands still while this process gets no processor time.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// How often [`RunningClock::tick`] must be called.
pub(super) const TICK_INTERVAL: Duration = Duration::from_millis(50);
/// If no tick arrives within this time, the process counts as stalled until the next tick.
const STALL_TIMEOUT: Duration = Duration::from_millis(100);
/// The number of stalls that are remembered. Older stalls count as running time.
const STALLS_LIMIT: usize = 256;

/// Measures running time, which is elapsed time without the periods in which the process stalled.
pub(super) struct RunningClock(Mutex<Ticks>);

struct Ticks {
    latest: Instant,
    stalls: VecDeque<Range<Instant>>,
}

impl Ticks {
    /// Returns the stall since the latest tick. The range is empty if the process is not stalled.
    fn current_stall(&self) -> Range<Instant> {
        self.latest + STALL_TIMEOUT..Instant::now()
    }
}

impl RunningClock {
    pub(super) fn new() -> Self {
        Self(Mutex::new(Ticks { latest: Instant::now(), stalls: VecDeque::new() }))
    }

    pub(super) fn tick(&self) {
        let mut ticks = self.0.lock();
        let stall = ticks.current_stall();
        ticks.latest = stall.end;
        if !stall.is_empty() {
            if ticks.stalls.len() == STALLS_LIMIT {
                ticks.stalls.pop_front();
            }
            ticks.stalls.push_back(stall);
        }
    }

    /// Returns the running time since `start`.
    ///
    /// After a stall, other tasks may run before the task that ticks. The result therefore also
    /// excludes a stall that no tick has recorded yet.
    pub(super) fn since(&self, start: Instant) -> Duration {
        let ticks = self.0.lock();
        let current = ticks.current_stall();
        let stalls = ticks.stalls.iter().chain([&current]);
        let stalled =
            stalls.map(|stall| stall.end.saturating_duration_since(stall.start.max(start)));
        current.end.saturating_duration_since(start).saturating_sub(stalled.sum())
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_stall_is_not_running_time_before_or_after_the_next_tick() {
        let (clock, start) = (RunningClock::new(), Instant::now());
        for _ in 0..10 {
            advance(TICK_INTERVAL).await;
            clock.tick();
        }
        assert_eq!(clock.since(start), 10 * TICK_INTERVAL);

        advance(Duration::from_secs(5)).await;
        assert_eq!(clock.since(start), 10 * TICK_INTERVAL + STALL_TIMEOUT);
        clock.tick();
        let resumed = Instant::now();
        advance(TICK_INTERVAL).await;
        assert_eq!(clock.since(start), 11 * TICK_INTERVAL + STALL_TIMEOUT);
        assert_eq!(clock.since(resumed), TICK_INTERVAL);
    }
}
