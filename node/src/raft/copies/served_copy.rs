//! Serves reads from a copy of a node's data folder.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use registry_ledger::Genesis;
use registry_proto::registry::Counters;
use registry_wording::text;
use tokio::sync::{RwLock, watch};

use crate::config::Config;
use crate::raft::consensus::RaftStatus;
use crate::raft::erased::ErasedArc;
use crate::raft::membership::directory::Directory;
use crate::raft::membership::voters;
use crate::raft::recovery::epochs::Epochs;
use crate::raft::rules::{self, Met};
use crate::raft::state_machine::{position, read_mark};
use crate::raft::view::LedgerView;
use crate::storage::{FolderCopy, Journal, LogExtent};

/// The ledger in a copied data folder, with the entries that the original node had applied. Cheap
/// to clone.
#[derive(Clone)]
pub(crate) struct StoredCopy {
    inner: ErasedArc<Inner>,
}

struct Inner {
    config: Arc<Config>,
    directory: Directory,
    view: RwLock<LedgerView>,
    journal: Journal,
    applied: (u64, u64),
    log: LogExtent,
    voter_sets: Vec<BTreeSet<u64>>,
    /// File locks that stop a node from opening the folder.
    _locks: Vec<std::fs::File>,
}

impl StoredCopy {
    /// Opens a data folder or a snapshot without modifying it.
    ///
    /// # Errors
    /// Fails if the folder is in use, damaged or empty, has another format, or belongs to another
    /// cluster.
    pub(crate) fn open(
        config: Arc<Config>,
        folder: &Path,
        despite_damage: bool,
    ) -> anyhow::Result<Self> {
        let copy = FolderCopy::open(folder, despite_damage)
            .with_context(|| text!("the copy in {}", folder.display()))?;
        let (last_applied, membership) = read_mark(&copy.opened.mark)?;
        let (term, log_index) = position(last_applied.as_ref());
        let ledger = copy.opened.ledger;
        rules::check(&ledger, config.rules_known, Met::Ledger)
            .with_context(|| text!("the copy in {}", folder.display()))?;
        let Some(genesis) = ledger.genesis() else {
            anyhow::bail!(text!("the copy in {} holds no ledger yet", folder.display()));
        };
        anyhow::ensure!(
            genesis.cluster_id == config.cluster_id,
            text!(
                "the copy in {} belongs to cluster {}, but the configuration is for {}: use the \
             configuration of the copy's cluster",
                folder.display(),
                genesis.cluster_id,
                config.cluster_id
            )
        );
        let node_id = copy.storage_id.and_then(|id| made_by(genesis, id));
        let node = node_id.and_then(|id| config.member(id)).map(|member| member.name.as_str());
        tracing::info!(
            folder = %folder.display(),
            node,
            log_index,
            events = ledger.journal().leaves(),
            "copy opened read-only"
        );
        if let Some(damage) = &copy.damage {
            tracing::warn!(damage, "the copy is damaged; its responses may be wrong");
        }
        // A snapshot has no log, so no entries follow the applied state.
        let of_snapshot =
            LogExtent { purged_index: 0, committed_index: log_index, last_index: log_index };
        let log = copy.log.unwrap_or(of_snapshot);
        if log.last_index > log_index {
            tracing::warn!(
                from = log_index + 1,
                to = log.last_index,
                committed = log.committed_index,
                "the copy has unapplied log entries, which are not served; entries after the \
                 committed index may never have been acknowledged"
            );
        }
        let joint = membership.membership().get_joint_config();
        let (_, topology) = watch::channel(ledger.topology().cloned());
        let own = copy.storage_id.unwrap_or_default();
        let epochs = Epochs::of_copy(&config, ledger.topology().map_or(0, |of| of.recovery_epoch));
        let directory = Directory::new(config.clone(), topology, own, epochs);
        Ok(Self {
            inner: ErasedArc::new(Inner {
                directory,
                config,
                view: RwLock::new(LedgerView::new(ledger, term, log_index)),
                journal: copy.journal,
                applied: (term, log_index),
                log,
                voter_sets: joint.clone(),
                _locks: copy.locks,
            }),
        })
    }

    pub(in crate::raft) fn ledger(&self) -> &RwLock<LedgerView> {
        &self.inner.view
    }

    pub(in crate::raft) fn directory(&self) -> &Directory {
        &self.inner.directory
    }

    pub(in crate::raft) fn journal(&self) -> &Journal {
        &self.inner.journal
    }

    /// Returns the status of a copy, which is neither leader nor follower.
    pub(in crate::raft) fn status(&self) -> RaftStatus {
        let Inner { config, directory, applied, log, voter_sets, .. } = &*self.inner;
        let (term, log_index) = applied;
        RaftStatus {
            state: "copy",
            term: *term,
            leader_id: None,
            last_log_index: log.last_index.max(*log_index),
            snapshot_log_index: 0,
            purged_log_index: log.purged_index,
            voter_sets: voter_sets.iter().map(|set| set.iter().copied().collect()).collect(),
            membership_as_layout: voters::is_as_layout(
                config,
                directory.topology().as_deref(),
                voter_sets,
            ),
            quorum_age: None,
            commit_age: None,
            commits_stall: None,
            log_write_age: None,
            clock_ahead_ms: None,
            clock_behind_ms: None,
            forgetful: Vec::new(),
            lacking: Vec::new(),
            unreachable: Vec::new(),
            long_unreachable: Vec::new(),
            unreachable_voters: Vec::new(),
            stopped: Vec::new(),
            lagging: Vec::new(),
            too_slow: Vec::new(),
            rules_of_leader: None,
            distant: Vec::new(),
            matched: Vec::new(),
            counters: Counters::default(),
        }
    }
}

/// Returns the initial member whose data folder has this storage id.
fn made_by(genesis: &Genesis, storage_id: [u8; 16]) -> Option<u64> {
    let mut members = genesis.cities.iter().flat_map(|(_, members)| members);
    members.find(|member| member.storage_id == storage_id).map(|member| member.node_id)
}
