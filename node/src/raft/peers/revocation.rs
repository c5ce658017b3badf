//! Fetches certificate revocation lists from the other members, so that a list given to one node
//! reaches all nodes.
//!
//! The lists do not go through the Raft log. They must spread while there is no quorum, and a
//! compromised leader must not be able to hold back its own revocation. The CA's signature
//! authenticates a list, so the peer that delivers it need not be trusted.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use registry_core::revocation::{InvalidList, RevocationList};
use registry_proto::peer::{RevocationListsReply, RevocationListsRequest};
use sha2::{Digest as _, Sha256};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};

use crate::env::blocking;
use crate::raft::consensus::Consensus;
use crate::raft::peers::network::PeerClient;
use crate::security::{Certificates, OfferedLists, UnverifiedList};

const FETCH_INTERVAL: Duration = Duration::from_secs(2);
const FETCH_TIMEOUT: Duration = Duration::from_secs(2);
/// Time that a member has to confirm a new revocation list, before an alarm is raised.
///
/// The member needs up to 2 s to fetch the list, and this node needs up to 2 s more to see that it
/// has done so. Before the timeout starts, this node needs up to 1 s to read a changed file and up
/// to 2 s to query the members. The alarm is therefore raised at most 8 s after the file changed.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of revocation lists per port in one response. A response with more lists is
/// ignored, because each list costs a signature check.
const LISTS_PER_PORT_LIMIT: usize = 256;

/// This node's knowledge of the other members' revocation lists.
pub(in crate::raft) struct ListExchange {
    certificates: Arc<Certificates>,
    members: Mutex<BTreeMap<u64, MemberLists>>,
    /// Becomes true when the first member has sent its revocation lists, or when the first round of
    /// requests has ended without a response.
    has_fetched: watch::Sender<bool>,
}

#[derive(Default)]
struct MemberLists {
    /// The revocation lists in the member's last response, and their digest.
    lists: OfferedLists,
    sha256: Bytes,
    /// A revocation list that the member offers and this node needs, but whose signature this node
    /// cannot verify.
    unverified: Option<UnverifiedList>,
    /// The time since which the member has not confirmed that it holds this node's revocation
    /// lists. `None` if it has confirmed them.
    unconfirmed_since: Option<Instant>,
}

enum FetchResult {
    Changed(Bytes, OfferedLists),
    Unchanged,
    Failed,
}

impl ListExchange {
    pub(super) fn new(certificates: Arc<Certificates>) -> Self {
        Self { certificates, members: Mutex::default(), has_fetched: watch::Sender::new(false) }
    }

    /// Responds to a peer's request for this node's revocation lists. The lists are omitted if the
    /// peer already has them.
    pub(super) fn respond(&self, request: &RevocationListsRequest) -> RevocationListsReply {
        let OfferedLists { client, peer } = self.certificates.offered_lists();
        let mut hash = Sha256::new().chain_update(client.len().to_be_bytes());
        client.iter().chain(&peer).for_each(|list| hash.update(list.id()));
        let sha256 = Bytes::copy_from_slice(&hash.finalize());
        if sha256 == request.known_sha256 {
            return RevocationListsReply { sha256, ..Default::default() };
        }
        let encode = |lists: &[Arc<RevocationList>]| {
            lists.iter().map(|list| Bytes::copy_from_slice(list.der())).collect()
        };
        RevocationListsReply { sha256, client_lists: encode(&client), peer_lists: encode(&peer) }
    }

    async fn record(&self, node_id: u64, result: FetchResult) {
        let lists = {
            let mut members = self.members.lock();
            let member = members.entry(node_id).or_default();
            if let FetchResult::Changed(sha256, lists) = result {
                (member.sha256, member.lists) = (sha256, lists);
            }
            member.lists.clone()
        };
        // Verify the lists again even if they are unchanged, because this node's CA file may have
        // changed.
        let mut unverified = None;
        if !lists.is_empty() {
            let certificates = self.certificates.clone();
            // The task fails only while the node stops.
            let accepted = blocking(move || certificates.accept_lists(&lists)).await;
            unverified = accepted.ok().flatten();
        }
        self.members.lock().entry(node_id).or_default().unverified = unverified;
        self.check_confirmations();
    }

    fn check_confirmations(&self) {
        let own = self.certificates.offered_lists();
        for member in self.members.lock().values_mut() {
            let is_confirmed = own.is_covered_by(&member.lists);
            let since = member.unconfirmed_since.unwrap_or_else(Instant::now);
            member.unconfirmed_since = (!is_confirmed).then_some(since);
        }
    }

    fn unconfirmed(&self) -> Vec<u64> {
        let is_overdue = |since: Instant| since.elapsed() >= CONFIRMATION_TIMEOUT;
        let members = self.members.lock();
        let overdue = members.iter().filter(|(_, it)| it.unconfirmed_since.is_some_and(is_overdue));
        overdue.map(|(id, _)| *id).collect()
    }
}

async fn fetch(client: Option<PeerClient>, known_sha256: Bytes) -> FetchResult {
    let Some(mut client) = client else { return FetchResult::Failed };
    let request = RevocationListsRequest { known_sha256: known_sha256.clone() };
    let reply = match timeout(FETCH_TIMEOUT, client.get_revocation_lists(request)).await {
        Ok(Ok(reply)) => reply.into_inner(),
        Ok(Err(_)) | Err(_) => return FetchResult::Failed,
    };
    if reply.sha256 == known_sha256 {
        return FetchResult::Unchanged;
    }
    match (decode(&reply.client_lists), decode(&reply.peer_lists)) {
        (Ok(client), Ok(peer)) => FetchResult::Changed(reply.sha256, OfferedLists { client, peer }),
        _ => FetchResult::Failed,
    }
}

fn decode(lists: &[Bytes]) -> Result<Vec<Arc<RevocationList>>, InvalidList> {
    if lists.len() > LISTS_PER_PORT_LIMIT {
        return Err(InvalidList);
    }
    lists.iter().map(|der| RevocationList::from_der(der).map(Arc::new)).collect()
}

/// Periodically fetches the revocation lists of every other member, until the node stops. It must
/// start after the storage is open, because only the process that has locked the data folder may
/// write to it.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let (peers, config) = (&consensus.inner.peers, &consensus.inner.config);
    let exchange = peers.list_exchange();
    let (certificates, data_dir) = (exchange.certificates.clone(), config.node.data_dir.clone());
    if blocking(move || certificates.store_lists_in(&data_dir)).await.is_err() {
        return;
    }
    loop {
        let next_round = Instant::now() + FETCH_INTERVAL;
        let present = consensus.directory().present().into_iter().map(|member| member.id);
        let others: Vec<u64> = present.filter(|id| *id != config.node.id).collect();
        let mut fetches = FuturesUnordered::new();
        {
            let mut members = exchange.members.lock();
            members.retain(|id, _| others.contains(id));
            for id in others {
                let (client, known) = (peers.client(id), members.entry(id).or_default());
                let known_sha256 = known.sha256.clone();
                fetches.push(async move { (id, fetch(client, known_sha256).await) });
            }
        }
        exchange.check_confirmations();
        while let Some((id, result)) = fetches.next().await {
            let has_responded = matches!(result, FetchResult::Changed(..));
            exchange.record(id, result).await;
            if has_responded {
                exchange.has_fetched.send_replace(true);
            }
        }
        exchange.has_fetched.send_replace(true);
        sleep_until(next_round).await;
    }
}

impl Consensus {
    /// Waits up to 2 s for any member to send its revocation lists. The node opens its client port
    /// only afterwards, so that it does not accept a TLS certificate that was revoked while the
    /// node was down.
    pub(crate) async fn wait_for_revocation_lists(&self) {
        let mut has_fetched = self.inner.peers.list_exchange().has_fetched.subscribe();
        // If no member responds in time, start with the revocation lists that this node already
        // has.
        let _ = timeout(FETCH_TIMEOUT, has_fetched.wait_for(|has_fetched| *has_fetched)).await;
    }

    /// Returns a revocation list that this node needs but cannot verify, if any, with the id of the
    /// member that offers it.
    pub(crate) fn unverified_revocation_list(&self) -> Option<(u64, UnverifiedList)> {
        let members = self.inner.peers.list_exchange().members.lock();
        members.iter().find_map(|(id, member)| Some((*id, member.unverified.clone()?)))
    }

    /// Returns the members that have not confirmed in time that they hold this node's revocation
    /// lists.
    ///
    /// A member that was stopped on purpose is omitted: it serves no clients, and it fetches the
    /// lists when it starts.
    pub(crate) fn members_without_revocation_lists(&self) -> Vec<u64> {
        let stopped = self.inner.peer_health.stopped();
        let mut unconfirmed = self.inner.peers.list_exchange().unconfirmed();
        unconfirmed.retain(|id| !stopped.contains(id));
        unconfirmed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::security::test_node::TestNode;
    use crate::security::test_pki::Authority;

    fn node_with_list() -> TestNode {
        let authority = Authority::new();
        let (node, holder) = (TestNode::new(&authority), authority.issue(&[], &["holder"]));
        node.write("client-ca.crl", authority.list(1, 1, &[holder.certificate.der()]));
        node
    }

    #[test]
    fn lists_are_sent_only_to_a_peer_that_does_not_know_them() {
        let exchange = ListExchange::new(node_with_list().certificates);
        let first = exchange.respond(&RevocationListsRequest::default());
        assert_eq!((first.client_lists.len(), first.peer_lists.len()), (1, 0));
        let again = exchange.respond(&RevocationListsRequest { known_sha256: first.sha256 });
        assert!(again.client_lists.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_member_without_the_list_is_reported() {
        let node = node_with_list();
        let exchange = ListExchange::new(node.certificates.clone());
        let has = |lists| FetchResult::Changed(Bytes::new(), lists);
        exchange.record(12, FetchResult::Failed).await;
        exchange.record(13, has(OfferedLists::default())).await;
        exchange.record(21, has(node.certificates.offered_lists())).await;
        assert!(exchange.unconfirmed().is_empty(), "they still have time");
        exchange.record(21, FetchResult::Failed).await;
        tokio::time::advance(CONFIRMATION_TIMEOUT).await;
        assert_eq!(exchange.unconfirmed(), [12, 13]);
        exchange.record(12, has(node.certificates.offered_lists())).await;
        assert_eq!(exchange.unconfirmed(), [13]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_cluster_without_lists_needs_no_confirmation() {
        let exchange = ListExchange::new(TestNode::new(&Authority::new()).certificates);
        exchange.record(12, FetchResult::Failed).await;
        tokio::time::advance(CONFIRMATION_TIMEOUT).await;
        assert!(exchange.unconfirmed().is_empty());
    }
}
