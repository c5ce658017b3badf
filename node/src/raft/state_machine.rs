//! Applies committed entries to the ledger and persists its records. It contains no business rules.

use std::collections::BTreeSet;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures::executor::block_on;
use futures::{Stream, TryStreamExt as _};
use openraft::OptionalSend;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use registry_ledger::{Answer, Genesis, Ledger, LedgerTime, RULES_KNOWN, Topology};
use registry_proto::storage::AppliedMark;
use registry_wording::text;
use tokio::sync::{RwLock, RwLockReadGuard, SetOnce, watch};
use tokio::time::Instant;

use super::commands::{Commands, EntryDecodeError};
use super::response_quota::ResponseQuota;
use super::rules::{self, Met};
use super::stop::{CorruptLedger, Stop};
use super::view::LedgerView;
use crate::config::LimitsConfig;
use crate::consensus_types::wire;
use crate::consensus_types::{
    EntryContent, LogId, Payload, SnapshotMeta, StoredMembership, TypeConfig,
};
use crate::env::{blocking, in_place, simulation, take_time};
use crate::raft::Snapshot;
use crate::storage::{
    Journal, LedgerStore, LedgerWrite, OpenedLedger, PendingJob, SnapshotFolder, SnapshotStore,
    StorageError, mark_format,
};

/// Changed records are flushed to disk when there are this many of them, or after `FLUSH_AGE`,
/// whichever comes first. A record that changes often is written only once per flush.
const FLUSH_RECORDS: usize = 1_000_000;
const FLUSH_AGE: Duration = Duration::from_millis(500);
/// Flush interval under heavy load, when each flush is written as new table files. A longer
/// interval gives fewer files and less compaction, but more entries to apply again after a crash.
const FLUSH_AGE_OF_MANY: Duration = Duration::from_secs(3);
/// Changed records are also flushed after this many bytes of log entries were applied. Counting
/// records is not enough, because trade records are few but large.
const FLUSH_BYTES: usize = 64 << 20;
/// Number of unflushed records at which applying waits for the disk, to bound memory use.
const BACKLOG_RECORDS: usize = 2 * FLUSH_RECORDS;

/// The applied state, shared with the rest of the node.
pub(crate) struct Applied {
    /// The ledger. The write lock is held while an entry is applied, which may take seconds, so
    /// async tasks must not block their thread on it.
    pub(crate) view: RwLock<LedgerView>,
    /// The cluster's genesis (its first command), once it is applied. It is copied here so that
    /// consensus code need not lock `view`.
    pub(crate) genesis: OnceLock<Genesis>,
    /// The cluster topology. `None` before the genesis.
    pub(crate) topology: watch::Sender<Option<Arc<Topology>>>,
    /// The identities of the suspended persons.
    pub(crate) suspended: parking_lot::RwLock<Arc<BTreeSet<String>>>,
    pub(crate) response_quota: ResponseQuota,
    /// The journal of all applied events.
    pub(crate) journal: Journal,
    /// Last applied log index.
    pub(crate) index: watch::Sender<u64>,
    /// The first log index after the last installed snapshot. Entries before this index in the
    /// local log may never have been committed, so they must not be archived.
    pub(crate) own_from: AtomicU64,
    pub(crate) commands: AtomicU64,
    /// When trades were last applied.
    pub(crate) traded_at: parking_lot::Mutex<Option<Instant>>,
    pub(crate) snapshots_installed: AtomicU64,
    /// The reason why this node stopped applying entries.
    pub(crate) stopped: SetOnce<Stop>,
}

impl Applied {
    /// Blocks the thread until it can read the ledger.
    ///
    /// If the node has stopped applying entries, the lock is never released. The thread then
    /// unwinds instead, since the node is exiting.
    pub(crate) fn wait_for_view(&self) -> RwLockReadGuard<'_, LedgerView> {
        block_on(async {
            tokio::select! {
                biased;
                view = self.view.read() => view,
                later = self.stopped.wait() => resume_unwind(Box::new(later.to_string())),
            }
        })
    }

    /// Publishes the ledger's genesis, topology and suspensions to the rest of the node.
    fn note_cluster(&self, ledger: &Ledger) {
        if let Some(genesis) = ledger.genesis() {
            self.genesis.get_or_init(|| genesis.clone());
        }
        if !Arc::ptr_eq(&self.suspended.read(), ledger.suspended_identities()) {
            *self.suspended.write() = Arc::clone(ledger.suspended_identities());
        }
        self.topology.send_if_modified(|known| {
            let same = match (&*known, ledger.topology()) {
                (Some(known), Some(topology)) => Arc::ptr_eq(known, topology),
                (known, topology) => known.is_none() && topology.is_none(),
            };
            if !same {
                *known = ledger.topology().cloned();
            }
            !same
        });
    }
}

/// The replicated ledger of this node.
#[derive(Clone)]
pub(crate) struct StateMachine {
    applied: Arc<Applied>,
    store: LedgerStore,
    snapshots: SnapshotStore,
    last_applied: Option<LogId>,
    membership: StoredMembership,
    flushed: Instant,
    /// Bytes of the entries applied since the last flush.
    unflushed_bytes: usize,
    /// Newest version of the rules that this node applies.
    rules_known: u32,
}

impl StateMachine {
    /// Creates the state machine from the ledger that was loaded from disk.
    pub(crate) fn new(
        opened: OpenedLedger,
        store: LedgerStore,
        snapshots: SnapshotStore,
        limits: &LimitsConfig,
    ) -> Result<(Self, Arc<Applied>), StorageError> {
        let (last_applied, membership) = read_mark(&opened.mark)?;
        let (term, log_index) = position(last_applied.as_ref());
        let applied = Arc::new(Applied {
            genesis: opened.ledger.genesis().cloned().map_or_else(OnceLock::new, OnceLock::from),
            topology: watch::Sender::new(opened.ledger.topology().cloned()),
            suspended: Arc::clone(opened.ledger.suspended_identities()).into(),
            response_quota: ResponseQuota::new(limits.stored_bytes_per_caller, &opened.ledger),
            journal: store.journal().clone(),
            view: RwLock::new(LedgerView::new(opened.ledger, term, log_index)),
            index: watch::Sender::new(log_index),
            commands: AtomicU64::new(0),
            traded_at: None.into(),
            own_from: AtomicU64::new(0),
            snapshots_installed: AtomicU64::new(0),
            stopped: SetOnce::new(),
        });
        let machine = Self {
            applied: applied.clone(),
            store,
            snapshots,
            last_applied,
            membership,
            flushed: Instant::now(),
            unflushed_bytes: 0,
            rules_known: RULES_KNOWN,
        };
        Ok((machine, applied))
    }

    /// Limits the supported rules to this version, to imitate an older release.
    pub(crate) fn with_rules_up_to(self, rules_known: u32) -> Self {
        Self { rules_known, ..self }
    }

    /// Builds the marker that is stored with the ledger's records: the last applied entry, the
    /// membership and the ledger's digests.
    fn mark(&self, ledger: &Ledger) -> AppliedMark {
        AppliedMark {
            format: mark_format(ledger),
            last_applied: self.last_applied.as_ref().map(wire::log_id_out),
            membership: Some(wire::stored_membership_out(&self.membership)),
            state_digest: Bytes::copy_from_slice(&ledger.state_digest().0),
            answers_digest: Bytes::copy_from_slice(&ledger.answers_digest().0),
        }
    }

    async fn apply_batch(&mut self, log_id: &LogId, payload: &Payload) -> io::Result<Vec<Answer>> {
        let commands = Commands::read(log_id, &payload.0).map_err(|unread| match unread {
            EntryDecodeError::Later(later) => self.stop(later),
            EntryDecodeError::Undecodable { .. } => io::Error::other(unread),
        })?;
        take_time().await;
        let mut view = self.applied.view.write().await;
        let (ledger, known) = (&mut view.ledger, self.rules_known);
        let applied = catch_unwind(AssertUnwindSafe(|| {
            let mut apply = || (commands.apply(ledger, known), ledger.seal());
            if commands.take_long() { in_place(apply) } else { apply() }
        }));
        let applied = match applied {
            Ok((answers, sealed)) => answers.map(|answers| (answers, sealed)),
            // Let the panic propagate in a simulation, which then reports its seed.
            Err(panic) if simulation().is_some() => resume_unwind(panic),
            Err(panic) => Err(CorruptLedger::from_panic(log_id.index, &*panic).into()),
        };
        let (answers, sealed) = match applied {
            Ok(applied) => applied,
            Err(stop) => {
                // Part of the entry may be applied. The lock is never released, so that nothing
                // reads or stores that state.
                std::mem::forget(view);
                return Err(self.stop(stop));
            }
        };
        view.advance(log_id.leader_id.term, log_id.index, sealed.state_digest);
        self.store.journal().append(view.ledger.take_events());
        self.applied.note_cluster(&view.ledger);
        drop(view);
        if commands.have_trades() {
            *self.applied.traded_at.lock() = Some(Instant::now());
        }
        self.unflushed_bytes = self.unflushed_bytes.saturating_add(payload.0.len());
        self.applied.commands.fetch_add(answers.len() as u64, Ordering::Relaxed);
        Ok(answers)
    }

    /// Records why this node stops applying entries, and returns the error for openraft.
    fn stop(&self, reason: impl Into<Stop>) -> io::Error {
        let reason = reason.into();
        let error = io::Error::other(reason.clone());
        // If a reason is already recorded, keep that first reason.
        let _ = self.applied.stopped.set(reason);
        error
    }

    async fn flush_when_due(&mut self) -> Result<(), StorageError> {
        let records = self.applied.view.read().await.ledger.changed_records();
        let waiting = records.saturating_add(self.store.journal().waiting());
        let bytes = self.unflushed_bytes;
        let age = if LedgerStore::is_many(waiting, bytes) { FLUSH_AGE_OF_MANY } else { FLUSH_AGE };
        let due = waiting >= FLUSH_RECORDS || bytes >= FLUSH_BYTES || self.flushed.elapsed() >= age;
        if !due || (waiting < BACKLOG_RECORDS && !self.store.has_room()) {
            return Ok(());
        }
        let changed = self.take_changes().await;
        self.store.write(changed).await
    }

    /// Takes the ledger's changes since the last flush, together with the marker of the last
    /// applied entry.
    async fn take_changes(&mut self) -> LedgerWrite {
        self.flushed = Instant::now();
        let bytes = std::mem::take(&mut self.unflushed_bytes);
        let mut view = self.applied.view.write().await;
        let ledger = &mut view.ledger;
        self.store.evict_written(ledger);
        self.applied.response_quota.update(ledger, ledger.ledger_time());
        let changes = match LedgerStore::is_many(ledger.changed_records(), bytes) {
            true => in_place(|| ledger.take_changes()),
            false => ledger.take_changes(),
        };
        let (events, mark) = (self.store.journal().take_unflushed(), self.mark(ledger));
        LedgerWrite { changes, events, mark }
    }

    /// Flushes all applied state to disk, for a clean stop. No entry may be applied until the
    /// future resolves.
    pub(crate) fn flush(
        &mut self,
    ) -> impl Future<Output = Result<(), StorageError>> + Send + use<> {
        let mut machine = self.clone();
        async move {
            let changed = machine.take_changes().await;
            machine.store.flush(changed).await?.finished().await
        }
    }

    /// Queues a RocksDB checkpoint of exactly the current state, for a backup. No entry may be
    /// applied until the future resolves.
    pub(crate) fn start_backup(
        &mut self,
        staging: PathBuf,
    ) -> impl Future<Output = Result<BackupCheckpoint, StorageError>> + Send + use<> {
        let mut machine = self.clone();
        async move {
            let changed = machine.take_changes().await;
            let mark = changed.mark.clone();
            let (ledger_time, event_count, root_sha256) = {
                let ledger = &machine.applied.view.read().await.ledger;
                let journal = ledger.journal();
                (ledger.ledger_time(), journal.leaves(), journal.root())
            };
            let made = machine.store.checkpoint(changed, staging).await?;
            let snapshots = machine.snapshots;
            Ok(BackupCheckpoint { mark, ledger_time, event_count, root_sha256, made, snapshots })
        }
    }
}

/// A pending RocksDB checkpoint for a backup, with a description of its ledger.
pub(crate) struct BackupCheckpoint {
    pub(crate) mark: AppliedMark,
    pub(crate) ledger_time: LedgerTime,
    pub(crate) event_count: u64,
    pub(crate) root_sha256: [u8; 32],
    pub(crate) made: PendingJob<()>,
    /// The snapshot store, whose latest snapshot may share table files with this checkpoint.
    pub(crate) snapshots: SnapshotStore,
}

pub(super) fn position(last_applied: Option<&LogId>) -> (u64, u64) {
    last_applied.map_or((0, 0), |id| (id.leader_id.term, id.index))
}

pub(crate) fn read_mark(
    mark: &AppliedMark,
) -> Result<(Option<LogId>, StoredMembership), StorageError> {
    let corrupt = |e: wire::Malformed| StorageError::Corrupt {
        what: "the ledger's marker of the last applied log entry".into(),
        why: e.to_string(),
    };
    let last = mark.last_applied.map(wire::log_id_in).transpose().map_err(corrupt)?;
    let membership = wire::stored_membership_in(mark.membership.clone()).map_err(corrupt)?;
    Ok((last, membership))
}

fn meta_of(folder: &SnapshotFolder) -> Result<SnapshotMeta, StorageError> {
    let (last_log_id, last_membership) = read_mark(&folder.mark)?;
    Ok(SnapshotMeta { last_log_id, last_membership })
}

/// Wraps a snapshot folder in openraft's snapshot type.
pub(crate) fn as_snapshot(folder: SnapshotFolder) -> Result<Snapshot, StorageError> {
    Ok(Snapshot { meta: meta_of(&folder)?, snapshot: folder })
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFolder;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.last_applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let log_id = entry.log_id;
            #[cfg(feature = "planted")]
            if crate::planted::is(crate::planted::Bug::IndexToldEarly) {
                self.applied.index.send_replace(log_id.index);
            }
            let answers = match &entry.payload {
                EntryContent::Normal(payload) => self.apply_batch(&log_id, payload).await?,
                EntryContent::Membership(membership) => {
                    self.membership = StoredMembership::new(Some(log_id), membership.clone());
                    self.advance_only(&log_id).await;
                    Vec::new()
                }
                EntryContent::Blank => {
                    self.advance_only(&log_id).await;
                    Vec::new()
                }
            };
            self.last_applied = Some(log_id);
            self.applied.index.send_replace(log_id.index);
            if let Some(responder) = responder {
                responder.send(answers);
            }
            self.flush_when_due().await?;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        let staging = self.snapshots.staging("own");
        // Remove the pending changes from the ledger only if the staging folder is available.
        // Without that folder no write happens, and the changes would be lost.
        let (mark, checkpoint) = match staging {
            Err(error) => (self.mark(&self.applied.view.read().await.ledger), Err(error)),
            Ok(staging) => {
                let changed = self.take_changes().await;
                (changed.mark.clone(), self.start_checkpoint(staging, changed).await)
            }
        };
        SnapshotBuilder { snapshots: self.snapshots.clone(), mark, checkpoint: Some(checkpoint) }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFolder,
    ) -> io::Result<()> {
        // Read the whole snapshot before discarding any local state.
        let prepared = self.store.prepare_replacement(snapshot.path.clone()).await?;
        let opened = prepared.finished().await?;
        let (last_applied, membership) = read_mark(&opened.mark)?;
        let met = Met::Snapshot { log_index: position(last_applied.as_ref()).1 };
        rules::check(&opened.ledger, self.rules_known, met).map_err(|later| self.stop(later))?;
        if last_applied != meta.last_log_id {
            return Err(io::Error::other(text!(
                "the snapshot at log index {} does not contain the ledger's state at the \
                 announced log entry {:?}",
                meta.last_log_id.as_ref().map_or(0, |id| id.index),
                meta.last_log_id
            )));
        }
        let snapshots = self.snapshots.clone();
        blocking(move || snapshots.keep(&snapshot.path)).await??;
        let last_event = opened.ledger.journal().leaves();
        let (term, log_index) = position(last_applied.as_ref());
        let view = LedgerView::new(opened.ledger, term, log_index);
        let old = {
            // The old ledger must not read its evicted records from the snapshot's database.
            let mut current = self.applied.view.write().await;
            self.store.replace(last_event).await?.finished().await?;
            self.applied.note_cluster(&view.ledger);
            // Increment the counter before replacing the ledger, so that a reader that sees the
            // snapshot's index also sees the new count.
            self.applied.snapshots_installed.fetch_add(1, Ordering::Relaxed);
            std::mem::replace(&mut *current, view)
        };
        self.last_applied = last_applied;
        self.membership = membership;
        // Free the old ledger outside the lock, so that readers do not wait.
        blocking(move || drop(old)).await?;
        // Update `own_from` before the applied index, because a task that waits for that index may
        // read the log immediately.
        self.applied.own_from.store(log_index + 1, Ordering::Release);
        self.applied.index.send_replace(log_index);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.snapshots.latest()?.map(as_snapshot).transpose()?)
    }
}

impl StateMachine {
    /// Advances the log position for an entry without commands.
    async fn advance_only(&self, log_id: &LogId) {
        let mut view = self.applied.view.write().await;
        let digest = view.digest;
        view.advance(log_id.leader_id.term, log_id.index, digest);
    }

    async fn start_checkpoint(
        &self,
        staging: PathBuf,
        changed: LedgerWrite,
    ) -> Result<Checkpoint, StorageError> {
        let made = self.store.checkpoint(changed, staging.clone()).await?;
        Ok(Checkpoint { staging, made })
    }
}

/// A RocksDB checkpoint that the ledger's writer is creating in a staging folder.
struct Checkpoint {
    staging: PathBuf,
    made: PendingJob<()>,
}

/// Waits for the RocksDB checkpoint that was queued when this builder was created, and publishes it
/// as a snapshot.
pub(crate) struct SnapshotBuilder {
    snapshots: SnapshotStore,
    mark: AppliedMark,
    checkpoint: Option<Result<Checkpoint, StorageError>>,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotFolder;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let Checkpoint { staging, made } = self
            .checkpoint
            .take()
            .ok_or_else(|| io::Error::other("a snapshot builder can be used only once"))??;
        made.finished().await?;
        let snapshots = self.snapshots.clone();
        let mark = self.mark.clone();
        // Hashing and syncing files would block the runtime.
        let folder = blocking(move || snapshots.publish(&staging, mark)).await??;
        Ok(as_snapshot(folder)?)
    }
}
