//! Checks a node before it is added as a learner, promoted to voter or moved to a new address.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use openraft::async_runtime::WatchReceiver as _;
use registry_ledger::Message;
use registry_ledger::{ClusterMember, Standing, VoterSets};
use registry_proto::peer::HelloReply;
use registry_wording::text;
use tokio::time::Instant;

use crate::raft::consensus::{Consensus, Unavailable};
use crate::raft::membership::hello::{self, HelloError};
use crate::raft::membership::leadership_transfer;
use crate::raft::messages;
use crate::raft::peers::network::epoch_of;

const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to wait for a new learner to catch up. Shorter than a client's request timeout.
const LOG_TIMEOUT: Duration = Duration::from_secs(4);
/// How long to wait for a voter that is only briefly unresponsive.
const STAYING_VOTERS_TIMEOUT: Duration = Duration::from_secs(2);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
const INTERVAL: Duration = Duration::from_millis(100);

/// Why a node cannot be added, promoted or moved.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.message())]
pub(crate) enum AdmissionError {
    /// The node does not respond.
    Unreachable {
        node_id: u64,
        /// The address that was dialled.
        address: String,
        /// The cause of the failure.
        why: String,
    },
    /// The node is a learner that has not caught up with the log, or is sick.
    Behind {
        node_id: u64,
        /// A description of how far the learner lags.
        why: String,
    },
    /// The change of voters could not finish if the new node failed.
    Fragile {
        node_id: u64,
        /// A voter that stays, but is not healthy.
        failed: u64,
    },
    /// The node's configuration or data folder does not allow it to join.
    Foreign { node_id: u64, why: String },
}

impl AdmissionError {
    /// Returns the message that the caller gets.
    pub(crate) fn message(&self) -> Message {
        match self {
            Self::Unreachable { node_id, address, why } => {
                messages::admission_unreachable(node_id, address, why)
            }
            Self::Behind { node_id, why } => messages::admission_behind(node_id, why),
            Self::Fragile { node_id, failed } => messages::admission_fragile(node_id, failed),
            Self::Foreign { node_id, why } => messages::admission_foreign(node_id, why),
        }
    }
}

/// Returns a failed voter that must be repaired before the healthy voter `replaced` may leave. That
/// is so if the healthy voters of its set would no longer be a majority.
fn voter_to_repair_first(sets: &VoterSets, replaced: u64, healthy: &BTreeSet<u64>) -> Option<u64> {
    let set = sets.iter().find(|set| set.contains(&replaced) && healthy.contains(&replaced))?;
    let staying = set.intersection(healthy).count() - 1;
    set.difference(healthy).next().copied().filter(|_| staying * 2 <= set.len())
}

impl Consensus {
    /// Fails unless this node believes that it is the leader and may serve clients.
    pub(crate) fn must_lead(&self) -> Result<(), Unavailable> {
        self.serves()?;
        match self.current_leader() {
            Some(leader) if leader == self.inner.config.node.id => Ok(()),
            leader_id => Err(Unavailable::NotLeader { leader_id }),
        }
    }

    /// Sends a hello request to a node and checks that it may join. Returns its storage id.
    pub(crate) async fn meet(
        &self,
        node_id: u64,
        city: &str,
        address: &str,
    ) -> Result<Bytes, AdmissionError> {
        let dial = self.inner.config.dial.iter().find(|dial| dial.id == node_id);
        let address = dial.map_or(address, |dial| &dial.peer_address).to_owned();
        let unreachable =
            |why: String| AdmissionError::Unreachable { node_id, address: address.clone(), why };
        let client = self.inner.peers.client_at(node_id, &address);
        let client = client.ok_or_else(|| unreachable("the address is not valid".to_owned()))?;
        let hello = hello::ask(Some(client), false, HELLO_TIMEOUT).await;
        let hello = hello.map_err(|why| match &why {
            // The new node is in an older recovery epoch. To join the current epoch, it must fetch
            // proof of that epoch from this leader, so it needs the leader's address.
            HelloError::Refused(status) if epoch_of(status).is_some() => {
                let own = &self.inner.config.node.name;
                unreachable(text!(
                    "{why}; `members` in that node's configuration must list the leader, {own}"
                ))
            }
            _ => unreachable(why.to_string()),
        })?;
        self.check_newcomer(&hello, city)
            .map_err(|why| AdmissionError::Foreign { node_id, why })?;
        Ok(hello.storage_id)
    }

    /// Checks that a member responds at its new `address`. If a wrong address were recorded, the
    /// other members could no longer reach that member.
    pub(crate) async fn is_found_at(
        &self,
        member: &ClusterMember,
        address: &str,
    ) -> Result<(), AdmissionError> {
        let storage_id = self.meet(member.node_id, &member.city, address).await?;
        if storage_id[..] == member.storage_id[..] {
            return Ok(());
        }
        let why = "the node has restarted with a different data folder, so it counts as lost: replace \
             it under a new node id (`registryctl runbook node-replaced`)";
        Err(AdmissionError::Foreign { node_id: member.node_id, why: why.to_owned() })
    }

    /// Waits for a learner to catch up before its promotion, because a voter that is down or has no
    /// log would weaken the quorum. The ledger decides whether the promotion is allowed at all.
    pub(crate) async fn wait_for_catch_up(&self, node_id: u64) -> Result<(), AdmissionError> {
        let deadline = Instant::now() + LOG_TIMEOUT;
        loop {
            let topology = self.directory().topology();
            let member = topology.as_ref().and_then(|topology| topology.members.get(&node_id));
            if member.is_none_or(|member| member.standing != Standing::Learner) {
                return Ok(());
            }
            let metrics = self.raft().metrics().borrow_watched().clone();
            let is_healthy = self.healthy_members(&metrics).iter().any(|(_, id)| *id == node_id);
            // The metrics may be stale, so check that the node is still alive.
            let client = self.inner.peers.client(node_id);
            if is_healthy && hello::ask(client, false, ANSWER_TIMEOUT).await.is_ok() {
                return Ok(());
            }
            if Instant::now() >= deadline {
                let matched = metrics.replication.iter().flatten().find(|(id, _)| **id == node_id);
                let matched = matched.and_then(|(_, log_id)| log_id.as_ref());
                let why = match matched {
                    _ if let Some(sickness) = self.fitness(node_id).sickness() => {
                        text!("raises the alarm {}", sickness.code())
                    }
                    _ if self.inner.peer_health.forgetful().contains(&node_id) => {
                        "has restarted with a different data folder and cannot receive the log \
                         under this id: retire it (`registryctl cluster retire`) and admit it \
                         under a new id"
                            .to_owned()
                    }
                    None => "does not respond, or has no log entries yet".to_owned(),
                    Some(log_id) => text!(
                        "does not respond, or has replicated the log only up to entry {} of {}",
                        log_id.index,
                        metrics.last_log_index.unwrap_or(0)
                    ),
                };
                return Err(AdmissionError::Behind { node_id, why });
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Waits until the change of voters could finish without the new node.
    ///
    /// A promotion cannot be cancelled, and the leader never activates a voter set without a
    /// responding majority. If that majority depended on the new node and the node failed, only a
    /// recovery could end the change.
    pub(crate) async fn wait_for_staying_voters(
        &self,
        node_id: u64,
        replaces: u64,
    ) -> Result<(), AdmissionError> {
        let deadline = Instant::now() + STAYING_VOTERS_TIMEOUT;
        loop {
            let Some(topology) = self.directory().topology() else { return Ok(()) };
            let is_learner = |member: &ClusterMember| member.standing == Standing::Learner;
            if !topology.members.get(&node_id).is_some_and(is_learner) {
                return Ok(());
            }
            let metrics = self.raft().metrics().borrow_watched().clone();
            let caught_up = leadership_transfer::caught_up(&metrics).into_iter().map(|(_, id)| id);
            // A sick voter that still acknowledges entries is needed as much as a healthy one until
            // it has been replaced.
            let leaving = caught_up.filter(|id| *id == replaces);
            let healthy = self.healthy_members(&metrics).into_iter().map(|(_, id)| id);
            let healthy = healthy.chain(leaving).chain([metrics.id]).collect();
            let Some(failed) = voter_to_repair_first(&topology.voters(), replaces, &healthy) else {
                return Ok(());
            };
            if Instant::now() >= deadline {
                return Err(AdmissionError::Fragile { node_id, failed });
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    fn check_newcomer(&self, hello: &HelloReply, city: &str) -> Result<(), String> {
        let config = &self.inner.config;
        if hello.cluster_id != config.cluster_id {
            return Err(text!(
                "the node is configured for cluster {}, but this cluster is {}",
                hello.cluster_id,
                config.cluster_id
            ));
        }
        if hello.layout != config.layout.as_str() {
            let own = config.layout.as_str();
            return Err(text!(
                "the node is configured with the layout {}, but this cluster has the layout {own}",
                hello.layout
            ));
        }
        if hello.city != city {
            return Err(text!(
                "the node is configured for the city {}, not for {city}",
                hello.city
            ));
        }
        let known = self.directory().topology();
        let known = known.and_then(|topology| topology.members.get(&hello.node_id).cloned());
        // A node that was added earlier may already have log entries.
        let is_known = known.is_some_and(|member| member.storage_id[..] == hello.storage_id[..]);
        if hello.has_log && !is_known {
            return Err(
                "the node already has a Raft log: a new node must join with an empty data folder"
                    .to_owned(),
            );
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_healthy_voter_stays_while_the_majority_of_its_set_needs_it() {
        let first = |sets: &[&[u64]], replaced, healthy: &[u64]| {
            let sets = sets.iter().map(|set| set.iter().copied().collect()).collect();
            voter_to_repair_first(&sets, replaced, &healthy.iter().copied().collect())
        };
        let cities: &[&[u64]] = &[&[11, 12, 13], &[21, 22, 23]];
        assert_eq!(first(cities, 13, &[11, 13, 21, 22]), Some(12));
        assert_eq!(first(cities, 12, &[11, 13, 21, 22]), None, "the failed voter is replaced");
        assert_eq!(first(cities, 13, &[11, 12, 13, 21, 22]), None, "another city has the fault");
        assert_eq!(first(cities, 0, &[11, 13, 21, 22]), None, "a free slot is filled");
        let witnessed: &[&[u64]] = &[&[11, 12, 21, 22, 31]];
        assert_eq!(first(witnessed, 11, &[11, 12, 21, 22]), None);
        assert_eq!(first(witnessed, 11, &[11, 12, 21]), Some(22));
        assert_eq!(first(&[&[21]], 21, &[21]), None, "there is nothing to repair");
    }
}
