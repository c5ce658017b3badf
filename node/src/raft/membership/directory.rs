//! Who the members are and where they are found: the configuration's list until
//! the cluster is formed, since then the ledger's record of it. Addresses stay
//! this node's own view: `dial` and `members` of its configuration come first.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use openraft::async_runtime::WatchReceiver as _;
use registry_ledger::{ClusterMember, Standing, Topology};
use tokio::sync::{SetOnce, watch};
use tonic::Status;
use tonic::metadata::{BinaryMetadataValue, MetadataMap, MetadataValue};

use crate::config::{Config, MemberConfig};
use crate::raft::Raft;
use crate::raft::peers::incarnation::{self, RunsTwice};
use crate::raft::peers::network::retired;
use crate::raft::recovery::epochs::Epochs;
use crate::storage::epoch::Begun;

/// Metadata key of every peer call and every answer to one.
pub(in crate::raft) const STORAGE_ID: &str = "storage-id-bin";

/// Who may not take part, and why.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub(in crate::raft) enum NotAMember {
    /// A node came back under its old id with another data folder.
    #[error(
        "node {0} came back with another data folder: it has forgotten what it acknowledged and may not take part under its old id; give it a new node id"
    )]
    Forgetful(u64),
    /// It was replaced, or given up with its city.
    #[error(
        "node {0} was retired and never takes part again; wipe it (`registryctl failover wipe`) and let it join under a new node id"
    )]
    Retired(u64),
    /// It was never added.
    #[error("node {0} is no member; admit it first (`registryctl cluster admit`)")]
    Unknown(u64),
}

/// Cheap to clone.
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
    /// A member said that the ledger has retired this node, which it may have missed.
    told_retired: AtomicBool,
    /// Another process takes part as this node.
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

    /// Lets the directory see who votes.
    pub(in crate::raft) fn of(&self, raft: &Raft) {
        // Set once, right after the consensus was made.
        let _ = self.inner.raft.set(raft.clone());
    }

    /// Whether a node takes part, as recorded. One that was replaced does until
    /// it votes no more: it may be needed to commit, and to elect, until then.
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

    /// The cluster that this node is configured for.
    pub(crate) fn cluster_id(&self) -> &str {
        &self.inner.config.cluster_id
    }

    /// The cluster's record as applied here; none before it is formed.
    pub(crate) fn topology(&self) -> Option<Arc<Topology>> {
        self.inner.topology.borrow().clone()
    }

    /// Whether a commit is durable in one city only at the moment: also between a recovery
    /// and its record in the ledger.
    pub(crate) fn is_one_city(&self) -> bool {
        !self.is_epoch_recorded()
            || self.topology().is_some_and(|topology| topology.one_city.is_some())
    }

    /// Notes what a refusal says of this node itself.
    pub(in crate::raft) fn heed(&self, refusal: &Status) {
        if retired(refusal) == Some(self.inner.config.node.id) {
            self.told_retired();
        }
        if incarnation::is_refused(refusal) {
            // Once is enough.
            let _ = self.inner.runs_twice.set(());
        }
    }

    /// Resolves when another node has heard a later process under this node's id.
    pub(in crate::raft) async fn runs_twice(&self) -> RunsTwice {
        self.inner.runs_twice.wait().await;
        RunsTwice(self.inner.config.node.id)
    }

    /// A member of the same epoch refuses this node, because its ledger retired it.
    fn told_retired(&self) {
        if !self.inner.told_retired.swap(true, Ordering::AcqRel) {
            tracing::error!(
                "this node was retired while it was unreachable: it takes no part any more; wipe \
                 it (`registryctl failover wipe`)"
            );
        }
    }

    /// Whether this node itself was let go.
    pub(crate) fn is_retired(&self) -> bool {
        if self.inner.told_retired.load(Ordering::Acquire) {
            return true;
        }
        let (topology, own) = (self.topology(), self.inner.config.node.id);
        let of_own = topology.as_ref().and_then(|of| Some((of, of.members.get(&own)?)));
        of_own.is_some_and(|(topology, member)| !self.takes_part(topology, member))
    }

    /// A member as this node knows it, retired ones included.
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

    /// Every member that takes part, in the order of ids.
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

    /// This node's storage id.
    pub(in crate::raft) fn own_storage_id(&self) -> Bytes {
        Bytes::copy_from_slice(&self.inner.own_storage_id)
    }

    /// The same as an array.
    pub(in crate::raft) fn storage_id(&self) -> [u8; 16] {
        self.inner.own_storage_id
    }

    /// This node's storage id as metadata.
    pub(in crate::raft) fn own_metadata(&self) -> BinaryMetadataValue {
        MetadataValue::from_bytes(&self.inner.own_storage_id)
    }

    /// Refuses who is no member, and a node whose storage id is not the recorded
    /// one. Before the genesis is applied here nothing is recorded, and nothing can
    /// be lost.
    pub(in crate::raft) fn check(
        &self,
        node_id: u64,
        metadata: &MetadataMap,
    ) -> Result<(), NotAMember> {
        let checked = self.check_storage(node_id, metadata);
        if let Err(refused) = &checked {
            tracing::warn!(node_id, %refused, "a node is refused");
        }
        checked
    }

    /// The same for who leads or wants to. That node may have been added while this one was
    /// unreachable, which this one learns from the log alone, and that comes from the
    /// leader (D. Ongaro, Consensus: Bridging Theory and Practice, 4.1): the others are asked
    /// about it, in [`super::strangers`].
    pub(in crate::raft) fn check_leading(
        &self,
        node_id: u64,
        metadata: &MetadataMap,
    ) -> Result<(), NotAMember> {
        let is_news = self.topology().is_some_and(|of| !of.members.contains_key(&node_id));
        if is_news { Ok(()) } else { self.check(node_id, metadata) }
    }

    /// The same for who only asks who this node is: without a record it refuses nobody,
    /// or the others would not learn that it came back without its data.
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

    /// Whether a node answers from the data folder that it is recorded with; before anything
    /// is recorded here, from any.
    pub(in crate::raft) fn is_recorded(&self, node_id: u64, storage_id: &[u8]) -> bool {
        self.topology().is_none_or(|topology| {
            topology.members.get(&node_id).is_some_and(|of| of.storage_id[..] == *storage_id)
        })
    }

    /// Recovery epochs as this node knows them.
    pub(in crate::raft) fn epochs(&self) -> &Epochs {
        &self.inner.epochs
    }

    /// The same for whoever must not keep the consensus alive.
    pub(in crate::raft) fn shared_epochs(&self) -> Arc<Epochs> {
        self.inner.epochs.clone()
    }

    /// The recovery epoch that this node is in.
    pub(crate) fn recovery_epoch(&self) -> u64 {
        self.epochs().own_id().number
    }

    /// Whether the ledger here has recorded what began this node's epoch.
    pub(in crate::raft) fn is_epoch_recorded(&self) -> bool {
        let recorded = self.topology().map_or(0, |topology| topology.recovery_epoch);
        recorded >= self.recovery_epoch()
    }

    /// The later epoch that others have begun: this node takes no part meanwhile.
    pub(crate) fn later_epoch(&self) -> Option<u64> {
        self.epochs().later().map(|later| later.id.number)
    }

    /// The recovery that goes on with this node, and was not finished here.
    pub(crate) fn unfinished(&self) -> Option<Arc<Begun>> {
        let own = (self.inner.config.node.id, self.recovery_epoch());
        self.epochs().later().filter(|later| later.names(own.0) && later.id.number == own.1 + 1)
    }

    /// The recovery that this node began, and that is not recorded.
    pub(crate) fn unrecorded(&self) -> Option<Arc<Begun>> {
        let own = self.inner.config.node.id;
        self.epochs().own().filter(|begun| begun.names(own) && !self.is_epoch_recorded())
    }

    /// The later epoch in which others go on without this node.
    pub(crate) fn superseded_by(&self) -> Option<u64> {
        let later = self.epochs().later().filter(|_| self.unfinished().is_none());
        later.map(|later| later.id.number)
    }
}
