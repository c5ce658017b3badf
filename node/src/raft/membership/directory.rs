//! The cluster's members and their addresses.
//!
//! Before the bootstrap, the members come from the configuration. Afterwards they come from the
//! cluster topology in the ledger. Peer addresses in this node's `dial` and `members` settings
//! override those in the ledger.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use openraft::async_runtime::WatchReceiver as _;
use registry_ledger::{ClusterMember, Standing, Topology};
use registry_wording::error_texts;
use tokio::sync::{SetOnce, watch};
use tonic::Status;
use tonic::metadata::{BinaryMetadataValue, MetadataMap, MetadataValue};

use crate::config::{Config, MemberConfig};
use crate::raft::Raft;
use crate::raft::peers::incarnation::{self, RunsTwice};
use crate::raft::peers::network::retired;
use crate::raft::recovery::epochs::Epochs;
use crate::storage::recovery::epoch::RecoveryEpochRecord;

/// Metadata key for the sender's storage id, on every peer request and response.
pub(in crate::raft) const STORAGE_ID: &str = "storage-id-bin";

/// Why a peer is rejected.
#[error_texts]
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub(in crate::raft) enum NotAMember {
    /// The node came back under its old id with a different data folder.
    #[error(
        "node {0} came back with another data folder: it has lost the entries that it \
         acknowledged and cannot rejoin under its old id; give it a new node id"
    )]
    Forgetful(u64),
    /// The node was replaced, or was retired together with its lost city.
    #[error(
        "node {0} was retired and cannot rejoin under this id; wipe it (`registryctl failover \
         wipe`) and let it join under a new node id"
    )]
    Retired(u64),
    /// The node was never added.
    #[error("node {0} is not a member; admit it first (`registryctl cluster admit`)")]
    Unknown(u64),
}

/// Looks up members and validates the identity of peers. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Directory {
    inner: Arc<Inner>,
}

struct Inner {
    config: Arc<Config>,
    topology: watch::Receiver<Option<Arc<Topology>>>,
    /// Random id of this node's data folder.
    own_storage_id: [u8; 16],
    epochs: Arc<Epochs>,
    /// Whether a peer reported that this node is retired. This node's own ledger may not show the
    /// retirement, if the node was unreachable at the time.
    told_retired: AtomicBool,
    /// Set when another process turns out to be running with this node's id.
    runs_twice: SetOnce<()>,
    raft: OnceLock<Raft>,
}

impl Directory {
    pub(in crate::raft) fn new(
        config: Arc<Config>,
        topology: watch::Receiver<Option<Arc<Topology>>>,
        own_storage_id: [u8; 16],
        epochs: Epochs,
    ) -> Self {
        let told_retired = AtomicBool::new(false);
        let (raft, runs_twice) = (OnceLock::new(), SetOnce::new());
        let epochs = Arc::new(epochs);
        let inner =
            Inner { config, topology, own_storage_id, epochs, told_retired, runs_twice, raft };
        Self { inner: Arc::new(inner) }
    }

    /// Attaches the Raft instance, from which the directory reads the current voters.
    pub(in crate::raft) fn of(&self, raft: &Raft) {
        // Called once, right after the Raft instance is created.
        let _ = self.inner.raft.set(raft.clone());
    }

    /// Returns whether a member is active. A retired member stays active until it has left the
    /// voter sets, because commits and elections may need its vote until then.
    fn takes_part(&self, topology: &Topology, member: &ClusterMember) -> bool {
        let id = member.node_id;
        let votes = || {
            let metrics = self.inner.raft.get().map(|raft| raft.metrics().borrow_watched().clone());
            let membership = metrics.as_ref().map(|of| of.membership_config.membership());
            membership.is_some_and(|of| of.voter_ids().any(|voter| voter == id))
        };
        member.standing != Standing::Retired
            || topology.in_force.iter().any(|set| set.contains(&id))
            || votes()
    }

    /// Returns the id of the cluster that this node is configured for.
    pub(crate) fn cluster_id(&self) -> &str {
        &self.inner.config.cluster_id
    }

    /// Returns the applied cluster topology, or `None` before the bootstrap.
    pub(crate) fn topology(&self) -> Option<Arc<Topology>> {
        self.inner.topology.borrow().clone()
    }

    /// Returns whether commits are currently durable in only one city. This is also true after a
    /// recovery, until the ledger has recorded that recovery.
    pub(crate) fn is_one_city(&self) -> bool {
        !self.is_epoch_recorded()
            || self.topology().is_some_and(|topology| topology.one_city.is_some())
    }

    /// Examines a peer's rejection of a call. If it says that this node is retired, or that a
    /// second process uses this node's id, that fact is recorded.
    pub(in crate::raft) fn heed(&self, refusal: &Status) {
        if retired(refusal) == Some(self.inner.config.node.id) {
            self.told_retired();
        }
        if incarnation::is_refused(refusal) {
            // `set` fails only if the flag is already set.
            let _ = self.inner.runs_twice.set(());
        }
    }

    /// Resolves when a peer reports a newer process with this node's id.
    pub(in crate::raft) async fn runs_twice(&self) -> RunsTwice {
        self.inner.runs_twice.wait().await;
        RunsTwice(self.inner.config.node.id)
    }

    /// Records that a member in the same epoch rejected this node as retired.
    fn told_retired(&self) {
        if !self.inner.told_retired.swap(true, Ordering::AcqRel) {
            tracing::error!(
                "this node was retired while it was unreachable and is no longer a member; wipe \
                 it (`registryctl failover wipe`)"
            );
        }
    }

    /// Returns whether this node has been retired.
    pub(crate) fn is_retired(&self) -> bool {
        if self.inner.told_retired.load(Ordering::Acquire) {
            return true;
        }
        let (topology, own) = (self.topology(), self.inner.config.node.id);
        let of_own = topology.as_ref().and_then(|of| Some((of, of.members.get(&own)?)));
        of_own.is_some_and(|(topology, member)| !self.takes_part(topology, member))
    }

    /// Returns a member, even a retired one, with this node's address overrides applied.
    pub(crate) fn member(&self, id: u64) -> Option<MemberConfig> {
        let config = &self.inner.config;
        let configured = config.member(id);
        let Some(topology) = self.topology() else { return configured.cloned() };
        let recorded = topology.members.get(&id)?;
        let or = |recorded: &str, configured: Option<&String>| match (recorded, configured) {
            ("", Some(configured)) => configured.clone(),
            (recorded, _) => recorded.to_owned(),
        };
        let dial = config.dial.iter().find(|dial| dial.id == id).map(|dial| &dial.peer_address);
        let peer_address = dial.or(configured.map(|of| &of.peer_address)).cloned();
        Some(MemberConfig {
            id,
            name: or(&recorded.name, configured.map(|of| &of.name)),
            city: recorded.city.clone(),
            peer_address: peer_address.unwrap_or_else(|| recorded.peer_address.clone()),
            client_address: or(&recorded.client_address, configured.map(|of| &of.client_address)),
        })
    }

    /// Returns every active member, in id order.
    pub(crate) fn present(&self) -> Vec<MemberConfig> {
        match self.topology() {
            None => self.inner.config.members.clone(),
            Some(topology) => {
                let members = topology.members.values();
                let present = members.filter(|member| self.takes_part(&topology, member));
                present.filter_map(|member| self.member(member.node_id)).collect()
            }
        }
    }

    /// Returns this node's storage id.
    pub(in crate::raft) fn own_storage_id(&self) -> Bytes {
        Bytes::copy_from_slice(&self.inner.own_storage_id)
    }

    /// Returns this node's storage id as an array.
    pub(in crate::raft) fn storage_id(&self) -> [u8; 16] {
        self.inner.own_storage_id
    }

    /// Returns this node's storage id as a gRPC metadata value.
    pub(in crate::raft) fn own_metadata(&self) -> BinaryMetadataValue {
        MetadataValue::from_bytes(&self.inner.own_storage_id)
    }

    /// Rejects a peer that is not a member, or whose storage id differs from the recorded one.
    ///
    /// Storage ids are not checked before this node has applied the genesis, because none is
    /// recorded and no data can be lost yet.
    pub(in crate::raft) fn check(
        &self,
        node_id: u64,
        metadata: &MetadataMap,
    ) -> Result<(), NotAMember> {
        let checked = self.check_storage(node_id, metadata);
        if let Err(refused) = &checked {
            tracing::warn!(node_id, %refused, "a peer was rejected");
        }
        checked
    }

    /// Like `check`, but for a caller that is a leader or a candidate. A caller with an unknown
    /// node id passes.
    ///
    /// The caller may have been added while this node was unreachable, and this node can learn that
    /// only from the leader's log (D. Ongaro, Consensus: Bridging Theory and Practice, 4.1).
    /// [`super::strangers`] verifies such a caller with the other members.
    pub(in crate::raft) fn check_leading(
        &self,
        node_id: u64,
        metadata: &MetadataMap,
    ) -> Result<(), NotAMember> {
        let is_news = self.topology().is_some_and(|of| !of.members.contains_key(&node_id));
        if is_news { Ok(()) } else { self.check(node_id, metadata) }
    }

    /// Validates the caller of a hello request, like `check`.
    ///
    /// While this node has no cluster topology, every caller passes, so that the peers can discover
    /// that this node has lost its data.
    pub(in crate::raft) fn check_asking(
        &self,
        node_id: u64,
        metadata: &MetadataMap,
    ) -> Result<(), NotAMember> {
        if self.topology().is_none() { Ok(()) } else { self.check(node_id, metadata) }
    }

    fn check_storage(&self, node_id: u64, metadata: &MetadataMap) -> Result<(), NotAMember> {
        let Some(topology) = self.topology() else {
            let configured = self.inner.config.member(node_id).is_some();
            return if configured { Ok(()) } else { Err(NotAMember::Unknown(node_id)) };
        };
        let presented = metadata.get_bin(STORAGE_ID).and_then(|value| value.to_bytes().ok());
        match topology.members.get(&node_id) {
            None => Err(NotAMember::Unknown(node_id)),
            Some(member) if !self.takes_part(&topology, member) => {
                Err(NotAMember::Retired(node_id))
            }
            Some(member) if presented.as_deref() != Some(&member.storage_id[..]) => {
                Err(NotAMember::Forgetful(node_id))
            }
            Some(_) => Ok(()),
        }
    }

    /// Returns whether `storage_id` matches the storage id that the topology records for `node_id`.
    /// Returns true while this node has no topology.
    pub(in crate::raft) fn is_recorded(&self, node_id: u64, storage_id: &[u8]) -> bool {
        self.topology().is_none_or(|topology| {
            topology.members.get(&node_id).is_some_and(|of| of.storage_id[..] == *storage_id)
        })
    }

    /// Returns this node's recovery epoch state.
    pub(in crate::raft) fn epochs(&self) -> &Epochs {
        &self.inner.epochs
    }

    /// Returns the recovery epoch state as a handle that does not keep the Raft instance alive.
    pub(in crate::raft) fn shared_epochs(&self) -> Arc<Epochs> {
        self.inner.epochs.clone()
    }

    /// Returns this node's recovery epoch.
    pub(crate) fn recovery_epoch(&self) -> u64 {
        self.epochs().own_id().number
    }

    /// Returns the first bytes of the hash of the plan that began this node's epoch, or 0.
    pub(crate) fn failover_id(&self) -> u64 {
        self.epochs().own_id().plan_sha256.first_chunk().map_or(0, |it| u64::from_be_bytes(*it))
    }

    /// Returns whether the local ledger has recorded the recovery that began this node's epoch.
    pub(in crate::raft) fn is_epoch_recorded(&self) -> bool {
        let recorded = self.topology().map_or(0, |topology| topology.recovery_epoch);
        recorded >= self.recovery_epoch()
    }

    /// Returns the recovery epoch that has stopped this node, if any. The node then neither votes nor
    /// serves clients. If a ledger of a lower epoch has stopped it, the result is its own epoch,
    /// because clients take 0 for a node that has not stopped.
    pub(crate) fn later_epoch(&self) -> Option<u64> {
        self.epochs().later().map(|later| later.id.number.max(self.recovery_epoch()))
    }

    /// Returns a recovery that names this node as a survivor, but that this node has not executed
    /// yet.
    pub(crate) fn unfinished(&self) -> Option<Arc<RecoveryEpochRecord>> {
        let own = (self.inner.config.node.id, self.recovery_epoch());
        self.epochs().later().filter(|later| later.names(own.0) && later.id.number == own.1 + 1)
    }

    /// Returns a recovery that this node has executed, but that the ledger has not recorded yet.
    pub(crate) fn unrecorded(&self) -> Option<Arc<RecoveryEpochRecord>> {
        let own = self.inner.config.node.id;
        self.epochs().own().filter(|begun| begun.names(own) && !self.is_epoch_recorded())
    }

    /// Returns the later epoch, if any, in which the cluster continues without this node.
    pub(crate) fn superseded_by(&self) -> Option<u64> {
        self.later_epoch().filter(|_| self.unfinished().is_none())
    }
}
