//! Handles a leader or candidate that is not in this node's topology.
//!
//! The caller may have been admitted while this node was offline, which only the leader's log would
//! show. It may also be an impostor with a certificate from the peer CA. This node therefore
//! accepts it only after a known member confirms its membership.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::WatchReceiver as _;
use parking_lot::Mutex;
use registry_ledger::Standing;
use registry_proto::peer::IsMemberRequest;
use tokio::time::{Instant, timeout};

use crate::raft::consensus::Consensus;

/// Timeout for asking the members about an unknown peer.
const MEMBERSHIP_QUERY_TIMEOUT: Duration = Duration::from_secs(2);
const MEMBERSHIP_QUERY_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(in crate::raft) struct UnknownPeers {
    vouched_for: Mutex<BTreeSet<u64>>,
    asked_at: Mutex<BTreeMap<u64, Instant>>,
}

impl Consensus {
    /// Returns whether a node is a member according to the local ledger or the local Raft
    /// membership.
    pub(in crate::raft) fn is_member(&self, node_id: u64) -> bool {
        let topology = self.directory().topology();
        let recorded = topology.as_ref().and_then(|topology| topology.members.get(&node_id));
        let metrics = self.raft().metrics();
        recorded.is_some_and(|member| member.standing != Standing::Retired)
            || metrics.borrow_watched().membership_config.membership().get_node(&node_id).is_some()
    }

    /// Returns whether a leader or candidate is a known member, or another member has confirmed its
    /// membership. If neither is true, this starts asking the other members in the background.
    pub(in crate::raft) fn is_confirmed_member(&self, node_id: u64) -> bool {
        let (config, strangers) = (&self.inner.config, &self.inner.strangers);
        // Also accept a node that is listed in this node's configuration, because every member that
        // could confirm the node's membership may be gone.
        let is_known =
            self.directory().topology().is_none_or(|of| of.members.contains_key(&node_id))
                || config.member(node_id).is_some()
                || config.dial.iter().any(|dial| dial.id == node_id)
                || self.is_member(node_id)
                || strangers.vouched_for.lock().contains(&node_id);
        let mut asked_at = strangers.asked_at.lock();
        if !is_known
            && asked_at.get(&node_id).is_none_or(|at| at.elapsed() > MEMBERSHIP_QUERY_INTERVAL)
        {
            asked_at.insert(node_id, Instant::now());
            tokio::spawn(timeout(MEMBERSHIP_QUERY_TIMEOUT, self.clone().ask_about(node_id)));
        }
        is_known
    }

    async fn ask_about(self, node_id: u64) {
        let others = self.directory().present().into_iter().map(|member| member.id);
        let clients = others.filter(|id| *id != self.inner.config.node.id);
        let clients = clients.filter_map(|id| self.inner.peers.client(id));
        let asked =
            clients.map(async |mut client| client.is_member(IsMemberRequest { node_id }).await);
        let mut answers: FuturesUnordered<_> = asked.collect();
        while let Some(answer) = answers.next().await {
            if answer.is_ok_and(|answer| answer.into_inner().is_member) {
                self.inner.strangers.vouched_for.lock().insert(node_id);
                return;
            }
        }
        tracing::warn!(node_id, "rejected a leader or candidate that no member knows");
    }
}
