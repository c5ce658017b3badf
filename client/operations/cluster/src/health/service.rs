//! Determines whether the cluster is serving, from the statuses of the nodes that respond.

use std::collections::BTreeSet;

use registry_client::proto::GetStatusReply;
use registry_wording::text;

use super::{Health, QUORUM_AGE_LIMIT_MS, hears_quorum, is_split};
use crate::compared::{is_fenced, is_superseded};

/// The alarm of a node that has not heard of a commit for too long.
const COMMITS_STALL: &str = "COMMITS_STALL";

impl Health<'_> {
    /// Returns the faults that prevent the cluster from serving. The list is empty if there are
    /// none.
    #[must_use]
    pub fn faults(&self) -> Vec<String> {
        if !self.answers.iter().any(|status| status.bootstrapped) {
            return vec!["NOT BOOTSTRAPPED".to_owned()];
        }
        if self.answers.iter().copied().any(is_split) {
            // Such nodes describe the cluster only if no serving node responds.
            return vec!["THE LEDGER IS SPLIT, AND THESE NODES HAVE STOPPED SERVING".to_owned()];
        }
        let lost_cities = match self.hears_quorum() {
            // The leader has a quorum, so a voter that does not respond may be unreachable only
            // from this host. Count only fenced voters as lost, because they cannot vote at all.
            true => self.cities_without_majority(|id| !self.is_fenced(id)),
            false => self.silent_cities(),
        };
        let mut faults: Vec<String> =
            lost_cities.iter().map(|city| text!("NO QUORUM IN {city}")).collect();
        match self.leader() {
            None if self.hears_quorum() => {}
            None => faults.push("NO LEADER".to_owned()),
            Some(leader) if leader.quorum_age_ms > QUORUM_AGE_LIMIT_MS => {
                let age_ms = leader.quorum_age_ms;
                faults.push(text!("THE LEADER HEARS NO QUORUM (last contact {age_ms} ms ago)"));
            }
            Some(_) => {}
        }
        if let Some((one, other)) = halves(&self.answers) {
            faults.push(text!(
                "THE CLUSTER IS SPLIT: {} and {} are both leaders, so stop every node on one \
                 side",
                one.node_name,
                other.node_name
            ));
        }
        if self.answers.iter().any(|status| status.bootstrapped && !status.membership_as_layout) {
            faults.push("THE VOTERS DO NOT MATCH THE LAYOUT".to_owned());
        }
        // Report the stall only if no more specific cause was found above.
        if faults.is_empty() && !self.commits() {
            faults.push("NOTHING HAS BEEN COMMITTED RECENTLY".to_owned());
        }
        faults
    }

    /// Returns whether the leader, or any node if there is no leader, knows of a recent commit.
    fn commits(&self) -> bool {
        let has_commits = |of: &GetStatusReply| {
            let stall = of.alarm_list.iter().any(|alarm| alarm.code == COMMITS_STALL);
            of.bootstrapped && !stall && of.commit_age_ms >= 0
        };
        match self.leader() {
            Some(leader) => has_commits(leader),
            None => self.answers.iter().any(|of| has_commits(of)),
        }
    }

    /// Returns whether any responding node follows a leader that has a quorum.
    fn hears_quorum(&self) -> bool {
        self.answers.iter().copied().any(hears_quorum)
    }

    /// Returns the cities in which a majority of the voters is not available.
    #[must_use]
    pub fn silent_cities(&self) -> Vec<String> {
        let answered = self.answered();
        self.cities_without_majority(|id| answered.contains(&id))
    }

    fn is_fenced(&self, node_id: u64) -> bool {
        self.answers.iter().any(|status| status.node_id == node_id && is_fenced(status))
    }

    /// Returns the cities in which at most half of the voters can vote.
    fn cities_without_majority(&self, can_vote: impl Fn(u64) -> bool) -> Vec<String> {
        let sets = self.newest().map(|status| status.voter_sets.as_slice()).unwrap_or_default();
        let lost = sets.iter().filter(|set| {
            let up = set.node_ids.iter().filter(|id| can_vote(**id)).count();
            up * 2 <= set.node_ids.len()
        });
        lost.map(|set| self.cities(&set.node_ids)).collect()
    }

    fn cities(&self, node_ids: &[u64]) -> String {
        let cities: BTreeSet<&str> =
            node_ids.iter().filter_map(|id| Some(self.members.get(id)?.city.as_str())).collect();
        match cities.is_empty() {
            true => text!("voter set {node_ids:?}"),
            false => cities.into_iter().collect::<Vec<&str>>().join("+"),
        }
    }
}

/// Finds two leaders that have no voter in common, and so accept writes independently (split
/// brain).
fn halves<'a>(answers: &[&'a GetStatusReply]) -> Option<(&'a GetStatusReply, &'a GetStatusReply)> {
    let voters = |of: &GetStatusReply| -> BTreeSet<u64> {
        of.voter_sets.iter().flat_map(|set| set.node_ids.iter().copied()).collect()
    };
    let leads =
        |of: &&&GetStatusReply| of.bootstrapped && !is_superseded(of) && of.raft_state == "leader";
    let leaders: Vec<&GetStatusReply> = answers.iter().filter(leads).copied().collect();
    let pairs = leaders.iter().flat_map(|one| leaders.iter().map(move |other| (*one, *other)));
    let mut apart = pairs.filter(|(one, other)| voters(one).is_disjoint(&voters(other)));
    apart.find(|(one, other)| one.node_id < other.node_id)
}

#[cfg(test)]
#[path = "service_tests.rs"]
mod tests;
