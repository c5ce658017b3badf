//! Detects two processes that run as the same node.
//!
//! Each start of a node is an incarnation with a random id, which is sent with every peer call.
//! Cloning a running machine creates two processes that would both vote and lead as the same node.
//! A peer that has seen a newer incarnation therefore rejects the older incarnations. Any two
//! majorities overlap, so only the newest incarnation can lead or count towards a quorum.
//!
//! Each peer orders the incarnations by their first calls to it, because neither a clock nor a
//! counter on disk survives a rollback of the machine. Peers can therefore disagree, for example if
//! one of them restarts while both processes run. Both processes then stop, which is safe. The next
//! start is a new incarnation, which every peer accepts.
//!
//! Incarnations are compared only if they have the same storage id. A process with another data
//! folder, such as an empty folder that was used by mistake, is rejected for its storage id. It
//! must not displace the running node.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use parking_lot::Mutex;
use registry_wording::{error_texts, text};
use tonic::metadata::{BinaryMetadataValue, MetadataMap, MetadataValue};
use tonic::{Request, Status};

use crate::raft::membership::directory::STORAGE_ID;

/// Metadata key for the incarnation id, on every peer call.
const HEADER: &str = "incarnation-bin";
/// Metadata key that marks a rejection because another process uses the caller's node id.
const REFUSED: &str = "runs-twice";
const BYTES: usize = 16;
/// Number of incarnations (process starts) remembered per node. In practice no node restarts this
/// often while an older process is still calling.
const REMEMBERED: usize = 64;

/// The error for a node whose id is in use by a newer process.
#[error_texts]
#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
#[error(
    "a second process, which was started later, is also running as node {0}: this machine or \
     its data folder was cloned while the node was running. This process stops, so that the \
     node cannot vote twice. Find and stop the other process before you restart this one. If \
     the other process ran for more than a moment, replace the node (`registryctl runbook \
     node-replaced`)"
)]
pub struct RunsTwice(pub(in crate::raft) u64);

/// Generates this process's incarnation id, a random id for each start of the node, as a metadata
/// value.
pub(in crate::raft) fn own() -> anyhow::Result<BinaryMetadataValue> {
    Ok(MetadataValue::from_bytes(&registry_core::ids::random_bytes::<BYTES>()?))
}

/// Adds this process's incarnation id to a call's metadata.
pub(in crate::raft) fn name(metadata: &mut MetadataMap, own: &BinaryMetadataValue) {
    metadata.insert_bin(HEADER, own.clone());
}

/// Returns whether a rejection says that another process uses the caller's node id.
pub(in crate::raft) fn is_refused(refusal: &Status) -> bool {
    refusal.metadata().contains_key(REFUSED)
}

/// The process that made a peer call.
#[derive(Clone, Debug)]
pub(in crate::raft) struct Caller {
    node_id: u64,
    incarnation: Incarnation,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Incarnation {
    id: Bytes,
    storage_id: Option<Bytes>,
}

impl Caller {
    /// Identifies the process behind a call. Fails if the call does not name its process, because a
    /// clone of that node could not be detected.
    pub(in crate::raft) fn of<T>(node_id: u64, request: &Request<T>) -> Result<Self, Status> {
        let header = |key| request.metadata().get_bin(key)?.to_bytes().ok();
        let Some(id) = header(HEADER) else {
            return Err(Status::failed_precondition(text!(
                "node {node_id} runs a release that this node does not support: upgrade all nodes \
                 to release 1.0.0 first"
            )));
        };
        Ok(Self { node_id, incarnation: Incarnation { id, storage_id: header(STORAGE_ID) } })
    }
}

/// The incarnations (process starts) seen for each node, newest last.
#[derive(Default)]
pub(in crate::raft) struct Incarnations(Mutex<BTreeMap<u64, VecDeque<Incarnation>>>);

impl Incarnations {
    /// Rejects a caller if a newer process of the same node has been seen. Otherwise returns
    /// whether this is the first call from the caller's process.
    pub(in crate::raft) fn check(&self, caller: &Caller) -> Result<bool, Status> {
        let incarnation = &caller.incarnation;
        let mut known = self.0.lock();
        let known = known.entry(caller.node_id).or_default();
        let latest = known.iter().rfind(|other| other.storage_id == incarnation.storage_id);
        if latest == Some(incarnation) {
            return Ok(false);
        }
        if known.contains(incarnation) {
            #[cfg(feature = "planted")]
            if crate::planted::is(crate::planted::Bug::BothTwinsHeard) {
                return Ok(false);
            }
            let refused = RunsTwice(caller.node_id);
            tracing::error!(node_id = caller.node_id, "two processes are running as the same node");
            let mut status = Status::permission_denied(refused.to_string());
            status.metadata_mut().insert(REFUSED, caller.node_id.into());
            return Err(status);
        }
        if known.len() == REMEMBERED {
            known.pop_front();
        }
        known.push_back(incarnation.clone());
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn caller(node_id: u64, incarnation: &'static [u8]) -> Caller {
        on_storage(node_id, incarnation, b"own")
    }

    fn on_storage(node_id: u64, id: &[u8], storage_id: &'static [u8]) -> Caller {
        let (id, storage_id) = (Bytes::copy_from_slice(id), Some(Bytes::from_static(storage_id)));
        Caller { node_id, incarnation: Incarnation { id, storage_id } }
    }

    #[test]
    fn a_process_with_another_data_directory_does_not_displace_the_running_node() {
        let heard = Incarnations::default();
        heard.check(&caller(11, b"running")).expect("the only one");
        heard.check(&on_storage(11, b"stray", b"empty")).expect("refused later, for its storage");
        assert!(!heard.check(&caller(11, b"running")).expect("still the latest of its storage"));
    }

    #[test]
    fn the_latest_incarnation_of_a_node_is_heard_and_none_before_it() {
        let heard = Incarnations::default();
        for is_new in [true, false] {
            assert_eq!(heard.check(&caller(11, b"first")).expect("the only one"), is_new);
        }
        heard.check(&caller(12, b"first")).expect("of another node");
        assert!(heard.check(&caller(11, b"second")).expect("a restart"));
        let refused = heard.check(&caller(11, b"first")).expect_err("it was followed");
        assert!(is_refused(&refused) && refused.message().contains("node 11"), "{refused}");
        heard.check(&caller(11, b"second")).expect("still the latest");
        assert!(!is_refused(&Status::permission_denied("no member")));
    }

    #[test]
    fn peers_that_disagree_about_two_processes_both_accept_the_next_start() {
        let peers = [Incarnations::default(), Incarnations::default()];
        let (original, copy) = (caller(11, b"original"), caller(11, b"copy"));
        for (peer, [first, second]) in peers.iter().zip([[&original, &copy], [&copy, &original]]) {
            peer.check(first).expect("the only one");
            peer.check(second).expect("it looks like a restart");
            peer.check(first).expect_err("it was followed");
            assert!(peer.check(&caller(11, b"restarted")).expect("a new process"));
        }
    }

    #[test]
    fn a_call_must_name_its_incarnation() {
        let (mut request, own) = (Request::new(()), own().expect("chance"));
        let refused = Caller::of(11, &request).expect_err("it names no process");
        assert!(refused.message().contains("release 1.0.0 first"), "{refused}");
        name(request.metadata_mut(), &own);
        let named = Caller::of(11, &request).expect("named").incarnation.id;
        assert_eq!((named.len(), Some(&named)), (BYTES, own.to_bytes().ok().as_ref()));
    }

    #[test]
    fn a_node_that_starts_again_and_again_is_remembered_in_little_room() {
        let heard = Incarnations::default();
        let start = |number: usize| heard.check(&on_storage(11, &number.to_be_bytes(), b"own"));
        for number in 0..3 * REMEMBERED {
            start(number).expect("new");
        }
        start(3 * REMEMBERED - 2).expect_err("followed by one");
        assert_eq!(heard.0.lock()[&11].len(), REMEMBERED);
    }
}
