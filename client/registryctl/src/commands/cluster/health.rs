//! Determines whether the cluster is serving, from the statuses of the nodes that respond.

use std::collections::{BTreeMap, BTreeSet};

use registry_client::proto::{GetStatusReply, MemberStatus};
use registry_client::{NodeStatus, comparable, is_fenced, is_superseded};

/// A leader that has not heard from a majority of each city for longer than this cannot commit. The
/// value is the default maximum election timeout plus one heartbeat.
const QUORUM_AGE_LIMIT_MS: i64 = 2_500;
/// A node counts as being in contact with a working leader if it heard of a quorum at most this
/// many milliseconds ago.
const HEARS_QUORUM_MS: i64 = 1_000;

/// The alarm of a node that has not heard of a commit for too long.
const COMMITS_STALL: &str = "COMMITS_STALL";

/// Returns the time since the last commit that the node knows of. Returns `None` if there was no
/// commit, or if the node does not report it.
pub(crate) fn commit_age_ms(status: &GetStatusReply) -> Option<i64> {
    Some(status.commit_age_ms).filter(|age| *age > 0)
}

/// The combined view of the statuses of all responding nodes.
pub(crate) struct Health<'a> {
    answers: Vec<&'a GetStatusReply>,
    halves: Option<(&'a GetStatusReply, &'a GetStatusReply)>,
    members: BTreeMap<u64, &'a MemberStatus>,
}

impl<'a> Health<'a> {
    pub(crate) fn new(nodes: &'a [NodeStatus]) -> Self {
        let all: Vec<&GetStatusReply> =
            nodes.iter().filter_map(|node| node.status.as_ref().ok()).collect();
        // Ignore superseded nodes, unless no other node responds.
        let taking_part: Vec<&GetStatusReply> =
            all.iter().copied().filter(|status| !is_superseded(status)).collect();
        let halves = halves(&taking_part);
        let answers = if taking_part.is_empty() { all } else { taking_part };
        let members = answers.iter().flat_map(|status| &status.members);
        let members = members.map(|member| (member.node_id, member)).collect();
        Self { answers, halves, members }
    }

    /// Returns the status with the most recent view of the membership.
    pub(crate) fn newest(&self) -> Option<&'a GetStatusReply> {
        self.answers.iter().copied().max_by_key(|status| (status.term, status.applied_log_index))
    }

    /// Returns the node that reports being the leader of the newest term.
    pub(crate) fn leader(&self) -> Option<&'a GetStatusReply> {
        let term = self.newest()?.term;
        self.answers
            .iter()
            .copied()
            .find(|status| status.raft_state == "leader" && status.term == term)
    }

    /// Returns the member with this client address, according to the nodes that responded.
    pub(crate) fn member_at(&self, endpoint: &str) -> Option<&'a MemberStatus> {
        self.members.values().copied().find(|member| member.client_address == endpoint)
    }

    /// Returns the faults that prevent the cluster from serving. The list is empty if there are
    /// none.
    pub(crate) fn faults(&self) -> Vec<String> {
        if !self.answers.iter().any(|status| status.bootstrapped) {
            return vec!["NOT BOOTSTRAPPED".to_owned()];
        }
        let lost_cities = match self.hears_quorum() {
            // The leader has a quorum, so a voter that does not respond may be unreachable only
            // from this host. Count only fenced voters as lost, because they cannot vote at all.
            true => self.cities_without_majority(|id| !self.is_fenced(id)),
            false => self.silent_cities(),
        };
        let mut faults: Vec<String> =
            lost_cities.iter().map(|city| format!("NO QUORUM IN {city}")).collect();
        match self.leader() {
            None if self.hears_quorum() => {}
            None => faults.push("NO LEADER".to_owned()),
            Some(leader) if leader.quorum_age_ms > QUORUM_AGE_LIMIT_MS => {
                let age_ms = leader.quorum_age_ms;
                faults.push(format!("THE LEADER HEARS NO QUORUM SINCE {age_ms} ms"));
            }
            Some(_) => {}
        }
        if let Some((one, other)) = self.halves {
            faults.push(format!(
                "THE CLUSTER IS SPLIT: {} AND {} LEAD WITHOUT EACH OTHER, STOP EVERY NODE OF ONE SIDE",
                one.node_name, other.node_name
            ));
        }
        if self.answers.iter().any(|status| status.bootstrapped && !status.membership_as_layout) {
            faults.push("MEMBERSHIP IS NOT AS THE LAYOUT DEMANDS".to_owned());
        }
        // Report the stall only if no more specific cause was found above.
        if faults.is_empty() && !self.commits() {
            faults.push("NOTHING HAS BEEN COMMITTED IN THE LAST SECONDS".to_owned());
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

    /// Returns the ids of the responding nodes that are bootstrapped and not fenced.
    pub(crate) fn answered(&self) -> BTreeSet<u64> {
        // An empty node has no data even if it reuses a member's id, and a fenced node cannot vote.
        let votes = |status: &&&GetStatusReply| status.bootstrapped && !is_fenced(status);
        let holding = self.answers.iter().filter(votes);
        holding.map(|status| status.node_id).collect()
    }

    /// Returns the names of the nodes that are fenced because they lost acknowledged log entries.
    pub(crate) fn fenced(&self) -> Vec<&'a str> {
        let fenced = self.answers.iter().filter(|status| is_fenced(status));
        fenced.map(|status| status.node_name.as_str()).collect()
    }

    /// Returns whether any responding node follows a leader that has a quorum.
    fn hears_quorum(&self) -> bool {
        let fresh = 0..=HEARS_QUORUM_MS;
        self.answers.iter().any(|of| of.leader_id > 0 && fresh.contains(&of.quorum_age_ms))
    }

    /// Returns the cities in which a majority of the voters is not available.
    pub(crate) fn silent_cities(&self) -> Vec<String> {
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
            true => format!("voter set {node_ids:?}"),
            false => cities.into_iter().collect::<Vec<&str>>().join("+"),
        }
    }
}

/// Finds two leaders that have no voter in common, and so accept writes independently (split
/// brain).
fn halves<'a>(
    taking_part: &[&'a GetStatusReply],
) -> Option<(&'a GetStatusReply, &'a GetStatusReply)> {
    let voters = |of: &GetStatusReply| -> BTreeSet<u64> {
        of.voter_sets.iter().flat_map(|set| set.node_ids.iter().copied()).collect()
    };
    let leads = |of: &&&GetStatusReply| of.bootstrapped && of.raft_state == "leader";
    let leaders: Vec<&GetStatusReply> = taking_part.iter().filter(leads).copied().collect();
    let pairs = leaders.iter().flat_map(|one| leaders.iter().map(move |other| (*one, *other)));
    let mut apart = pairs.filter(|(one, other)| voters(one).is_disjoint(&voters(other)));
    apart.find(|(one, other)| one.node_id < other.node_id)
}

/// A node's digest at the compared log index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DigestAt<'a> {
    Kept(&'a [u8]),
    NotReached,
    NotKept,
}

pub(crate) fn digest_at(status: &GetStatusReply, at_index: u64) -> DigestAt<'_> {
    match status.digest_at_index.as_ref() {
        [] if status.applied_log_index < at_index => DigestAt::NotReached,
        [] => DigestAt::NotKept,
        digest => DigestAt::Kept(digest),
    }
}

/// Returns whether all comparable nodes have the same state digest. Returns `None` if no digests
/// differ but some are missing.
pub(crate) fn digests_agree(nodes: &[NodeStatus], at_index: u64) -> Option<bool> {
    let answers = comparable(nodes).into_iter();
    let digests: Vec<DigestAt<'_>> = answers.map(|status| digest_at(status, at_index)).collect();
    let kept: BTreeSet<&[u8]> = digests
        .iter()
        .filter_map(|digest| match digest {
            DigestAt::Kept(digest) => Some(*digest),
            DigestAt::NotReached | DigestAt::NotKept => None,
        })
        .collect();
    let all = digests.iter().all(|digest| matches!(digest, DigestAt::Kept(_)));
    match kept.len() {
        2.. => Some(false),
        1 if all => Some(true),
        _ => None,
    }
}

#[cfg(test)]
#[path = "health_tests.rs"]
mod tests;
