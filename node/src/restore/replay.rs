//! Applies archived entries to a backup's records, and detaches the result from the source cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use openraft::impls::EmptyNode;
use openraft::vote::RaftLeaderId as _;
use prost::bytes::Bytes;
use registry_core::ids::random_bytes;
use registry_ledger::journal::SealedEvent;
use registry_ledger::{CutOff, Ledger, LedgerTime, RULES_KNOWN, Restoration};
use registry_proto::storage::AppliedMark;
use registry_wording::text;
use rocksdb::checkpoint::Checkpoint;

use super::backup::Backup;
use super::folder::{RestoreError, RestorePlan, damaged};
use crate::consensus_types::wire;
use crate::consensus_types::{Entry, EntryContent, LeaderId, LogId, Membership, StoredMembership};
use crate::raft::commands::{Commands, EntryDecodeError};
use crate::raft::rules::{self, Met};
use crate::raft::{CorruptLedger, Stop, TERM_STEP};
use crate::storage::ledger::database::LedgerDatabase;
use crate::storage::ledger::records::{LedgerWrite, flush, mark_format};
use crate::storage::{SnapshotStore, StorageError, io_error, sync_folder};

/// The ledger is written to disk when this many records have changed.
const WRITE_RECORDS: usize = 500_000;
/// The ledger is written to disk when this many events are waiting to be written.
const WRITE_EVENTS: usize = 100_000;
/// The ledger is written to disk after this many bytes of log entries. Trades are few records, but
/// large, and only a write lets the ledger evict them.
const WRITE_BYTES: usize = 16 << 20;

/// A copy of a backup's ledger, to which archived entries are applied.
pub(super) struct Replay {
    folder: PathBuf,
    database: LedgerDatabase,
    /// Bytes of the entries that were applied since the last write.
    unwritten_bytes: usize,
    ledger: Ledger,
    events: Vec<Arc<SealedEvent>>,
    last_applied: LogId,
    membership: StoredMembership,
}

/// A restored ledger that has been detached from the cluster that was backed up.
pub(super) struct Cut {
    pub(super) restoration: Restoration,
    /// The log id after which the restored log begins.
    pub(super) begins: LogId,
    pub(super) state_digest: [u8; 32],
}

impl Replay {
    /// Copies the backup's records, and verifies all of them against the digests that were stored
    /// with them. Unlike a start, this skips no finished day. The restored node has no peer to repair
    /// it, so the operator must learn of damage while another backup can still be chosen.
    pub(super) fn begin(
        backup: &Backup,
        into: &Path,
        last_applied: LogId,
    ) -> Result<Self, RestoreError> {
        fs::create_dir_all(into).map_err(|e| io_error("create", into, e))?;
        for name in backup.record_files() {
            let (from, to) = (backup.folder.join(name), into.join(name));
            fs::copy(&from, &to).map_err(|e| io_error("copy", &from, e))?;
        }
        let database = LedgerDatabase::open(into)?;
        let opened = database.load_verified()?;
        if opened.mark != backup.mark {
            let why = "the ledger's records in the backup do not match the backup's manifest";
            return Err(damaged(&backup.folder, why));
        }
        rules::check(&opened.ledger, RULES_KNOWN, Met::Ledger)?;
        Ok(Self {
            folder: into.to_owned(),
            database,
            unwritten_bytes: 0,
            ledger: opened.ledger,
            events: Vec::new(),
            last_applied,
            membership: StoredMembership::default(),
        })
    }

    pub(super) fn last_applied(&self) -> &LogId {
        &self.last_applied
    }

    pub(super) fn ledger_time(&self) -> LedgerTime {
        self.ledger.ledger_time()
    }

    /// Applies one entry exactly as the source nodes did.
    pub(super) fn apply(&mut self, entry: &Entry) -> Result<(), RestoreError> {
        if let EntryContent::Normal(payload) = &entry.payload {
            let commands = Commands::read(&entry.log_id, &payload.0).map_err(not_replayed)?;
            // The responses can be discarded, because the ledger stores them for clients that
            // retry.
            commands.apply(&mut self.ledger, RULES_KNOWN).map_err(stopped)?;
            self.seal();
            self.unwritten_bytes += payload.0.len();
        }
        self.last_applied = entry.log_id;
        if self.ledger.changed_records() >= WRITE_RECORDS
            || self.events.len() >= WRITE_EVENTS
            || self.unwritten_bytes >= WRITE_BYTES
        {
            self.write()?;
        }
        Ok(())
    }

    fn seal(&mut self) {
        self.ledger.seal();
        self.events.extend(self.ledger.take_events().into_iter().map(Arc::new));
    }

    fn mark(&self) -> AppliedMark {
        AppliedMark {
            format: mark_format(&self.ledger),
            last_applied: Some(wire::log_id_out(&self.last_applied)),
            membership: Some(wire::stored_membership_out(&self.membership)),
            state_digest: Bytes::copy_from_slice(&self.ledger.state_digest().0),
            answers_digest: Bytes::copy_from_slice(&self.ledger.answers_digest().0),
        }
    }

    fn write(&mut self) -> Result<(), StorageError> {
        let changes = self.ledger.take_changes();
        let events = std::mem::take(&mut self.events);
        self.database.write(&LedgerWrite { changes, events, mark: self.mark() })?;
        self.database.evict_written(&mut self.ledger);
        self.unwritten_bytes = 0;
        Ok(())
    }

    /// Detaches the ledger from its source, assigns it to a new cluster with this node as the only
    /// voter, and saves a snapshot.
    pub(super) fn cut_off(
        mut self,
        plan: &RestorePlan<'_>,
        snapshots: &SnapshotStore,
    ) -> Result<Cut, RestoreError> {
        let LogId { leader_id, index } = self.last_applied;
        // A clock that fails the downtime guard must not advance ledger time. The restored node then
        // fails the guard too, and asks for two operators when it starts.
        let (ledger_time, limit_ms) = (self.ledger.ledger_time(), plan.downtime_limit_ms);
        let is_plausible = limit_ms == 0 || plan.now.0.abs_diff(ledger_time.0) <= limit_ms;
        let cut = CutOff {
            cluster_id: plan.cluster_id.to_owned(),
            log_index: index,
            term: leader_id.term,
            cut_log_index: index + 1,
            at: if is_plausible { plan.now } else { ledger_time },
            salt: random_bytes().map_err(|error| {
                io_error("generate random bytes for", &self.folder, io::Error::other(error))
            })?,
            actor: format!("node/{}", plan.node_id),
        };
        let restoration = self.ledger.cut_off(&cut).map_err(RestoreError::Refused)?;
        self.seal();
        let leader_id = LeaderId::new(leader_id.term + TERM_STEP, plan.node_id);
        let begins = LogId { leader_id, index: index + 1 };
        self.last_applied = begins;
        self.membership = StoredMembership::new(Some(begins), alone(plan.node_id)?);
        self.write()?;
        self.database.with_db(flush)?;
        let staging = snapshots.staging("restored")?;
        self.database.with_db(|db| {
            Checkpoint::new(db)
                .and_then(|checkpoint| checkpoint.create_checkpoint(&staging))
                .map_err(StorageError::rocks("make a checkpoint"))
        })?;
        snapshots.publish(&staging, self.mark())?;
        let state_digest = self.ledger.state_digest().0;
        self.database.close();
        sync_files(&self.folder)?;
        Ok(Cut { restoration, begins, state_digest })
    }
}

fn stopped(stop: Stop) -> RestoreError {
    match stop {
        Stop::LaterRules(later) => later.into(),
        Stop::Corrupt(CorruptLedger { log_index, what }) => {
            StorageError::Corrupt { what: text!("the ledger at log entry {log_index}"), why: what }
                .into()
        }
    }
}

fn not_replayed(unread: EntryDecodeError) -> RestoreError {
    match unread {
        EntryDecodeError::Later(later) => later.into(),
        EntryDecodeError::Undecodable { log_id, why } => {
            StorageError::Corrupt { what: text!("log entry {log_id}"), why: why.to_string() }.into()
        }
    }
}

/// Returns a membership with `node_id` as the only voter.
fn alone(node_id: u64) -> Result<Membership, StorageError> {
    let nodes = BTreeMap::from([(node_id, EmptyNode {})]);
    Membership::new(vec![BTreeSet::from([node_id])], nodes)
        .map_err(|e| StorageError::Corrupt { what: "the membership".into(), why: e.to_string() })
}

fn sync_files(folder: &Path) -> Result<(), StorageError> {
    for item in fs::read_dir(folder).map_err(|e| io_error("list", folder, e))? {
        let path = item.map_err(|e| io_error("list", folder, e))?.path();
        let synced = fs::File::open(&path).and_then(|file| file.sync_all());
        synced.map_err(|e| io_error("sync", &path, e))?;
    }
    sync_folder(folder)
}
