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

use registry_proto::peer::ClockTrust;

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
    pub(super) fn other_ms(self) -> i64 {
        self.behind_ms.saturating_sub(self.ahead_ms) / 2
    }
}

/// A peer's clock, according to its latest response.
#[derive(Clone, Copy, Debug)]
pub(super) struct PeerClock {
    /// How far the peer's trusted time is ahead of this node's trusted time.
    pub(super) later_ms: i64,
    /// How far the peer's wall clock is ahead of the peer's trusted time.
    pub(super) step_ms: i64,
    /// How far the peer's trusted time is ahead of the peer's reference.
    pub(super) deviation_ms: i64,
    pub(super) trust: ClockTrust,
}

impl PeerClock {
    /// Returns how far the peer's reference is ahead of this node's trusted time.
    pub(super) fn reference_ms(self) -> i64 {
        self.later_ms.saturating_sub(self.deviation_ms)
    }
}

/// The clock offset from each node's latest response.
#[derive(Debug, Default)]
pub(in crate::raft) struct Offsets {
    of_nodes: BTreeMap<u64, ClockOffset>,
    clocks: BTreeMap<u64, PeerClock>,
    /// The voters, including this node if it is a voter.
    voters: BTreeSet<u64>,
}

impl Offsets {
    pub(in crate::raft) fn found(&mut self, node_id: u64, apart: ClockOffset) {
        self.of_nodes.insert(node_id, apart);
    }

    pub(super) fn describe(&mut self, node_id: u64, clock: PeerClock) {
        self.clocks.insert(node_id, clock);
    }

    /// Returns the clocks of the other voters that responded.
    pub(super) fn voting_peers(&self) -> Vec<PeerClock> {
        self.voters.iter().filter_map(|id| self.clocks.get(id).copied()).collect()
    }

    /// Returns whether a node ignores a step of its wall clock.
    pub(super) fn is_holding(&self, node_id: u64) -> bool {
        self.clocks.get(&node_id).is_some_and(|clock| clock.step_ms != 0)
    }

    /// Returns the offset from a node's clock, unless the downtime guard blocks that node. A blocked
    /// node cannot lead, so it must not make a correct leader look slow.
    fn of_unblocked(&self, node_id: u64) -> Option<ClockOffset> {
        let trust = self.clocks.get(&node_id).map(|clock| clock.trust);
        self.of(node_id).filter(|_| trust != Some(ClockTrust::Blocked))
    }

    /// Sets the voters with whose clocks this node's clock is compared.
    pub(in crate::raft) fn vote(&mut self, voters: &BTreeSet<u64>) {
        self.voters.clone_from(voters);
    }

    /// Discards the clock offsets of nodes that did not respond in the latest comparison, because
    /// those offsets are stale.
    pub(in crate::raft) fn keep(&mut self, answered: impl Fn(u64) -> bool) {
        self.of_nodes.retain(|id, _| answered(*id));
        self.clocks.retain(|id, _| answered(*id));
    }

    pub(in crate::raft) fn of(&self, node_id: u64) -> Option<ClockOffset> {
        self.of_nodes.get(&node_id).copied()
    }

    pub(super) fn is_most(&self, count: usize) -> bool {
        count * 2 > self.voters.len()
    }

    /// Returns whether the node `own` and `count` other voters are a majority of the voters.
    pub(super) fn is_most_with(&self, own: u64, count: usize) -> bool {
        self.is_most(count + usize::from(self.voters.contains(&own)))
    }

    /// Returns how far a time is ahead of the clocks of a majority of the voters, or `None` if no
    /// majority has responded. The time is `lead_ms` ahead of the clock of this node, `own`.
    pub(super) fn lead_over_most_ms(&self, lead_ms: i64, own: u64) -> Option<i64> {
        let mut later: Vec<i64> = self.voting_peers().iter().map(|peer| peer.later_ms).collect();
        later.extend(self.voters.contains(&own).then_some(0));
        later.sort_unstable();
        later.get(self.voters.len() / 2).map(|later_ms| lead_ms.saturating_sub(*later_ms))
    }

    /// Returns a lower bound on how far this clock is behind a majority of the voters in `group`, or
    /// `None` unless that bound exceeds `limit_ms`. A single voter is not a group.
    pub(super) fn behind_group_ms(
        &self,
        group: impl Iterator<Item = u64>,
        limit_ms: i64,
    ) -> Option<i64> {
        let voters: Vec<u64> = group.filter(|id| self.voters.contains(id)).collect();
        let found = voters.iter().filter_map(|id| self.of_unblocked(*id));
        let mut behind: Vec<i64> = found.map(|apart| apart.behind_ms).collect();
        behind.sort_unstable_by(|one, other| other.cmp(one));
        behind.get((voters.len() / 2).max(1)).copied().filter(|by_ms| *by_ms > limit_ms)
    }

    /// Returns a lower bound on how far this clock is behind a majority of the voters, or `None`
    /// unless that bound exceeds `limit_ms`.
    pub(in crate::raft) fn behind_ms(&self, limit_ms: i64) -> Option<i64> {
        self.behind_group_ms(self.voters.iter().copied(), limit_ms)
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
            false => self.of_unblocked(*id).map(ClockOffset::other_ms),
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
                let trust = ClockTrust::Confirmed;
                offsets.describe(
                    id,
                    PeerClock { later_ms: *later, step_ms: 0, deviation_ms: 0, trust },
                );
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
    fn a_city_that_is_behind_notices_it_without_a_majority() {
        const FAR: Option<i64> = Some(600_000);
        let behind_city = |later_ms: [Option<i64>; 3]| {
            let all = offsets(&[&[Some(0), Some(0)], &later_ms[..]].concat());
            all.behind_group_ms(14..=16, LIMIT_MS).is_some()
        };
        assert!(behind_city([FAR; 3]) && behind_city([FAR, None, FAR]));
        assert!(!behind_city([FAR, Some(0), Some(0)]) && !behind_city([FAR, None, None]));
        assert_eq!(offsets(&[Some(0), FAR]).behind_group_ms(13..=13, LIMIT_MS), None, "a witness");
    }

    #[test]
    fn ledger_time_is_ahead_only_if_it_leads_a_majority_of_the_clocks() {
        let lead = |later_ms: &[Option<i64>]| offsets(later_ms).lead_over_most_ms(600_000, OWN);
        assert_eq!(lead(&[]), Some(600_000));
        assert_eq!(lead(&[Some(0), Some(900_000)]), Some(600_000), "one fast clock hides nothing");
        assert_eq!(lead(&[Some(600_000), Some(600_000)]), Some(0), "only this clock is slow");
        assert_eq!(lead(&[None, None]), None);
    }

    #[test]
    fn blocked_nodes_do_not_make_a_correct_clock_look_slow() {
        let mut offsets = offsets(&[Some(600_000), Some(600_000)]);
        let blocked = PeerClock {
            later_ms: 600_000,
            step_ms: 0,
            deviation_ms: 0,
            trust: ClockTrust::Blocked,
        };
        offsets.describe(12, blocked);
        offsets.describe(13, blocked);
        assert_eq!(offsets.behind_ms(LIMIT_MS), None);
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
