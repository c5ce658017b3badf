//! Counts the bytes of each caller's stored responses, so that a node can stop a faulty program
//! before it fills the disks. No rule depends on these counts.

use std::collections::{BTreeMap, VecDeque};

use super::ANSWER_RETENTION_MS;
use crate::base::calendar::DAY_MS;
use crate::base::types::LedgerTime;
use crate::ledger::Ledger;

/// Responses are counted in periods of one day.
const PERIOD_MS: i64 = DAY_MS;

/// The bytes that each caller has stored.
///
/// A response stops counting by its age, and not when it is removed. Removing a large backlog takes
/// many commands, and a stopped caller sends none.
#[derive(Clone, Debug, Default)]
pub(crate) struct Usage {
    /// For each actor, the periods with responses and their bytes, oldest first.
    by_actor: BTreeMap<Box<str>, VecDeque<(i64, u64)>>,
    /// The latest period in which old periods were dropped.
    tidied: i64,
    /// The bytes of all actors in all periods that are not dropped.
    total: u64,
}

fn period_of(time: LedgerTime) -> i64 {
    time.0.div_euclid(PERIOD_MS)
}

/// Returns whether the responses of a period count at `now`. The future does not count, because it
/// exists only after ledger time was set back.
fn counts(period: i64, now: LedgerTime) -> bool {
    let oldest = LedgerTime(now.0.saturating_sub(ANSWER_RETENTION_MS));
    (period_of(oldest)..=period_of(now)).contains(&period)
}

fn sum<'a>(periods: impl Iterator<Item = &'a (i64, u64)>) -> u64 {
    periods.map(|(_, bytes)| *bytes).fold(0, u64::saturating_add)
}

fn current_sum(periods: &VecDeque<(i64, u64)>, now: LedgerTime) -> u64 {
    sum(periods.iter().filter(|(period, _)| counts(*period, now)))
}

impl Usage {
    pub(crate) fn add(&mut self, actor: &str, at: LedgerTime, bytes: usize) {
        let (period, bytes) = (period_of(at), bytes as u64);
        if period != self.tidied {
            self.tidy(at);
        }
        self.total = self.total.saturating_add(bytes);
        let Some(periods) = self.by_actor.get_mut(actor) else {
            self.by_actor.insert(actor.into(), [(period, bytes)].into());
            return;
        };
        match periods.back_mut() {
            Some((last, sum)) if *last == period => *sum = sum.saturating_add(bytes),
            _ => periods.push_back((period, bytes)),
        }
    }

    #[cold]
    fn tidy(&mut self, now: LedgerTime) {
        self.by_actor.retain(|_, periods| {
            periods.retain(|(period, _)| counts(*period, now));
            !periods.is_empty()
        });
        (self.tidied, self.total) = (period_of(now), sum(self.by_actor.values().flatten()));
    }
}

impl Ledger {
    /// Returns the bytes of an actor's responses of the 30 days before `now`. In an idle registry,
    /// `now` can be far ahead of ledger time.
    #[must_use]
    pub fn response_bytes(&self, actor: &str, now: LedgerTime) -> u64 {
        let periods = self.answers.usage.by_actor.get(actor);
        periods.map_or(0, |periods| current_sum(periods, now.max(self.now())))
    }

    /// Returns each actor whose [`Self::response_bytes`] are at least `bytes`, with that size.
    #[must_use]
    pub fn heavy_callers(&self, bytes: u64, now: LedgerTime) -> BTreeMap<String, u64> {
        let Usage { by_actor, total, .. } = &self.answers.usage;
        if *total < bytes {
            return BTreeMap::new();
        }
        let now = now.max(self.now());
        let sizes = by_actor.iter().map(|(actor, periods)| (actor, current_sum(periods, now)));
        let heavy = sizes.filter(|(_, size)| *size >= bytes);
        heavy.map(|(actor, size)| (actor.to_string(), size)).collect()
    }
}
