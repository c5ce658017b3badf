//! The time of an event by three clocks, so that no decision depends on a single clock.

pub const DAY_MS: i64 = 86_400_000;

/// Returns the middle value, or the lower of the two middle values.
pub fn median(values: impl IntoIterator<Item = i64>) -> Option<i64> {
    let mut values: Vec<i64> = values.into_iter().collect();
    values.sort_unstable();
    values.get(values.len().checked_sub(1)? / 2).copied()
}

/// What each clock showed at one event, in Unix milliseconds.
#[derive(Clone, Copy, Debug, Default)]
pub struct Times {
    pub node: Option<i64>,
    /// The clock of the machine that ran `registryctl`. Records of the release `bbe6f6ea` lack it.
    pub writer: Option<i64>,
    /// The store's clock. This time is not signed, and it changes when a bucket is copied.
    pub store: Option<i64>,
}

impl Times {
    /// A function for each clock that selects its time.
    pub(super) const CLOCKS: [fn(&Self) -> Option<i64>; 3] =
        [|times| times.node, |times| times.writer, |times| times.store];

    /// Returns the median, which one wrong clock cannot move beyond the other two clocks. With only
    /// two clocks, it is the earlier time, so that an archive never seems newer than it is.
    pub fn agreed_ms(&self) -> i64 {
        median(Self::CLOCKS.iter().filter_map(|clock| clock(self))).unwrap_or_default()
    }

    /// Returns whether every clock that timed both events puts this event more than `margin_ms`
    /// before `later`. Returns `false` if no clock timed both events.
    pub fn precedes(&self, later: &Self, margin_ms: i64) -> bool {
        let gaps = Self::CLOCKS.iter().filter_map(|clock| clock(later)?.checked_sub(clock(self)?));
        gaps.min().is_some_and(|gap_ms| gap_ms > margin_ms)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Returns the times of an event at `ms`, where the clock with this number is off by `error_ms`.
    pub(crate) fn with_error(ms: i64, clock: usize, error_ms: i64) -> Times {
        let shown = |number| Some(if number == clock { ms + error_ms } else { ms });
        Times { node: shown(0), writer: shown(1), store: shown(2) }
    }

    #[test]
    fn one_wrong_clock_neither_moves_an_event_nor_makes_it_old() {
        for (clock, error_ms) in (0..3).flat_map(|clock| [(clock, -DAY_MS), (clock, DAY_MS)]) {
            let (wrong, right) = (with_error(5, clock, error_ms), with_error(5, clock, 0));
            assert_eq!(wrong.agreed_ms(), 5);
            assert!(Times { writer: None, ..wrong }.agreed_ms() <= 5);
            assert!(!wrong.precedes(&right, 0) && !right.precedes(&wrong, 0));
        }
        assert!(with_error(1, 0, 0).precedes(&with_error(3, 0, 0), 1));
        assert!(!Times::default().precedes(&with_error(3, 0, 0), 1));
    }
}
