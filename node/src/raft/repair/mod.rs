//! Finds damaged files while the node runs, and repairs them without an operator (decision 16).
//!
//! - `scrubber` checks the files periodically, and rewrites those that the node has in memory.
//! - `handover` notices deleted files and the damage that reads have met. It restarts a node with
//!   damage that memory cannot repair, when the cluster can do without that node.
//! - `open` starts a damaged node on empty stores. It then neither votes nor acknowledges.
//! - `later_members` keeps the addresses of the peers that the configuration does not list.
//! - `survey` asks the peers for their state, and `plan` decides which log is safe to copy.
//! - `refill` chooses a donor and restarts the node. `copy` fetches the data, and `donor` serves it.

mod copy;
pub(super) mod donor;
mod handover;
mod later_members;
pub(super) mod open;
mod plan;
#[cfg(test)]
mod plan_tests;
mod refill;
mod scrubber;
mod survey;

use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::SetOnce;

use self::open::LostData;
use self::scrubber::Scrubber;
use super::consensus::Consensus;
use crate::storage::later_members::LaterMembers;
use crate::storage::repair::RepairFolders;
use crate::storage::scrub::{Presence, Scope};
use crate::storage::{LogEnd, SnapshotStore, StorageError};

/// How long a node whose Raft has stopped checks its files before it exits.
const LAST_SCRUB_TIMEOUT: Duration = Duration::from_secs(30);

/// The state of this node's scrubbing and repair.
pub(in crate::raft) struct Repair {
    /// Set if the node runs on empty stores, and is being refilled.
    lost: Option<LostData>,
    scrubber: Scrubber,
    later_members: LaterMembers,
    /// Why the repair from the peers does not proceed, if it does not.
    obstacle: Mutex<Option<String>>,
    /// Why the repair is impossible. The node then exits.
    impossible: SetOnce<String>,
}

/// The condition of this node's stored data.
pub(crate) struct DataCondition {
    /// One sentence for each damage that is not repaired yet.
    pub(crate) damage: Vec<String>,
    /// Whether the node runs without its data, and is being refilled from its peers.
    pub(crate) is_repairing: bool,
    /// Why the repair from the peers does not proceed, if it does not.
    pub(crate) obstacle: Option<String>,
    /// The time since the start of the last complete check of all files, if there was one.
    pub(crate) scrub_age: Option<Duration>,
    /// The damaged files that were rewritten from memory since the node started.
    pub(crate) local_repairs: u64,
    /// Whether the files that a refill replaced are still on the disk.
    pub(crate) has_set_aside: bool,
}

impl Repair {
    pub(in crate::raft) fn new(lost: Option<LostData>) -> Self {
        Self {
            lost,
            scrubber: Scrubber::default(),
            later_members: LaterMembers::default(),
            obstacle: Mutex::default(),
            impossible: SetOnce::new(),
        }
    }

    /// Records and logs a change of the reason why the repair does not proceed.
    fn set_obstacle(&self, obstacle: Option<String>) {
        let mut known = self.obstacle.lock();
        if let Some(why) = obstacle.as_ref().filter(|_| *known != obstacle) {
            tracing::warn!(why, "the repair from the peers is waiting");
        }
        *known = obstacle;
    }

    /// Resolves with the node's exit error when the repair turns out to be impossible.
    pub(in crate::raft) async fn failure(&self) -> StorageError {
        let why = self.impossible.wait().await.clone();
        let cause = self.lost.as_ref().map(|lost| lost.cause.clone()).unwrap_or_default();
        StorageError::Unrepairable { cause, why }
    }
}

impl Consensus {
    /// Returns whether this node runs without its data, and is being refilled from its peers.
    pub(crate) fn is_repairing(&self) -> bool {
        self.inner.repair.lost.is_some()
    }

    /// Returns the end of the intact log that this node keeps while its ledger is being refilled.
    pub(in crate::raft) fn end_of_intact_log(&self) -> Option<LogEnd> {
        Some(self.inner.repair.lost.as_ref()?.intact_log.as_ref()?.last())
    }

    pub(crate) fn data_condition(&self) -> DataCondition {
        let Repair { lost, scrubber, obstacle, .. } = &self.inner.repair;
        let found = scrubber.damage().into_iter().map(|damage| damage.cause);
        DataCondition {
            damage: lost.iter().map(|lost| lost.cause.clone()).chain(found).collect(),
            is_repairing: lost.is_some(),
            obstacle: obstacle.lock().clone(),
            scrub_age: scrubber.age(),
            local_repairs: scrubber.local_repairs.load(Ordering::Relaxed),
            has_set_aside: self.repair_folders().has_set_aside(),
        }
    }

    /// Starts a check of all stored files, and waits until it has ended or `patience` has passed.
    pub(crate) async fn scrub(&self, patience: Duration) {
        if !self.is_repairing() {
            // A longer check continues in the background, and reports its findings as alarms.
            let _ = tokio::time::timeout(
                patience,
                self.inner.repair.scrubber.scrub_now(&scrubber::SCOPES),
            )
            .await;
        }
    }

    /// Requests a refill if files are missing. A write to a deleted folder can stop Raft before the
    /// node has noticed the deletion.
    pub(in crate::raft) async fn report_missing_files(&self, snapshots: &SnapshotStore) {
        let (data, scrubber) = (&self.inner.config.node.data_dir, &self.inner.repair.scrubber);
        if self.is_repairing() || Presence::of(data, snapshots) == Presence::Complete {
            return;
        }
        // The pass also rewrites the node's identity from memory, which the restart needs.
        let _ =
            tokio::time::timeout(LAST_SCRUB_TIMEOUT, scrubber.scrub_now(&[Scope::Metadata])).await;
        if let Some(damage) = scrubber.cause_for_refill() {
            self.repair_folders().report(&damage);
        }
    }

    /// Returns a member's name, or its id if this node has lost the name with its ledger.
    fn name_of(&self, id: u64) -> String {
        self.directory().member(id).map_or_else(|| id.to_string(), |member| member.name)
    }

    fn repair_folders(&self) -> RepairFolders {
        RepairFolders::of(&self.inner.config.node.data_dir)
    }
}

/// Starts the tasks that refill this node, or those that watch its files.
pub(in crate::raft) fn spawn(consensus: &Consensus, snapshots: &SnapshotStore) {
    if let Some(lost) = &consensus.inner.repair.lost {
        tokio::spawn(refill::run(consensus.clone(), lost.vote));
        return;
    }
    for scope in scrubber::SCOPES {
        tokio::spawn(scrubber::run(consensus.clone(), snapshots.clone(), scope));
    }
    tokio::spawn(handover::run(consensus.clone(), snapshots.clone()));
    tokio::spawn(later_members::store(consensus.clone()));
}
