//! Checks whether the cluster keeps working if some nodes are stopped. Several of the checks are
//! the same as before a switchover.

use std::collections::BTreeSet;

use registry_client::NodeStatus;
use registry_client::proto::{NodeRecord, VoterSet};
use registry_wording::text;

use super::{Check, ClusterView, check, names};
use crate::health::Observation;

/// The voters of one voter set that would remain after the stop. A commit needs a majority of every
/// voter set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VotersLeft {
    /// The cities of the set's voters, e.g. `shanghai`.
    pub cities: String,
    /// Number of voters in the set.
    pub voters: usize,
    /// Number of remaining voters that are healthy.
    pub left: usize,
    /// Number of voters needed for a majority.
    pub needed: usize,
    /// Names of the voters that are not healthy, and are not to be stopped.
    pub missing: Vec<String>,
}

/// The predicted effect of stopping some nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stopping {
    /// The checks, all of which must pass.
    pub checks: Vec<Check>,
    /// For each voter set, the voters that would remain after the stop.
    pub left: Vec<VotersLeft>,
    /// Node id of the leader, or 0 if there is no leader.
    pub leader_id: u64,
}

impl Stopping {
    /// Returns whether the remaining nodes would keep serving.
    #[must_use]
    pub fn is_safe(&self) -> bool {
        self.checks.iter().all(|check| check.passed)
    }
}

/// Checks whether the cluster keeps serving without the nodes in `stopped`. Each status in `nodes`
/// must include the state digest at `at_log_index`.
#[must_use]
pub fn check_stop(nodes: &[NodeStatus], at_log_index: u64, stopped: &BTreeSet<u64>) -> Stopping {
    Observation::at(nodes, at_log_index).check_stop(stopped)
}

impl Observation {
    /// Checks whether the cluster keeps serving without the nodes in `stopped`.
    #[must_use]
    pub fn check_stop(&self, stopped: &BTreeSet<u64>) -> Stopping {
        let seen = match ClusterView::of(self) {
            Ok(seen) => seen,
            Err(failed) => {
                return Stopping { checks: vec![failed], left: Vec::new(), leader_id: 0 };
            }
        };
        let left: Vec<VotersLeft> =
            seen.topology.in_force.iter().map(|set| seen.left_of(set, stopped)).collect();
        let checks = seen.with_service_check(vec![
            seen.voters_stay(),
            seen.recovery(),
            seen.leader(),
            enough(&left),
            seen.digests(self.compared_index),
        ]);
        let leader_id = seen.health.leader().map_or(0, |leader| leader.node_id);
        Stopping { checks, left, leader_id }
    }
}

fn enough(left: &[VotersLeft]) -> Check {
    let passed = !left.is_empty() && left.iter().all(|of| of.left >= of.needed);
    let each = left.iter().map(|VotersLeft { cities, voters, left, needed, .. }| {
        text!("{cities}: {left} of {voters} voters would be left, and {needed} are needed")
    });
    check("voters left", passed, each.collect::<Vec<String>>().join("; "))
}

impl ClusterView<'_> {
    /// Checks that no membership change is in progress. Until a change completes, commits may need
    /// both the joining and the leaving voters.
    fn voters_stay(&self) -> Check {
        const WHAT: &str = "membership";
        match self.topology.commanded == self.topology.in_force {
            true => check(WHAT, true, "the voters match the desired membership"),
            false => check(WHAT, false, "the set of voters is changing"),
        }
    }

    fn recovery(&self) -> Check {
        let waits = self.answers.iter().filter(|(_, status)| status.unfinished_epoch > 0);
        let waits: Vec<&str> = waits.map(|(_, status)| status.node_name.as_str()).collect();
        match waits.is_empty() {
            true => check("recovery", true, "no recovery is in progress"),
            false => {
                let found = text!("a recovery is unfinished on {}", waits.join(", "));
                check("recovery", false, found)
            }
        }
    }

    fn left_of(&self, set: &VoterSet, stopped: &BTreeSet<u64>) -> VotersLeft {
        let counts = |id: u64| self.is_healthy(id);
        let is_of_set = |node: &&NodeRecord| set.node_ids.contains(&node.node_id);
        let nodes = self.topology.nodes.iter().filter(is_of_set);
        let cities: BTreeSet<&str> = nodes.map(|node| node.city.as_str()).collect();
        let missing = set.node_ids.iter().filter(|id| !counts(**id) && !stopped.contains(id));
        let left = set.node_ids.iter().filter(|id| counts(**id) && !stopped.contains(id));
        VotersLeft {
            cities: names(cities.into_iter()),
            voters: set.node_ids.len(),
            left: left.count(),
            needed: set.node_ids.len() / 2 + 1,
            missing: missing.map(|id| self.name_of(*id)).collect(),
        }
    }

    /// Returns a node's name. The topology has no names for the initial members, so the member
    /// lists in the statuses are searched too.
    pub(super) fn name_of(&self, id: u64) -> String {
        let recorded = self.topology.nodes.iter().map(|node| (node.node_id, &node.node_name));
        let told = self.answers.iter().flat_map(|(_, status)| &status.members);
        let mut known = recorded.chain(told.map(|member| (member.node_id, &member.node_name)));
        let named = known.find(|(of, name)| *of == id && !name.is_empty());
        named.map_or_else(|| text!("node {id}"), |(_, name)| name.clone())
    }
}

#[cfg(test)]
mod tests {
    use registry_client::ClientError;
    use registry_client::proto::{GetStatusReply, OneCity};

    use super::super::tests::{cluster, with};
    use super::*;

    fn stopping(nodes: &[NodeStatus], ids: &[u64]) -> Stopping {
        check_stop(nodes, 1_000, &ids.iter().copied().collect())
    }

    fn failed(nodes: &[NodeStatus], ids: &[u64]) -> Vec<&'static str> {
        let checks = stopping(nodes, ids).checks.into_iter();
        checks.filter(|check| !check.passed).map(|check| check.what).collect()
    }

    fn silent() -> Result<GetStatusReply, ClientError> {
        let (write, cause) = (false, "refused".to_owned());
        Err(ClientError::Unavailable { call: "get_status", write, cause })
    }

    #[test]
    fn one_node_of_each_city_can_go_and_two_of_one_cannot() {
        let well = cluster();
        for ids in [&[11][..], &[23], &[12, 22]] {
            assert_eq!(failed(&well, ids), Vec::<&str>::new(), "{ids:?}");
        }
        assert_eq!(failed(&well, &[12, 13]), ["voters left"]);
        let left = &stopping(&well, &[12, 13]).left[0];
        assert_eq!((&*left.cities, left.voters, left.left, left.needed), ("shanghai", 3, 1, 2));
        assert!(left.missing.is_empty(), "only those that are to be stopped are away: {left:?}");
    }

    #[test]
    fn who_is_missing_already_counts_as_stopped() {
        let down = with(1, |node, _| node.status = silent());
        let fenced = with(1, |_, status| status.lacks_log_index = 900);
        let cut_off = with(1, |_, status| status.quorum_age_ms = 4_000);
        let late = with(1, |_, status| status.applied_log_index = 1);
        let superseded = with(1, |_, status| status.superseded_by_epoch = 2);
        let empty = with(1, |_, status| status.bootstrapped = false);
        for nodes in [down, fenced, cut_off, late, superseded, empty] {
            assert_eq!(failed(&nodes, &[13]), ["voters left"]);
            assert_eq!(stopping(&nodes, &[13]).left[0].missing, ["sh-2"]);
            // Stopping the node that is already unavailable is safe, even together with one node of
            // the other city.
            assert_eq!(failed(&nodes, &[12, 21]), Vec::<&str>::new());
        }
    }

    #[test]
    fn nobody_goes_while_voters_change_or_a_recovery_is_unfinished() {
        let change = |nodes: &mut Vec<NodeStatus>, change: fn(&mut GetStatusReply)| {
            nodes.iter_mut().filter_map(|node| node.status.as_mut().ok()).for_each(change);
        };
        let mut changing = cluster();
        change(&mut changing, |status| {
            status.topology.as_mut().expect("recorded").commanded[0].node_ids = vec![11, 12, 14];
        });
        assert_eq!(failed(&changing, &[21]), ["membership"]);
        assert_eq!(failed(&with(4, |_, status| status.unfinished_epoch = 1), &[21]), ["recovery"]);
        assert_eq!(
            failed(&with(0, |_, of| of.raft_state = "follower".to_owned()), &[21]),
            ["leader"]
        );
        assert_eq!(failed(&[], &[21]), ["cluster"]);

        // All nodes of a city that is out of the quorum can be stopped.
        let mut alone = cluster();
        change(&mut alone, |status| {
            let topology = status.topology.as_mut().expect("recorded");
            let city_out = "shanghai".to_owned();
            topology.one_city = Some(OneCity { city_out, ..Default::default() });
            topology.commanded.remove(0);
            topology.in_force.remove(0);
            if status.node_id == 11 {
                status.raft_state = "follower".to_owned();
            }
            if status.node_id == 21 {
                status.raft_state = "leader".to_owned();
            }
        });
        assert_eq!(failed(&alone, &[11, 12, 13]), Vec::<&str>::new());
        assert_eq!(failed(&alone, &[21, 22]), ["voters left"]);
    }
}
