//! Restores a registry from another cluster's backup, by detaching the ledger from that source
//! cluster.
//!
//! Detaching removes the genesis and the topology. Holdings, stored responses and events are
//! retained. An event and a permanent record identify the source cluster.
//!
//! A detached ledger rejects every command until a new cluster is bootstrapped on it.

use super::numbering::GapCause;
use super::{ClusterEvent, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::LedgerTime;
use crate::base::validation::text;
use crate::entry::Genesis;
use crate::ledger::Ledger;
use crate::topics::cluster::topology::Topology;

/// Describes the cluster and the backup from which a registry was restored. This record is never
/// removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restoration {
    /// The id of the only cluster that may be bootstrapped on the restored ledger.
    pub cluster_id: String,
    /// The id of the source cluster.
    pub source_cluster_id: String,
    /// The source cluster's recovery epoch.
    pub source_recovery_epoch: u64,
    /// Index of the last log entry that was restored.
    pub log_index: u64,
    pub term: u64,
    /// The source cluster's state digest immediately after the last restored log entry.
    pub state_digest: [u8; 32],
    /// Number of events in the source cluster's journal.
    pub events: u64,
    /// Root of the Merkle tree over the source cluster's events.
    pub root_sha256: [u8; 32],
    /// The rules version that was in force in the source cluster.
    pub rules_version: u32,
    /// The ids of all clusters that this ledger has belonged to, oldest first.
    pub former_cluster_ids: Vec<String>,
}

stored_struct!(Restoration: cluster_id, source_cluster_id, source_recovery_epoch, log_index, term,
    state_digest, events, root_sha256, rules_version, former_cluster_ids);

/// The parameters for detaching a restored ledger from its source cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CutOff {
    /// The id of the cluster that will be bootstrapped on the ledger.
    pub cluster_id: String,
    /// Index of the last applied log entry.
    pub log_index: u64,
    pub term: u64,
    /// The log index that the `Restored` event will carry.
    pub cut_log_index: u64,
    /// The current time.
    pub at: LedgerTime,
    /// Random bytes that salt the `Restored` event. For ordinary events, the leader puts such a
    /// salt in each log entry.
    pub salt: [u8; 32],
    /// The actor that performs the restore, e.g. `node/11`.
    pub actor: String,
}

impl Ledger {
    /// Returns the origin of this registry, or `None` if it was never restored.
    #[must_use]
    pub fn restoration(&self) -> Option<&Restoration> {
        self.cluster.restoration.as_ref()
    }

    /// Detaches the ledger from its cluster and records that cluster's id. Holdings, stored
    /// responses and events are retained. The genesis and the topology are removed.
    ///
    /// # Errors
    /// Fails if the ledger has no cluster, or if the new cluster's id was used before.
    pub fn cut_off(&mut self, cut: &CutOff) -> Result<Restoration, Rejection> {
        let (Some(genesis), Some(topology)) = (&*self.cluster.genesis, &*self.cluster.topology)
        else {
            let message = messages::restore_without_genesis();
            return Err(Rejection::new(Reason::NotBootstrapped, "", message));
        };
        text::check_line(&cut.cluster_id, "cluster_id")?;
        let mut former_cluster_ids = self
            .cluster
            .restoration
            .as_ref()
            .map(|of| of.former_cluster_ids.clone())
            .unwrap_or_default();
        former_cluster_ids.push(genesis.cluster_id.clone());
        if former_cluster_ids.contains(&cut.cluster_id) {
            let message = messages::cluster_id_used_before(&cut.cluster_id);
            return Err(Rejection::new(Reason::AlreadyBootstrapped, "cluster_id", message));
        }
        let restoration = Restoration {
            cluster_id: cut.cluster_id.clone(),
            source_cluster_id: genesis.cluster_id.clone(),
            source_recovery_epoch: topology.recovery_epoch,
            log_index: cut.log_index,
            term: cut.term,
            state_digest: self.state_digest().0,
            events: self.journal().leaves(),
            root_sha256: self.journal().root(),
            rules_version: topology.rules_version,
            former_cluster_ids,
        };
        // The source may have assigned numbers in entries that the restore has lost.
        self.skip_numbers(&topology.clone(), GapCause::Restore);
        self.advance_time(cut.at);
        // Mark both records before changing either, because the topology's record depends on the
        // genesis.
        let (genesis, topology) = (self.mark(record::Genesis()), self.mark(record::Topology()));
        *self.cluster.genesis.open(&genesis) = None;
        *self.cluster.topology.open(&topology) = None;
        self.void_policies();
        self.put(record::Restoration(), restoration.clone());
        self.attribute_events_to(&cut.actor, cut.cut_log_index, &cut.salt);
        let what = ClusterEvent::Restored {
            source_cluster_id: restoration.source_cluster_id.clone(),
            source_recovery_epoch: restoration.source_recovery_epoch,
            log_index: restoration.log_index,
            term: restoration.term,
            state_digest: restoration.state_digest,
            root_sha256: restoration.root_sha256,
            cluster_id: restoration.cluster_id.clone(),
        };
        self.record(what, Vec::new());
        Ok(restoration)
    }

    /// Returns the topology of a newly bootstrapped cluster, as the genesis defines it. A restored
    /// ledger keeps the rules version that it had in the backup.
    ///
    /// # Errors
    /// Fails if the registry was restored for a different cluster id.
    pub(crate) fn initial_topology(&self, genesis: &Genesis) -> Result<Topology, Rejection> {
        let mut topology = Topology::founded(genesis);
        if let Some(restoration) = &*self.cluster.restoration {
            if restoration.cluster_id != genesis.cluster_id {
                let message = messages::restored_for_other_cluster(
                    &restoration.cluster_id,
                    &genesis.cluster_id,
                );
                return Err(Rejection::new(Reason::LayoutForbids, "cluster_id", message));
            }
            topology.rules_version = restoration.rules_version;
        }
        Ok(topology)
    }
}
