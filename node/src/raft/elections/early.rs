//! Starts an election without waiting for the leader's lease when the leader is gone.
//!
//! 1. A follower loses its leader: the last connection from the leader closes, or the leader has
//!    been silent for the minimum election timeout.
//! 2. The follower cannot reach the leader over a new connection either.
//! 3. It sends an early pre-vote: a pre-vote that names the leader to be replaced. A voter grants
//!    it only if it has lost that leader too.
//! 4. With a quorum of grants, the follower campaigns as if the leader had transferred leadership
//!    to it. The voters then decide by term and log, without waiting for the lease.
//!
//! A refused early pre-vote changes no term, vote or lease. A leader that sends no heartbeats but
//! still responds to calls is replaced only after its lease and an election timeout.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::WatchReceiver as _;
use openraft::impls::EmptyNode;
use openraft::network::{RPCOption, RaftNetworkFactory as _, RaftNetworkV2 as _};
use openraft::raft::{TransferLeaderRequest, VoteRequest, VoteResponse};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout};

use crate::consensus_types::{LogId, TypeConfig, Vote};
use crate::raft::consensus::Consensus;
use crate::raft::membership::hello::{self, HelloError};
use crate::raft::quorum::is_quorum;

/// Delay between the first attempts of two successive candidates, and between the attempts of one
/// candidate. A voter also waits this long for its own connections from the leader to close.
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(60);
/// How long a grant excludes other candidates. Two candidates that campaign together can depose
/// each other, which would cost a whole election timeout.
const GRANT_TIMEOUT: Duration = Duration::from_millis(300);
/// Timeout for the attempt to reach the leader, and for one round of early pre-votes.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(300);
/// How often a node that hears no leader checks whether it has a leader again.
const WATCH_INTERVAL: Duration = Duration::from_millis(200);

/// The candidate whose early pre-vote this node granted last.
#[derive(Default)]
pub(in crate::raft) struct EarlyGrant(Mutex<Option<Grant>>);

struct Grant {
    candidate: u64,
    last_log_id: Option<LogId>,
    at: Instant,
}

impl EarlyGrant {
    /// Grants the request unless another candidate holds a recent grant. A candidate with a longer
    /// log takes the grant over, because the other candidate may be unable to win.
    fn try_grant(&self, request: &VoteRequest<TypeConfig>) -> bool {
        let (candidate, last_log_id) = (request.vote.leader_id.node_id, request.last_log_id);
        let mut grant = self.0.lock();
        let held = grant.as_ref().filter(|held| held.at.elapsed() < GRANT_TIMEOUT);
        match held {
            // A repeated request does not extend the grant, so it cannot block others for long.
            Some(held) if held.candidate == candidate => return true,
            Some(held) if held.last_log_id >= last_log_id => return false,
            Some(_) | None => {}
        }
        *grant = Some(Grant { candidate, last_log_id, at: Instant::now() });
        true
    }
}

impl Consensus {
    /// Decides an early pre-vote. `ordinary` is openraft's response to it, which refuses while the
    /// leader's lease runs.
    pub(in crate::raft) async fn grants_early_pre_vote(
        &self,
        request: &VoteRequest<TypeConfig>,
        ordinary: &VoteResponse<TypeConfig>,
    ) -> bool {
        let leader = ordinary.vote.leader_id;
        let could_win = request.vote.leader_id.term > leader.term
            && request.last_log_id >= ordinary.last_log_id;
        let replaces_own_leader = request.leadership_transfer_from == Some(ordinary.vote)
            && self.followed_vote() == Some(ordinary.vote);
        if !could_win || !replaces_own_leader {
            return false;
        }
        let mut counts = self.inner.connections.subscribe();
        let closed =
            async { counts.wait_for(|open| !open.contains_key(&leader.node_id)).await.is_ok() };
        let has_lost = self.has_lost(leader.node_id)
            || timeout(ATTEMPT_INTERVAL, closed).await == Ok(true)
            || self.has_lost(leader.node_id);
        has_lost && self.inner.early_grant.try_grant(request)
    }

    /// Returns whether this node has no connection from `leader`, or gets no messages from it.
    fn has_lost(&self, leader: u64) -> bool {
        !self.inner.connections.is_connected(leader) || self.inner.peers.timing.is_silent(leader)
    }

    /// Returns the vote of the leader that this node follows, if it follows one.
    fn followed_vote(&self) -> Option<Vote> {
        let vote = self.raft().metrics().borrow_watched().vote;
        (vote.committed && vote.leader_id.node_id != self.inner.config.node.id).then_some(vote)
    }

    /// Returns how many voters may try before this node, or `None` if this node is not a voter.
    ///
    /// The voters of the leader's city go first, because they have the longest logs and the same
    /// clients nearby. A witness goes last.
    fn rank(&self, leader: u64) -> Option<u32> {
        let city_of = |id: u64| self.directory().member(id).map(|member| member.city);
        let topology = self.directory().topology();
        let is_witness = |city: &str| topology.as_ref().is_some_and(|of| of.is_witness(city));
        let voters = self.freshness().voter_sets().into_iter().flatten().filter(|id| *id != leader);
        let ordered: BTreeSet<_> = voters
            .map(|id| {
                (city_of(id).is_some_and(|it| is_witness(&it)), city_of(id) != city_of(leader), id)
            })
            .collect();
        let rank = ordered.iter().position(|(_, _, id)| *id == self.inner.config.node.id)?;
        u32::try_from(rank).ok()
    }

    /// Tries to reach a node over a new connection, because a cached connection may be broken
    /// although the node is alive.
    async fn is_unreachable(&self, node_id: u64) -> bool {
        let client = self.inner.peers.uncached_client(node_id);
        matches!(hello::ask(client, false, RESPONSE_TIMEOUT).await, Err(HelloError::Unreachable(_)))
    }

    /// Runs one round of early pre-votes, and returns whether a quorum granted it.
    async fn wins_early_pre_vote(&self, followed: Vote) -> bool {
        let own = self.inner.config.node.id;
        let vote = Vote::new(followed.leader_id.term + 1, own);
        let mut request = VoteRequest::new(vote, self.inner.log.last_log_id());
        request.leadership_transfer_from = Some(followed);
        if !self.inner.early_grant.try_grant(&request) {
            return false;
        }
        let sets = self.freshness().voter_sets();
        let mut others: BTreeSet<u64> = sets.iter().flatten().copied().collect();
        others.retain(|id| ![own, followed.leader_id.node_id].contains(id));
        let ask = |id: u64| {
            let (mut peers, request) = (self.inner.peers.clone(), request.clone());
            async move {
                let mut peer = peers.new_client(id, &EmptyNode {}).await;
                let response = peer.pre_vote(request, RPCOption::new(RESPONSE_TIMEOUT)).await;
                response.is_ok_and(|response| response.vote_granted).then_some(id)
            }
        };
        let mut responses: FuturesUnordered<_> = others.into_iter().map(ask).collect();
        let mut granted = BTreeSet::from([own]);
        while let Some(voter) = responses.next().await {
            granted.extend(voter);
            if is_quorum(&sets, |id| granted.contains(&id)) {
                return true;
            }
        }
        false
    }

    /// Tries to replace the leader of `followed`, until its lease would have ended anyway.
    async fn replace_early(&self, followed: Vote) {
        let (leader, config) = (followed.leader_id.node_id, &self.inner.config);
        let deadline = Instant::now() + Duration::from_millis(config.raft.election_timeout_max_ms);
        let Some(rank) = self.rank(leader) else { return };
        if !self.is_unreachable(leader).await {
            return;
        }
        sleep(ATTEMPT_INTERVAL * rank).await;
        let is_needed = || {
            self.followed_vote() == Some(followed) && self.has_lost(leader) && self.serves().is_ok()
        };
        while Instant::now() < deadline && is_needed() {
            if self.wins_early_pre_vote(followed).await && is_needed() {
                tracing::info!(
                    leader,
                    "a quorum has lost contact with the leader; starting an early election"
                );
                let request = TransferLeaderRequest::new(followed, config.node.id, None);
                // If this fails, Raft has stopped or the node already follows another leader.
                let _ = self.raft().handle_transfer_leader(request).await;
                return;
            }
            sleep(ATTEMPT_INTERVAL).await;
        }
    }
}

/// Watches the leader's connections and messages until the node stops.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let timing = &consensus.inner.peers.timing;
    let mut counts = consensus.inner.connections.subscribe();
    let mut before = counts.borrow_and_update().clone();
    // Each silence causes one attempt, so that a node that is cut off does not keep trying.
    let mut handled_silence = None;
    loop {
        let leader = consensus.followed_vote().map(|vote| vote.leader_id.node_id);
        let wait = leader.map(|id| timing.until_silent(id)).filter(|wait| !wait.is_zero());
        if let Ok(Err(_stopped)) = timeout(wait.unwrap_or(WATCH_INTERVAL), counts.changed()).await {
            return;
        }
        let open = counts.borrow_and_update().clone();
        let was_open = std::mem::replace(&mut before, open);
        let Some(vote) = consensus.followed_vote() else { continue };
        let leader = vote.leader_id.node_id;
        let has_closed = was_open.contains_key(&leader) && !before.contains_key(&leader);
        let silence = timing.is_silent(leader).then(|| (vote, timing.last_arrival(leader)));
        if has_closed || (silence.is_some() && silence != handled_silence) {
            handled_silence = silence;
            Box::pin(consensus.replace_early(vote)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(candidate: u64, last_index: u64) -> VoteRequest<TypeConfig> {
        let last = LogId::new(Vote::new(1, 11).leader_id, last_index);
        VoteRequest::new(Vote::new(2, candidate), Some(last))
    }

    #[tokio::test(start_paused = true)]
    async fn one_candidate_holds_the_grant_until_it_expires_or_a_longer_log_asks() {
        let grant = EarlyGrant::default();
        assert!(grant.try_grant(&request(12, 7)));
        assert!(!grant.try_grant(&request(13, 7)));
        assert!(grant.try_grant(&request(21, 8)));

        sleep(GRANT_TIMEOUT / 2).await;
        assert!(grant.try_grant(&request(21, 8)));
        assert!(!grant.try_grant(&request(12, 7)));
        sleep(GRANT_TIMEOUT / 2).await;
        assert!(grant.try_grant(&request(12, 7)), "repeating a request must not extend the grant");
    }
}
