//! Confirms with the other voters that this node is still the leader.
//!
//! Any number of these confirmation rounds can run concurrently, whereas each of openraft's own
//! rounds waits for the previous round.
//!
//! A voter that acknowledges this leader's vote has not granted a later vote. So no later leader
//! had a quorum when the round began, and this leader's commit index covers every entry that was
//! committed by then (Ongaro, "Consensus: Bridging Theory and Practice", section 6.4).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use openraft::{RaftState, ServerState};
use parking_lot::Mutex;
use registry_proto::peer;
use tokio::sync::{Semaphore, mpsc};
use tonic::Request;

use crate::consensus_types::wire;
use crate::consensus_types::{TypeConfig, Vote};
use crate::raft::Raft;
use crate::raft::consensus::Unavailable;
use crate::raft::peers::network::Peers;
use crate::raft::quorum::is_quorum;

/// Maximum number of unanswered requests to one voter. A voter that has reached the limit is sent
/// no further request.
const MAX_REQUESTS_PER_VOTER: usize = 64;

/// This node's claim to be the leader, which a quorum round asks the voters to confirm.
struct Claim {
    vote: Vote,
    /// The commit index at the start of the quorum round. `None` until this leader has committed an
    /// entry of its own term.
    committed: Option<u64>,
    /// The voter sets. A majority of each set must confirm this node as the leader.
    voter_sets: Vec<BTreeSet<u64>>,
}

impl Claim {
    /// Reads this node's claim to leadership from the Raft state. Returns `None` if this node is
    /// not the leader.
    fn of(state: &RaftState<TypeConfig>, node_id: u64) -> Option<Self> {
        let vote = *state.vote_ref();
        let leads = state.server_state == ServerState::Leader
            && vote.committed
            && vote.leader_id.node_id == node_id;
        let committed = state.local_committed().filter(|id| id.leader_id == vote.leader_id);
        leads.then(|| Self {
            vote,
            committed: committed.map(|id| id.index),
            voter_sets: state.membership_state.effective().membership().get_joint_config().clone(),
        })
    }

    /// Returns whether `acknowledged_by` contains a majority of every voter set.
    fn is_confirmed_by(&self, acknowledged_by: &BTreeSet<u64>) -> bool {
        is_quorum(&self.voter_sets, |id| acknowledged_by.contains(&id))
    }
}

fn open_questions() -> Arc<Semaphore> {
    Arc::new(Semaphore::new(MAX_REQUESTS_PER_VOTER))
}

/// Runs leadership confirmation rounds.
#[derive(Clone)]
pub(in crate::raft) struct Leadership {
    raft: Raft,
    peers: Peers,
    node_id: u64,
    open: Arc<Mutex<BTreeMap<u64, Arc<Semaphore>>>>,
    #[cfg(feature = "planted")]
    confirmed_at: Arc<Mutex<Option<tokio::time::Instant>>>,
}

impl Leadership {
    pub(in crate::raft) fn new(raft: &Raft, peers: &Peers, node_id: u64) -> Self {
        Self {
            raft: raft.clone(),
            peers: peers.clone(),
            node_id,
            open: Arc::default(),
            #[cfg(feature = "planted")]
            confirmed_at: Arc::default(),
        }
    }

    /// Runs one quorum round and returns the read index, which is the commit index at the start of
    /// the round.
    pub(in crate::raft) async fn confirm(&self, timeout: Duration) -> Result<u64, Unavailable> {
        let claimed = tokio::time::timeout(timeout, self.claim()).await;
        let (claim, committed) = claimed.map_err(|_| Unavailable::NoQuorum)??;
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::LeaseRead) {
            let mut confirmed_at = self.confirmed_at.lock();
            if confirmed_at.is_some_and(|at| at.elapsed() < Duration::from_secs(5)) {
                return Ok(committed);
            }
            *confirmed_at = Some(tokio::time::Instant::now());
        }
        let mut acknowledged_by = BTreeSet::from([self.node_id]);
        let mut answers = self.ask_all(&claim, timeout);
        while !claim.is_confirmed_by(&acknowledged_by) {
            acknowledged_by.insert(answers.recv().await.ok_or(Unavailable::NoQuorum)?);
            #[cfg(feature = "planted")]
            if crate::raft::planted_answers::are_enough(&self.peers.config, &acknowledged_by) {
                break;
            }
        }
        Ok(committed)
    }

    /// Asks every other voter to confirm this leader, and returns a channel with the ids of the
    /// voters that do.
    ///
    /// Each request runs to completion even if the round has ended. Cancelling it would reset its
    /// HTTP/2 stream, and a peer treats hundreds of reset streams as an attack.
    fn ask_all(&self, claim: &Claim, timeout: Duration) -> mpsc::UnboundedReceiver<u64> {
        let (acknowledged_by, answers) = mpsc::unbounded_channel();
        let voters: BTreeSet<u64> = claim.voter_sets.iter().flatten().copied().collect();
        for voter in voters.into_iter().filter(|voter| *voter != self.node_id) {
            let open = self.open.lock().entry(voter).or_insert_with(open_questions).clone();
            let permit = open.try_acquire_owned().ok();
            let (Some(permit), Some(mut client)) = (permit, self.peers.client(voter)) else {
                continue;
            };
            let mut request = Request::new(peer::ConfirmLeaderRequest {
                vote: Some(wire::vote_out(&claim.vote)),
            });
            request.set_timeout(timeout);
            let (peers, acknowledged_by) = (self.peers.clone(), acknowledged_by.clone());
            tokio::spawn(async move {
                let reply = tokio::time::timeout(timeout, client.confirm_leader(request)).await;
                drop(permit);
                if let Ok(Ok(reply)) = reply
                    && peers.is_known(voter, reply.metadata())
                    && reply.into_inner().confirmed
                {
                    // Ignore the error: the quorum round may already have ended without this
                    // response.
                    let _ = acknowledged_by.send(voter);
                }
            });
        }
        answers
    }

    /// Returns this node's claim to leadership and its commit index. A new leader first waits until
    /// it has committed an entry of its own term.
    async fn claim(&self) -> Result<(Claim, u64), Unavailable> {
        let (node_id, mut metrics) = (self.node_id, self.raft.metrics());
        loop {
            let claim = self.raft.with_raft_state(move |state| Claim::of(state, node_id)).await;
            let Some(claim) = claim.map_err(|_| Unavailable::Stopped)? else {
                let leader_id = metrics.borrow_watched().current_leader;
                return Err(Unavailable::NotLeader { leader_id });
            };
            if let Some(committed) = claim.committed {
                return Ok((claim, committed));
            }
            // Wait for a relevant change of openraft's metrics before querying it again. Every
            // query itself changes the metrics, so querying after any change would be a busy loop.
            loop {
                metrics.changed().await.map_err(|_| Unavailable::Stopped)?;
                let now = metrics.borrow_watched();
                let committed = now.local_committed.as_ref();
                if now.state != ServerState::Leader
                    || committed.is_some_and(|id| id.leader_id == now.vote.leader_id)
                {
                    break;
                }
            }
        }
    }
}

/// Returns whether this node still accepts the leader that `asked` names. It queries the Raft core,
/// because the published metrics may not yet show that the node has voted for a newer candidate.
pub(in crate::raft) async fn acknowledges(raft: &Raft, asked: &Vote) -> Result<bool, Unavailable> {
    let own = raft.with_raft_state(|state| *state.vote_ref()).await;
    Ok(own.map_err(|_| Unavailable::Stopped)?.leader_id == asked.leader_id)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::Claim;
    use crate::consensus_types::Vote;

    #[test]
    fn a_vote_is_confirmed_by_a_majority_in_each_city() {
        let claim = Claim {
            vote: Vote::new_committed(3, 1),
            committed: Some(7),
            voter_sets: vec![BTreeSet::from([1, 2, 3]), BTreeSet::from([4, 5, 6])],
        };
        let by = |voters: &[u64]| claim.is_confirmed_by(&voters.iter().copied().collect());
        assert!(by(&[1, 2, 4, 5]));
        assert!(by(&[1, 2, 3, 4, 5, 6]));
        assert!(!by(&[1, 2, 3, 4]), "one of three in the second city");
        assert!(!by(&[1, 4, 5, 6]), "one of three in the first city");
        assert!(!by(&[1, 2, 7, 8]), "of no city");
    }

    #[test]
    fn nothing_is_confirmed_in_a_cluster_without_voters() {
        let claim =
            Claim { vote: Vote::new_committed(3, 1), committed: Some(7), voter_sets: Vec::new() };
        assert!(!claim.is_confirmed_by(&BTreeSet::from([1])));
    }
}
