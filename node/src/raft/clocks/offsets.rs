//! The measured offsets between this node's clock and its peers' clocks, and the handling of a slow
//! clock.
//!
//! A leader with a slow clock cannot move ledger time backwards. It only stalls ledger time, so
//! deadlines expire late. Such a leader therefore keeps leading until it can transfer to a node
//! whose clock agrees with a majority.
//!
//! A clock counts as slow only if more than half of all voters are ahead of it, with unreachable
//! voters included in the total. Otherwise two halves of the cluster would pass leadership back and
//! forth indefinitely.

use std::collections::{BTreeMap, BTreeSet};

/// How far this node's clock is ahead of or behind a peer's clock. Both values are lower bounds,
/// because the peer read its clock at an unknown moment of the round trip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::raft) struct ClockOffset {
    pub(in crate::raft) ahead_ms: i64,
    pub(in crate::raft) behind_ms: i64,
}

impl ClockOffset {
    /// Computes the offset between two clocks. The peer's clock showed `other_ms` while this node's
    /// clock was between `asked_ms` and `asked_ms + took_ms`.
    pub(in crate::raft) fn found(asked_ms: i64, took_ms: i64, other_ms: i64) -> Self {
        let ahead_ms = asked_ms.saturating_sub(other_ms);
        let behind_ms = other_ms.saturating_sub(asked_ms).saturating_sub(took_ms);
        Self { ahead_ms, behind_ms }
    }

    /// Estimates how far the peer's clock is ahead of this node's clock.
    fn other_ms(self) -> i64 {
        self.behind_ms.saturating_sub(self.ahead_ms) / 2
    }
}

/// The clock offset from each node's latest response.
#[derive(Debug, Default)]
pub(in crate::raft) struct Offsets {
    of_nodes: BTreeMap<u64, ClockOffset>,
    /// The voters, including this node if it is a voter.
    voters: BTreeSet<u64>,
}

impl Offsets {
    pub(in crate::raft) fn found(&mut self, node_id: u64, apart: ClockOffset) {
        self.of_nodes.insert(node_id, apart);
    }

    /// Sets the voters with whose clocks this node's clock is compared.
    pub(in crate::raft) fn vote(&mut self, voters: &BTreeSet<u64>) {
        self.voters.clone_from(voters);
    }

    /// Discards the clock offsets of nodes that did not respond in the latest comparison, because
    /// those offsets are stale.
    pub(in crate::raft) fn keep(&mut self, answered: impl Fn(u64) -> bool) {
        self.of_nodes.retain(|id, _| answered(*id));
    }

    pub(in crate::raft) fn of(&self, node_id: u64) -> Option<ClockOffset> {
        self.of_nodes.get(&node_id).copied()
    }

    fn is_most(&self, count: usize) -> bool {
        count * 2 > self.voters.len()
    }

    /// Returns a lower bound on how far this clock is behind a majority of the voters, or `None`
    /// unless that bound exceeds `limit_ms`.
    pub(in crate::raft) fn behind_ms(&self, limit_ms: i64) -> Option<i64> {
        let found = self.voters.iter().filter_map(|id| self.of(*id));
        let mut behind: Vec<i64> =
            found.map(|apart| apart.behind_ms).filter(|by| *by > limit_ms).collect();
        behind.sort_unstable_by(|one, other| other.cmp(one));
        if !self.is_most(behind.len()) {
            return None;
        }
        behind.get(self.voters.len() / 2).copied()
    }

    /// Returns whether a node's clock agrees with a majority of the voters. `own` is this node's
    /// id.
    pub(in crate::raft) fn agrees_with_most(&self, node_id: u64, own: u64, limit_ms: i64) -> bool {
        self.are_most(node_id, own, |later_ms| later_ms.abs() <= limit_ms)
    }

    /// Returns whether a node's clock is behind a majority of the voters.
    pub(in crate::raft) fn is_behind_most(&self, node_id: u64, own: u64, limit_ms: i64) -> bool {
        self.are_most(node_id, own, |later_ms| later_ms > limit_ms)
    }

    /// Returns whether `fits` is true for a majority of the voters. `fits` receives the number of
    /// ms by which a voter's clock is ahead of the clock of `node_id`.
    fn are_most(&self, node_id: u64, own: u64, fits: impl Fn(i64) -> bool) -> bool {
        let later = |id: &u64| match *id == own {
            true => Some(0),
            false => self.of(*id).map(ClockOffset::other_ms),
        };
        let Some(its) = later(&node_id) else { return false };
        let others = self.voters.iter().filter_map(later);
        self.is_most(others.filter(|other| fits(other.saturating_sub(its))).count())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT_MS: i64 = 10_000;
    const OWN: u64 = 11;

    /// Builds the clock offsets that node 11 has measured. Each value says how far another voter's
    /// clock is ahead of node 11's clock, and `None` means unknown.
    fn offsets(later_ms: &[Option<i64>]) -> Offsets {
        let mut offsets = Offsets::default();
        let others = (12..).zip(later_ms);
        offsets.vote(&others.clone().map(|(id, _)| id).chain([OWN]).collect());
        for (id, later) in others {
            if let Some(later) = later {
                offsets.found(id, ClockOffset::found(5_000_000, 40, 5_000_020 + later));
            }
        }
        offsets
    }

    #[test]
    fn an_answer_that_took_long_puts_no_clock_off() {
        let apart = ClockOffset::found(1_000, 900, 1_450);
        assert!(apart.ahead_ms < 0 && apart.behind_ms < 0, "{apart:?}");
        assert_eq!(ClockOffset::found(1_000, 100, 61_000).behind_ms, 59_900);
    }

    #[test]
    fn a_clock_is_behind_when_more_than_half_of_all_voters_are_ahead_of_it() {
        const FAR: Option<i64> = Some(600_000);
        const SAME: Option<i64> = Some(0);
        let rows: [(&[Option<i64>], bool); 7] = [
            (&[FAR; 5], true),
            (&[FAR, FAR, FAR, FAR, None], true),
            (&[SAME, FAR, FAR, FAR, FAR], true),
            // The clocks of the two cities disagree, and neither city has a majority, so neither
            // counts as wrong.
            (&[SAME, SAME, FAR, FAR, FAR], false),
            (&[SAME, None, FAR, FAR, FAR], false),
            (&[FAR, FAR], true),
            (&[Some(LIMIT_MS); 5], false),
        ];
        for (later_ms, is_behind) in rows {
            let found = offsets(later_ms).behind_ms(LIMIT_MS);
            assert_eq!(found.is_some(), is_behind, "{later_ms:?}: {found:?}");
        }
        let apart = offsets(&[Some(90_000), Some(20_000), Some(30_000), Some(40_000), None]);
        let least = apart.behind_ms(LIMIT_MS).expect("most are ahead of it");
        assert!((19_900..=20_000).contains(&least), "{least}");
    }

    #[test]
    fn only_who_agrees_with_most_is_worth_the_leadership() {
        let one_runs_ahead = offsets(&[Some(600_000), Some(600_100), Some(90_000_000)]);
        let agrees = |offsets: &Offsets, id| offsets.agrees_with_most(id, OWN, LIMIT_MS);
        assert!(!agrees(&one_runs_ahead, 12), "two of four");
        let of_six = offsets(&[Some(600_000), Some(600_100), Some(600_200), Some(599_000), None]);
        assert!(agrees(&of_six, 12) && !agrees(&of_six, OWN) && !agrees(&of_six, 16));
        let is_behind = |offsets: &Offsets, id| offsets.is_behind_most(id, OWN, LIMIT_MS);
        assert!(is_behind(&of_six, OWN) && !is_behind(&of_six, 12));
        let one_is_behind = offsets(&[Some(-600_000), Some(0), Some(0), Some(0), Some(0)]);
        assert!(is_behind(&one_is_behind, 12) && !is_behind(&one_is_behind, OWN));
        let all_differ = offsets(&[Some(100_000), Some(200_000), Some(300_000), Some(400_000)]);
        assert!(all_differ.behind_ms(LIMIT_MS).is_some());
        assert!((12..16).all(|id| !agrees(&all_differ, id)), "nobody can tell: nothing moves");
    }
}
