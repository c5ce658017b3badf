//! Transfers leadership without failing any request. In-flight entries complete first. Queued
//! commands get `NOT_LEADER` and are retried on the new leader.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use openraft::{RaftMetrics, ServerState};
use registry_core::fitness::Fitness;
use registry_ledger::Message;
use tokio::time::Instant;

use crate::consensus_types::TypeConfig;
use crate::raft::consensus::Consensus;
use crate::raft::membership::hello;
use crate::raft::messages;

/// Timeout for in-flight entries to complete before the transfer.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout for one candidate's election, which takes several round trips.
const ELECTED_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of attempts to transfer leadership. The attempts cycle through the candidates.
const ATTEMPTS: usize = 6;
/// How often this node may be re-elected before the transfer fails. Each re-election means that a
/// candidate could not win, and writes wait during all attempts.
const REELECTIONS_LIMIT: usize = 2;
/// How long to wait for any new leader after the last attempt. It exceeds the leader lease plus one
/// election.
const LAST_ELECTION_TIMEOUT: Duration = Duration::from_secs(6);
/// A node that has not responded for this long counts as unreachable.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(1);
/// Timeout for announcing to a peer that this node is stopping.
const LEAVING_TIMEOUT: Duration = Duration::from_millis(300);
/// A node at most this many entries behind counts as caught up, which allows for in-flight entries.
const CAUGHT_UP_ENTRIES: u64 = 256;

/// The result of a successful leadership transfer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transferred {
    pub(crate) from: u64,
    pub(crate) to: u64,
    pub(crate) term: u64,
    pub(crate) took: Duration,
}

/// Why a leadership transfer failed.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
#[error("{}", self.message())]
pub(crate) enum TransferError {
    /// This node is not the leader.
    NotLeader,
    /// No eligible voter is healthy and has caught up with the log.
    NobodyReady,
    /// In-flight entries did not complete, possibly because there is no quorum.
    Busy,
    /// The candidate was not elected.
    NotElected,
}

impl TransferError {
    /// Returns the message that the caller gets.
    pub(crate) fn message(&self) -> Message {
        match self {
            Self::NotLeader => messages::transfer_not_leader(),
            Self::NobodyReady => messages::transfer_nobody_ready(),
            Self::Busy => messages::transfer_busy(),
            Self::NotElected => messages::transfer_not_elected(),
        }
    }
}

/// Returns whether a node recently responded to this leader's heartbeat.
pub(in crate::raft) fn heard(metrics: &RaftMetrics<TypeConfig>, id: u64) -> bool {
    let heard = metrics.heartbeat.as_ref().and_then(|heard| (*heard.get(&id)?).as_ref());
    heard.is_some_and(|at| openraft::Instant::elapsed(&**at) < UNREACHABLE_TIMEOUT)
}

/// Returns the match index and id of each node that has caught up and responded recently. Empty
/// unless this node is the leader.
pub(in crate::raft) fn caught_up(metrics: &RaftMetrics<TypeConfig>) -> Vec<(u64, u64)> {
    let last = metrics.last_log_index.unwrap_or(0);
    let matched = metrics.replication.iter().flatten();
    matched
        .filter_map(|(id, matched)| Some((matched.as_ref()?.index, *id)))
        .filter(|(matched, id)| {
            heard(metrics, *id) && matched.saturating_add(CAUGHT_UP_ENTRIES) >= last
        })
        .collect()
}

impl Consensus {
    /// Returns the match index and id of each member that has caught up and is not sick. Empty
    /// unless this node is the leader.
    pub(super) fn healthy_members(&self, metrics: &RaftMetrics<TypeConfig>) -> Vec<(u64, u64)> {
        // On a quiet day, a member with a hung disk misses only a few entries. If it runs an older
        // release, the only sign of that disk is that the member has missed them for a long time.
        let lagging = self.lagging(metrics);
        let mut members = caught_up(metrics);
        members.retain(|(_, id)| {
            self.fitness(*id).sickness().is_none() && lagging.iter().all(|(late, _)| late != id)
        });
        members
    }

    /// Returns the healthy voters that satisfy `may_lead` and have caught up, the best successor
    /// first. A voter with a clock alarm comes last. Otherwise the highest match index comes first.
    pub(in crate::raft) fn caught_up(&self, may_lead: impl Fn(u64) -> bool) -> Vec<u64> {
        let own = self.inner.config.node.id;
        let metrics = self.raft().metrics().borrow_watched().clone();
        let voters: BTreeSet<u64> = metrics.membership_config.membership().voter_ids().collect();
        let mut ready = self.healthy_members(&metrics);
        ready.retain(|(_, id)| *id != own && voters.contains(id) && may_lead(*id));
        ready.sort_by_cached_key(|(matched, id)| (self.fitness(*id), Reverse(*matched), *id));
        ready.into_iter().map(|(_, id)| id).collect()
    }

    /// Transfers leadership to a voter that satisfies `may_lead`.
    ///
    /// Once a transfer has begun, openraft accepts no more entries in that term. If the candidate
    /// has not won after an election timeout, openraft makes this node campaign again.
    pub(crate) async fn transfer_leadership(
        &self,
        may_lead: impl Fn(u64) -> bool + Send,
    ) -> Result<Transferred, TransferError> {
        let from = self.inner.config.node.id;
        if self.current_leader() != Some(from) {
            return Err(TransferError::NotLeader);
        }
        if self.caught_up(&may_lead).is_empty() {
            return Err(TransferError::NobodyReady);
        }
        let drained = tokio::time::timeout(DRAIN_TIMEOUT, self.inner.batcher.drained()).await;
        let Ok(_nothing_under_way) = drained else { return Err(TransferError::Busy) };
        let began = Instant::now();
        // Try the nodes that satisfy `may_lead` first, and then any other voter that has caught up.
        let mut candidates = self.caught_up(&may_lead);
        candidates.extend(self.caught_up(|id| !may_lead(id)));
        let (to, term) = self.offer_leadership(&candidates).await?;
        let took = began.elapsed();
        tracing::info!(to, term, ?took, "leadership transferred");
        match may_lead(to) {
            true => Ok(Transferred { from, to, term, took }),
            false => Err(TransferError::NotElected),
        }
    }

    /// Asks one candidate after another to campaign. Returns the new leader's id and term.
    async fn offer_leadership(&self, candidates: &[u64]) -> Result<(u64, u64), TransferError> {
        let (from, mut term, mut reelections) = (self.inner.config.node.id, self.term(), 0);
        for to in candidates.iter().cycle().take(ATTEMPTS) {
            tracing::info!(to, "transferring leadership");
            let offered = self.raft().trigger().transfer_leader(*to).await;
            offered.map_err(|_stopped| TransferError::NotLeader)?;
            match self.next_leader((from, term), ELECTED_TIMEOUT).await {
                Some((leader, next_term)) if leader == from => {
                    (term, reelections) = (next_term, reelections + 1);
                    if reelections == REELECTIONS_LIMIT {
                        return Err(TransferError::NotElected);
                    }
                }
                Some(next) => return Ok(next),
                None => {}
            }
        }
        let next = self.next_leader((from, term), LAST_ELECTION_TIMEOUT).await;
        next.filter(|(leader, _)| *leader != from).ok_or(TransferError::NotElected)
    }

    /// Transfers leadership if this node is the leader. Before a clean stop, for example, this
    /// saves the cluster an election timeout.
    ///
    /// Nodes in the preferred city are tried first. If no city is preferred, nodes in this node's
    /// own city are tried first. A node with a clock alarm is the last choice in any city.
    pub(crate) async fn step_down(&self, may_lead: impl Fn(u64) -> bool + Send + Sync) {
        if !self.leads() {
            return;
        }
        let topology = self.directory().topology();
        let city_of = |id: u64| self.directory().member(id).map(|member| member.city);
        let preferred = topology.as_ref().and_then(|of| of.preferred_city.clone());
        let first = preferred.unwrap_or_else(|| self.inner.config.node.city.clone());
        let near = |id: u64| may_lead(id) && city_of(id).is_some_and(|city| city == first);
        let anywhere = |id: u64| match (&topology, city_of(id)) {
            (Some(topology), Some(city)) => may_lead(id) && !topology.is_witness(&city),
            _ => false,
        };
        let best = self.caught_up(anywhere).first().map_or(Fitness::Fit, |id| self.fitness(*id));
        let near = |id: u64| near(id) && self.fitness(id) <= best;
        let transferred = match self.transfer_leadership(near).await {
            Err(TransferError::NobodyReady) => self.transfer_leadership(anywhere).await,
            other => other,
        };
        match transferred {
            Ok(_) | Err(TransferError::NotLeader) => {}
            Err(why) => {
                tracing::warn!(%why, "this node should step down, but could not transfer leadership")
            }
        }
    }

    /// Ends the heartbeats of a stopping leader that could not transfer leadership, and returns
    /// whether it did so. Such a leader accepts no more writes, but its heartbeats would keep the
    /// other voters from replacing it.
    pub(crate) fn abandon_leadership(&self) -> bool {
        let voters = self.raft().metrics().borrow_watched().membership_config.voter_ids().count();
        let abandons = self.leads() && voters > 1;
        if abandons {
            tracing::warn!("stopping as the leader; the other nodes will hold an election");
            self.raft().runtime_config().heartbeat(false);
        }
        abandons
    }

    /// Announces to all peers that this node is stopping, so that they do not report it as failed.
    pub(crate) async fn say_stopping(&self) {
        self.inner.stopping.store(true, Ordering::Relaxed);
        let others = self.directory().present().into_iter().map(|member| member.id);
        let others = others.filter(|id| *id != self.inner.config.node.id);
        let told =
            others.map(|id| hello::say_stopping(self.inner.peers.client(id), LEAVING_TIMEOUT));
        join_all(told).await;
    }

    /// Waits until a leader is elected to succeed node `from`, which led in term `before`. Returns
    /// the new leader's id and term. The id is `from` if that node was re-elected.
    async fn next_leader(
        &self,
        (from, before): (u64, u64),
        timeout: Duration,
    ) -> Option<(u64, u64)> {
        let mut metrics = self.raft().metrics();
        let known = async {
            loop {
                {
                    let now = metrics.borrow_watched();
                    let (leads, term) = (now.state == ServerState::Leader, now.current_term);
                    let next = |leader: &u64| match *leader == from {
                        true => leads && term > before,
                        false => !leads,
                    };
                    if let Some(leader) = now.current_leader.filter(next) {
                        return Some((leader, term));
                    }
                }
                metrics.changed().await.ok()?;
            }
        };
        tokio::time::timeout(timeout, known).await.ok()?
    }
}
