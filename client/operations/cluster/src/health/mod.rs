//! The one definition of a healthy node, and of a serving cluster.
//!
//! Every check before an operation uses [`Health`]: the status, the doctor, the stop of a node, a
//! switchover and the choice of a backup's source. Nodes apply the same table of alarms,
//! [`Fitness`], when they choose the next leader and when they check a recovery plan.
//!
//! No result depends on the order of the statuses.

mod ailment;
mod observation;
#[cfg(test)]
pub(crate) mod property_tests;
mod service;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use registry_client::NodeStatus;
use registry_client::proto::{GetStatusReply, MemberStatus};
pub use registry_core::fitness::{Fitness, Sickness};

pub use self::ailment::{Ailment, fitness};
pub use self::observation::{Observation, most_specific_error, observe};
use crate::compared::{is_fenced, is_superseded};
use crate::preflight::CAUGHT_UP_ENTRIES;

/// A leader that has not heard from a majority of each city for longer than this cannot commit. The
/// value is the default maximum election timeout plus one heartbeat.
const QUORUM_AGE_LIMIT_MS: i64 = 2_500;
/// A node counts as being in contact with a working leader if it heard of a quorum at most this
/// many milliseconds ago.
const HEARS_QUORUM_MS: i64 = 1_000;

/// The combined view of the statuses of all responding nodes.
#[derive(Clone, Debug)]
pub struct Health<'a> {
    /// Every responding node with its status, in order of node id and endpoint.
    responding: Vec<(&'a NodeStatus, &'a GetStatusReply)>,
    /// The statuses that describe the cluster. Nodes that the cluster has left behind are omitted,
    /// unless no other node responds.
    answers: Vec<&'a GetStatusReply>,
    members: BTreeMap<u64, &'a MemberStatus>,
    /// The log index that every healthy node has stored. See [`Observation::required_index`].
    required_index: u64,
}

impl<'a> Health<'a> {
    /// Combines one round of statuses. [`Observation::health`] also recognizes a node that has
    /// stopped storing entries without raising an alarm.
    #[must_use]
    pub fn new(nodes: &'a [NodeStatus]) -> Self {
        let mut responding: Vec<(&NodeStatus, &GetStatusReply)> =
            nodes.iter().filter_map(|node| Some((node, node.status.as_ref().ok()?))).collect();
        responding.sort_by_key(|(node, status)| (status.node_id, &node.endpoint));
        let mut answers: Vec<&GetStatusReply> = responding.iter().map(|(_, of)| *of).collect();
        let takes_part = |status: &&GetStatusReply| !is_superseded(status) && !is_split(status);
        if answers.iter().any(takes_part) {
            answers.retain(takes_part);
        }
        let members = answers.iter().flat_map(|status| &status.members);
        let members = members.map(|member| (member.node_id, member)).collect();
        Self { responding, answers, members, required_index: 0 }
    }

    /// Counts a node as lagging unless it has stored the entry at this log index.
    #[must_use]
    pub fn requiring(self, required_index: u64) -> Self {
        Self { required_index, ..self }
    }

    /// Returns every responding node with its status, in order of node id.
    #[must_use]
    pub fn responding(&self) -> &[(&'a NodeStatus, &'a GetStatusReply)] {
        &self.responding
    }

    /// Returns the status with the most recent view of the cluster.
    #[must_use]
    pub fn newest(&self) -> Option<&'a GetStatusReply> {
        let recency = |of: &&GetStatusReply| {
            (of.bootstrapped, of.recovery_epoch, of.term, of.applied_log_index)
        };
        self.answers.iter().copied().max_by_key(recency)
    }

    /// Returns the node that reports being the leader of the newest term. The leader of an earlier
    /// term counts only while it still hears a quorum.
    #[must_use]
    pub fn leader(&self) -> Option<&'a GetStatusReply> {
        let newest = self.newest()?;
        let leads = |of: &&GetStatusReply| {
            of.raft_state == "leader"
                && (&of.cluster_id, of.recovery_epoch)
                    == (&newest.cluster_id, newest.recovery_epoch)
                && (of.term == newest.term || hears_quorum(of))
        };
        self.answers.iter().copied().filter(leads).max_by_key(|of| of.term)
    }

    /// Returns the member with this client address, according to the nodes that responded.
    #[must_use]
    pub fn member_at(&self, endpoint: &str) -> Option<&'a MemberStatus> {
        self.members.values().copied().find(|member| member.client_address == endpoint)
    }

    /// Returns why the cluster cannot count on the member with this id, or `None` if the member is
    /// healthy. If several nodes respond with the id, the worst case counts.
    #[must_use]
    pub fn ailment(&self, node_id: u64) -> Option<Ailment> {
        let statuses = self.responding.iter().filter(|(_, status)| status.node_id == node_id);
        let found: Vec<Option<Ailment>> = statuses.map(|(_, of)| self.ailment_of(of)).collect();
        match found.is_empty() {
            true => Some(Ailment::Unreachable),
            false => found.into_iter().flatten().min(),
        }
    }

    /// Returns why the cluster cannot count on the node that sent this status, or `None` if the
    /// node is healthy.
    #[must_use]
    pub fn ailment_of(&self, status: &GetStatusReply) -> Option<Ailment> {
        let newest = self.newest().unwrap_or(status);
        let is_aside = is_superseded(status) || status.raft_state == "aside";
        match fitness(status).sickness() {
            _ if status.cluster_id != newest.cluster_id => Some(Ailment::OtherCluster),
            Some(sickness) => Some(Ailment::Sick(sickness)),
            None if !status.bootstrapped => Some(Ailment::Empty),
            None if is_aside || status.recovery_epoch < newest.recovery_epoch => {
                Some(Ailment::Superseded)
            }
            None if is_fenced(status) => Some(Ailment::Fenced),
            None if is_retired(newest, status.node_id) => Some(Ailment::Retired),
            None => self.replication_ailment(status),
        }
    }

    /// Compares an otherwise healthy node with the leader.
    fn replication_ailment(&self, status: &GetStatusReply) -> Option<Ailment> {
        let leader = self.leader()?;
        if hears_quorum(leader) && status.quorum_age_ms > QUORUM_AGE_LIMIT_MS {
            return Some(Ailment::CutOff);
        }
        let is_lagging = status.is_lagging
            || is_far_behind(leader, status)
            || self.misses_required(leader, status);
        is_lagging.then_some(Ailment::Lagging)
    }

    /// Returns whether the node has yet to acknowledge the required log index to the leader.
    fn misses_required(&self, leader: &GetStatusReply, status: &GetStatusReply) -> bool {
        let member = leader.members.iter().find(|member| member.node_id == status.node_id);
        // A newly elected leader may have a shorter log than its predecessor.
        let required_index = self.required_index.min(leader.last_log_index);
        member.is_some_and(|member| member.matched_log_index < required_index)
    }

    /// Returns the best node to take a backup from, or `None` if no node has usable data.
    ///
    /// A follower is preferred to the leader, whose disk is busy with settlement. The leader is
    /// preferred to a node that is behind. A node with a clock alarm is the last choice.
    #[must_use]
    pub fn backup_source(&self) -> Option<(&'a NodeStatus, &'a GetStatusReply)> {
        let usable = self
            .responding
            .iter()
            .copied()
            .filter(|(_, status)| self.ailment_of(status).is_none_or(Ailment::is_only_behind));
        usable.min_by_key(|(_, status)| {
            let is_behind = self.ailment_of(status).is_some();
            let leads = status.raft_state == "leader";
            (fitness(status), is_behind, leads, Reverse(status.applied_log_index))
        })
    }

    /// Returns the ids of the responding nodes that are bootstrapped and not fenced.
    #[must_use]
    pub fn answered(&self) -> BTreeSet<u64> {
        // An empty node has no data even if it reuses a member's id, and a fenced node cannot vote.
        let votes = |status: &&&GetStatusReply| status.bootstrapped && !is_fenced(status);
        self.answers.iter().filter(votes).map(|status| status.node_id).collect()
    }

    /// Returns the names of the nodes that are fenced because they lost acknowledged log entries.
    #[must_use]
    pub fn fenced(&self) -> Vec<&'a str> {
        let fenced = self.answers.iter().filter(|status| is_fenced(status));
        fenced.map(|status| status.node_name.as_str()).collect()
    }
}

/// Returns whether the node follows, or is, a leader that has a quorum.
fn hears_quorum(status: &GetStatusReply) -> bool {
    status.leader_id > 0 && (0..=HEARS_QUORUM_MS).contains(&status.quorum_age_ms)
}

fn is_split(status: &GetStatusReply) -> bool {
    fitness(status) == Fitness::Sick(Sickness::LedgerSplit)
}

fn is_far_behind(leader: &GetStatusReply, status: &GetStatusReply) -> bool {
    leader.last_log_index.saturating_sub(status.applied_log_index) > CAUGHT_UP_ENTRIES
}

/// Returns whether the node has left the cluster. A node that is being replaced is recorded as
/// retired, but votes until the change of voters is complete.
fn is_retired(newest: &GetStatusReply, node_id: u64) -> bool {
    newest.topology.as_ref().is_some_and(|topology| {
        topology.nodes.iter().any(|node| node.node_id == node_id && node.standing == "retired")
            && !topology.in_force.iter().any(|set| set.node_ids.contains(&node_id))
    })
}
