//! Builds this node's data folder from another cluster's backup, offline. `registryctl backup
//! restore` runs this. See docs/operation/backup.md and docs/internals/decisions/0009.
//!
//! Every record is checked against the signed state digest, and archived entries are applied by the
//! node's own code. The result is isolated from its source: peers reject a different cluster id,
//! and no node starts on another cluster's ledger. Every response names its cluster in the
//! `cluster-id` header. Clients send it back, and a different cluster returns `OTHER_CLUSTER`.

mod ahead;
mod archive;
mod backup;
mod folder;
mod log;
pub(crate) mod messages;
mod place;
mod replay;

use std::path::PathBuf;

use folder::{RestoreError, RestorePlan, Restored, restore as restore_folder};
use registry_core::backup::{BackupError, verify_manifest};
use registry_core::ids::hex;
use registry_core::signed::{PeerAuthority, SignedError, Signer};
use registry_ledger::LedgerTime;
use serde::Serialize;

use crate::config::Config;
use crate::raft::now_ms;

/// The sources of a restore, and the CA that must have certified the backup's signer.
#[derive(Clone, Debug)]
pub struct RestoreOrder {
    /// The backup folder, created by `registryctl backup create`.
    pub backup: PathBuf,
    /// PEM file of the source cluster's peer CA.
    pub peer_ca: PathBuf,
    /// The archive folder, created by `registryctl backup follow`.
    pub archive: Option<PathBuf>,
    /// The last log entry to restore. Default: the last available entry.
    pub to_position: Option<u64>,
    /// The ledger time that the restored entries must reach, in Unix milliseconds.
    pub expect_until_ms: Option<i64>,
}

/// The result of a successful restore.
#[derive(Clone, Debug, Serialize)]
pub struct RestoreReport {
    /// The new cluster's id, from the node's configuration. `cluster bootstrap` forms that cluster.
    pub cluster_id: String,
    /// This node's name.
    pub node_name: String,
    /// The path of the restored data folder.
    pub data_dir: String,
    /// The id of the cluster that was backed up.
    pub source_cluster_id: String,
    /// The source cluster's recovery epoch.
    pub source_recovery_epoch: u64,
    /// The backup's last log entry.
    pub backup_log_index: u64,
    /// Number of archived entries that were applied.
    pub entries_applied: u64,
    /// Index of the last restored entry of the source cluster.
    pub log_index: u64,
    pub term: u64,
    /// The source cluster's state digest after the last restored entry.
    pub state_digest: String,
    /// Number of events restored from the source cluster.
    pub events: u64,
    /// Merkle root of the restored events.
    pub root_sha256: String,
    /// The archive's chain hash (a running hash of all entries) after the last restored entry.
    /// Empty if no archived entry was applied.
    pub chain_sha256: String,
    /// Whether the archive ends with a partial entry because its writer was interrupted. That entry
    /// was ignored.
    pub archive_ends_within_record: bool,
    /// The node that signed the backup.
    pub signed_by_node: u64,
    /// When the backup was signed, by the signer's clock.
    pub signed_at_ms: i64,
    /// State digest of the restored ledger, including the event that records the restore.
    pub restored_state_digest: String,
    /// The index at which the new cluster's log begins.
    pub restored_log_index: u64,
    /// The ids of all clusters that previously ran this registry.
    pub former_cluster_ids: Vec<String>,
}

/// Why nothing was restored. The data folder is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum RestoreRefused {
    /// The CA file cannot be used.
    #[error(transparent)]
    Authority(SignedError),
    /// The backup has no valid signature from a node that the CA certified.
    #[error(transparent)]
    Backup(#[from] BackupError),
    /// The data folder could not be built.
    #[error(transparent)]
    Folder(#[from] NotMade),
}

/// Why a restore could not build the data folder.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct NotMade(RestoreError);

impl RestoreRefused {
    /// Returns the stable reason code. See docs/reference/errors.md.
    #[must_use]
    pub fn reason(&self) -> &str {
        match self {
            Self::Authority(_) => "USAGE",
            Self::Backup(error) => error.reason(),
            Self::Folder(NotMade(error)) => error.reason(),
        }
    }
}

/// Builds the configured node's data folder from a backup. The node must be stopped, and its folder
/// must be empty.
///
/// # Errors
/// Fails with [`RestoreRefused`]. The data folder is then unchanged.
pub fn restore(config: &Config, order: &RestoreOrder) -> Result<RestoreReport, RestoreRefused> {
    let authority = PeerAuthority::from_file(&order.peer_ca).map_err(RestoreRefused::Authority)?;
    let (_, signer) = verify_manifest(&order.backup, &authority)?;
    let plan = RestorePlan {
        data_dir: &config.node.data_dir,
        backup: &order.backup,
        archive: order.archive.as_deref(),
        through_index: order.to_position,
        expect_until: order.expect_until_ms.map(LedgerTime),
        cluster_id: &config.cluster_id,
        node_id: config.node.id,
        now: LedgerTime(now_ms()),
        downtime_limit_ms: config.raft.clock_downtime_limit_ms,
    };
    let restored = restore_folder(&plan).map_err(NotMade)?;
    Ok(report(config, restored, signer))
}

fn report(config: &Config, restored: Restored, signer: Signer) -> RestoreReport {
    let of = restored.restoration;
    RestoreReport {
        cluster_id: of.cluster_id,
        node_name: config.node.name.clone(),
        data_dir: config.node.data_dir.display().to_string(),
        source_cluster_id: of.source_cluster_id,
        source_recovery_epoch: of.source_recovery_epoch,
        backup_log_index: restored.backup_index,
        entries_applied: restored.entries,
        log_index: of.log_index,
        term: of.term,
        state_digest: hex(&of.state_digest),
        events: of.events,
        root_sha256: hex(&of.root_sha256),
        chain_sha256: restored.archive_chain.map(|chain| hex(&chain)).unwrap_or_default(),
        archive_ends_within_record: restored.archive_ends_within_record,
        signed_by_node: signer.node_id,
        signed_at_ms: signer.signed_at_ms,
        restored_state_digest: hex(&restored.state_digest),
        restored_log_index: restored.begins.index,
        former_cluster_ids: of.former_cluster_ids,
    }
}
