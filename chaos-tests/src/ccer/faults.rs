//! What goes wrong with a call to the reference registry. The seed decides it for the first
//! call, the second, and so on.

use std::time::Duration;

use crate::market::mix;

/// How the calls fare; by default all well.
#[derive(Clone, Copy, Debug, Default)]
pub struct Faults {
    /// No call is looked at.
    pub is_down: bool,
    /// Of a hundred calls so many meet a fault, each kind as often.
    pub percent: u64,
    /// The longest that a message is late, or that its copy follows it.
    pub longest_delay: Duration,
}

impl Faults {
    pub const DOWN: Self = Self { is_down: true, percent: 0, longest_delay: Duration::ZERO };
}

/// How many calls met each fault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FaultCounts {
    pub while_down: u64,
    pub requests_lost: u64,
    pub answers_lost: u64,
    pub repeated: u64,
    pub late: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Down,
    RequestLost,
    AnswerLost,
    /// Carried out now, and again after so long. A list has what was acknowledged, too.
    Repeated(Duration),
    RequestLate(Duration),
    AnswerLate(Duration),
}

#[derive(Debug)]
pub(super) struct Dice {
    pub(super) faults: Faults,
    pub(super) counts: FaultCounts,
    position: u64,
}

impl Dice {
    pub(super) fn new(seed: u64) -> Self {
        Self { faults: Faults::default(), counts: FaultCounts::default(), position: mix(seed) }
    }

    /// The next call's fault.
    pub(super) fn throw(&mut self) -> Option<Fault> {
        if self.faults.is_down {
            self.counts.while_down += 1;
            return Some(Fault::Down);
        }
        if self.below(100) >= self.faults.percent {
            return None;
        }
        let delay = self.faults.longest_delay * u32::try_from(self.below(101)).unwrap_or(0) / 100;
        let (fault, count) = match self.below(8) {
            0 | 1 => (Fault::RequestLost, &mut self.counts.requests_lost),
            2 | 3 => (Fault::AnswerLost, &mut self.counts.answers_lost),
            4 | 5 => (Fault::Repeated(delay), &mut self.counts.repeated),
            6 => (Fault::RequestLate(delay), &mut self.counts.late),
            _ => (Fault::AnswerLate(delay), &mut self.counts.late),
        };
        *count += 1;
        Some(fault)
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.position = self.position.wrapping_add(1);
        (mix(self.position) >> 16) % bound
    }
}
