//! Asks all peers for the state of their data.
//!
//! A damaged node has no ledger, and its configuration may list only some of today's members. It
//! therefore also asks the members in the file `later-members`, and learns others from the responses.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use registry_proto::peer::{ReplicaState, ReplicaStateRequest};
use tokio::time::timeout;

use super::plan::{Report, Round};
use crate::consensus_types::wire;
use crate::raft::consensus::Consensus;
use crate::raft::peers::network::{PeerClient, epoch_of};

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The connections to the peers. They use the long timeouts that a snapshot needs.
pub(super) struct Survey {
    consensus: Consensus,
    clients: BTreeMap<u64, PeerClient>,
}

impl Survey {
    pub(super) fn new(consensus: &Consensus) -> Self {
        let mut survey = Self { consensus: consensus.clone(), clients: BTreeMap::new() };
        for member in consensus.directory().present() {
            survey.add(member.id, &member.peer_address);
        }
        if let Some(lost) = &consensus.inner.repair.lost {
            for (node_id, address) in &lost.later_members {
                survey.add(*node_id, address);
            }
        }
        survey
    }

    fn add(&mut self, node_id: u64, address: &str) {
        let inner = &self.consensus.inner;
        if node_id == inner.config.node.id || self.clients.contains_key(&node_id) {
            return;
        }
        let dial = inner.config.dial.iter().find(|dial| dial.id == node_id);
        let address = dial.map_or(address, |dial| &dial.peer_address);
        self.clients
            .extend(inner.peers.snapshot_client_at(node_id, address).map(|it| (node_id, it)));
    }

    pub(super) fn client(&self, node_id: u64) -> Option<PeerClient> {
        self.clients.get(&node_id).cloned()
    }

    /// Asks the peers for further members, until they name no new member.
    pub(super) async fn discover(&mut self) {
        let mut known = 0;
        while known < self.clients.len() {
            known = self.clients.len();
            self.round().await;
        }
    }

    /// Asks every known peer once.
    pub(super) async fn round(&mut self) -> Round {
        // An async closure here makes incremental builds of rustc 1.95 panic.
        let asked = self.clients.clone().into_iter().map(|(node_id, mut client)| async move {
            let response = client.get_replica_state(ReplicaStateRequest {});
            Some((node_id, timeout(RESPONSE_TIMEOUT, response).await.ok()?))
        });
        let mut round = Round::default();
        for (node_id, response) in join_all(asked).await.into_iter().flatten() {
            match response.map(tonic::Response::into_inner) {
                Ok(state) => {
                    state.members.iter().for_each(|it| self.add(it.node_id, &it.peer_address));
                    round.reports.extend(decode(state).map(|report| (node_id, report)));
                }
                Err(refused) => {
                    let directory = self.consensus.directory();
                    if let Some(epoch) = epoch_of(&refused) {
                        directory.epochs().met(node_id, epoch);
                    }
                    directory.heed(&refused);
                }
            }
        }
        round
    }
}

/// Returns `None` for a malformed response, which then counts as no response.
fn decode(state: ReplicaState) -> Option<Report> {
    let vote = state.vote.map(|vote| wire::vote_in(Some(vote))).transpose().ok()?;
    let sets = state.voter_sets.iter().map(|set| set.node_ids.iter().copied().collect());
    Some(Report {
        condition: state.condition(),
        vote: vote.map(|vote| vote.leader_id),
        end: wire::optional_log_id(state.last_log_id).ok()?,
        voter_sets: sets.collect(),
        voters_are_settled: state.voters_are_settled,
        cosigned: state.cosigned.iter().map(|text| text.parse().ok()).collect::<Option<_>>()?,
        members: state.members.into_iter().map(|it| (it.node_id, it.storage_id)).collect(),
        storage_id: state.storage_id,
    })
}
