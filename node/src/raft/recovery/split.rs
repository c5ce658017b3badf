//! Ends a split, in which two groups of nodes each continue the ledger.
//!
//! A recovery retires the other city's nodes, so after a failover in both cities, neither side has
//! a reason to call the other. Each node therefore keeps exchanging the proof of its recovery epoch
//! with the retired nodes. The side whose epoch is superseded stops, and stays stopped after a
//! restart. One successful call in either direction is enough.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use prost::Message as _;
use registry_proto::peer::{EpochProofReply, EpochProofRequest};

use super::epochs;
use crate::raft::consensus::Consensus;
use crate::security::signed::SignError;

/// Interval between the calls to retired nodes while a city is out of the quorum.
const CONTACT_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between those calls after the city has returned. The retired machines are then
/// usually gone.
const SLOW_CONTACT_INTERVAL: Duration = Duration::from_secs(30);

/// Why a superseded node's ledger has committed entries that the continuing ledger does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Split {
    /// This node went through a failover that the continuing ledger does not descend from.
    RivalFailover,
    /// The failover continued from a shorter log, because the operators accepted a loss.
    AcceptedLoss,
}

/// The retired nodes that reported a rival ledger in the latest round of calls.
#[derive(Default)]
pub(in crate::raft) struct Rivals(Mutex<Vec<u64>>);

impl Consensus {
    /// Returns whether a recovery has superseded this node although its ledger has entries that
    /// the recovery did not keep.
    pub(crate) fn split(&self) -> Option<Split> {
        let directory = self.directory();
        let later = self.later().filter(|_| directory.superseded_by().is_some())?;
        let own_epoch = directory.recovery_epoch();
        // A retired node cannot survive a later recovery of this node's ledger.
        let retired = self.retired_members();
        let descends = later.id.number > own_epoch
            && !later.plan.survivors.iter().any(|survivor| retired.contains(&survivor.node_id));
        let own = self.defended_standing();
        // A booking belongs to this ledger alone if it follows a failover that only this side had.
        let first_own_epoch = own_epoch.min(later.id.number).max(1);
        if !descends && own.is_recorded && own.booked_through.0 >= first_own_epoch {
            return Some(Split::RivalFailover);
        }
        let has_more = later.id.number == own_epoch + 1
            && self.log_end().committed_index > later.plan.last_log_index();
        has_more.then_some(Split::AcceptedLoss)
    }

    /// Returns whether this node's recovery epoch may have acknowledged writes.
    ///
    /// After a crash, the ledger shows the recovery only once the node has applied its log again,
    /// which needs a leader. Until then, the evidence is a log entry from a leader of this epoch.
    pub(super) fn may_have_served_in_epoch(&self) -> bool {
        let directory = self.directory();
        let own = directory.epochs().own();
        directory.is_epoch_recorded()
            || own.is_some_and(|own| self.log_end().last_term > own.plan.new_term)
    }

    /// Returns the retired nodes that still run with a rival ledger.
    pub(crate) fn rivals(&self) -> Vec<u64> {
        self.inner.rivals.0.lock().clone()
    }

    /// Handles a peer's request for the proof of this node's epoch, which may bring the proof of
    /// the peer's epoch.
    pub(in crate::raft) fn exchange_epoch_proofs(
        &self,
        request: EpochProofRequest,
    ) -> Result<EpochProofReply, SignError> {
        // A node without a log has no ledger to stop, and adopts an epoch only when it joins.
        if !request.document.is_empty()
            && self.has_log()
            && let Err(error) = epochs::accept(self, request.document)
        {
            tracing::debug!(%error, "a caller's proof of its recovery epoch was not accepted");
        }
        let has_rival_ledger = self.split().is_some();
        Ok(EpochProofReply { document: self.encoded_epoch_proof()?, has_rival_ledger })
    }

    fn encoded_epoch_proof(&self) -> Result<bytes::Bytes, SignError> {
        let proof = self.directory().epochs().proof(self.claimed_standing())?;
        Ok(proof.map(|proof| proof.encode_to_vec()).unwrap_or_default().into())
    }

    pub(super) fn retired_members(&self) -> BTreeSet<u64> {
        let topology = self.directory().topology();
        let mut members: BTreeSet<u64> =
            topology.iter().flat_map(|topology| topology.members.keys().copied()).collect();
        for member in self.directory().present() {
            members.remove(&member.id);
        }
        members
    }

    /// Returns the retired nodes that could have a rival ledger. A node is skipped if its address
    /// is unknown, or if a member uses that address now.
    fn possible_rivals(&self) -> Vec<u64> {
        let directory = self.directory();
        let present = directory.present();
        let retired = self.retired_members().into_iter().filter_map(|id| directory.member(id));
        retired
            .filter(|old| !old.peer_address.is_empty())
            .filter(|old| present.iter().all(|member| member.peer_address != old.peer_address))
            .map(|old| old.id)
            .filter(|id| *id != self.inner.config.node.id)
            .collect()
    }

    /// Exchanges proofs with every retired node, and returns the nodes that have a rival ledger.
    async fn contact_retired_nodes(&self) -> Vec<u64> {
        let retired = self.possible_rivals();
        if retired.is_empty() {
            return Vec::new();
        }
        let Ok(document) = self.encoded_epoch_proof() else { return Vec::new() };
        let calls = retired.into_iter().map(async |node_id| {
            let request = EpochProofRequest { document: document.clone() };
            let reply = epochs::ask(self, node_id, request).await.ok()?;
            if let Err(error) = epochs::accept(self, reply.document) {
                tracing::debug!(node_id, %error, "a retired node has no acceptable proof");
            }
            reply.has_rival_ledger.then_some(node_id)
        });
        join_all(calls).await.into_iter().flatten().collect()
    }
}

/// Calls the retired nodes for as long as this node serves in an epoch that a recovery began.
pub(in crate::raft) async fn run(consensus: Consensus) {
    #[cfg(feature = "planted")]
    if crate::planted::is(crate::planted::Bug::EpochUnchecked) {
        return;
    }
    let directory = consensus.directory();
    while directory.later_epoch().is_none() {
        if directory.recovery_epoch() > 0 && directory.is_epoch_recorded() {
            let rivals = consensus.contact_retired_nodes().await;
            *consensus.inner.rivals.0.lock() = rivals;
        }
        let is_urgent = directory.is_one_city() || !consensus.rivals().is_empty();
        tokio::time::sleep(if is_urgent { CONTACT_INTERVAL } else { SLOW_CONTACT_INTERVAL }).await;
    }
    consensus.inner.rivals.0.lock().clear();
}
