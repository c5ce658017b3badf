//! Schedules the checks of the stored files, and rewrites damaged files that the node still has in
//! memory.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use registry_wording::text;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use crate::env::{blocking, simulation};
use crate::raft::consensus::Consensus;
use crate::storage::scrub::{Damage, FileKind, Pace, Scope, Scrubbed};
use crate::storage::{SnapshotStore, storage_id};

/// Each scope has its own schedule, so that hours of reading tables do not delay the small files.
pub(super) const SCOPES: [Scope; 2] = [Scope::Metadata, Scope::Tables];
/// Delay of the first pass after a start, and of the next pass after a failed pass.
const FIRST_PASS_DELAY: Duration = Duration::from_secs(60);
const METADATA_INTERVAL: Duration = Duration::from_secs(600);
/// Delay of the next pass over the metadata after a failed rewrite. The node is sick until then.
const REWRITE_RETRY_DELAY: Duration = Duration::from_secs(10);
/// A pass over the tables takes up to six hours, so each byte is read at least every twelve hours.
const TABLES_INTERVAL: Duration = Duration::from_secs(6 * 3_600);
/// A simulated cluster lives only for seconds.
const SIMULATED_INTERVAL: Duration = Duration::from_millis(500);
/// How long a new snapshot may take to replace a damaged snapshot.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(600);
const SNAPSHOT_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The scrubber's schedule and findings.
#[derive(Default)]
pub(super) struct Scrubber {
    scopes: [ScopeState; 2],
    /// The damage that a read or a write has met.
    pub(super) reported: Mutex<Option<Damage>>,
    pub(super) local_repairs: AtomicU64,
}

#[derive(Default)]
struct ScopeState {
    requested: Notify,
    findings: Mutex<Findings>,
    /// When the last complete pass began.
    checked_at: watch::Sender<Option<Instant>>,
}

#[derive(Default)]
struct Findings {
    damage: Vec<Damage>,
    /// The kinds of damage that have outlasted an attempt to repair them from memory.
    lasting: Vec<FileKind>,
    /// Why the latest attempt could not write a file, if it could not.
    rewrite_failure: Option<String>,
}

impl Scrubber {
    pub(super) fn damage(&self) -> Vec<Damage> {
        let found = self.scopes.iter().flat_map(|scope| scope.findings.lock().damage.clone());
        found.chain(self.reported.lock().clone()).collect()
    }

    /// Returns a damage that only a copy from a peer can repair, if there is any. Damage of the log
    /// comes first, because it is worse.
    pub(super) fn cause_for_refill(&self) -> Option<Damage> {
        let mut damage = Vec::from_iter(self.reported.lock().clone());
        for scope in &self.scopes {
            let findings = scope.findings.lock();
            damage.extend(
                findings.damage.iter().filter(|it| findings.lasting.contains(&it.kind)).cloned(),
            );
        }
        damage.retain(|it| {
            !matches!(
                it.kind,
                FileKind::StorageId | FileKind::RecoveryEpoch | FileKind::LaterMembers
            )
        });
        damage.into_iter().min_by_key(|it| !it.kind.is_part_of_log())
    }

    /// Returns why a repair from memory has failed, if one has.
    pub(super) fn rewrite_failure(&self) -> Option<String> {
        self.scopes.iter().find_map(|scope| scope.findings.lock().rewrite_failure.clone())
    }

    /// Returns the time within which every file was checked, or `None` if some file never was.
    pub(super) fn age(&self) -> Option<Duration> {
        let oldest = self.scopes.iter().map(|scope| *scope.checked_at.borrow()).min();
        oldest.flatten().map(|at| at.elapsed())
    }

    /// Requests a pass over the files of one scope.
    pub(super) fn request(&self, scope: Scope) {
        self.scopes[scope as usize].requested.notify_one();
    }

    /// Requests a pass over the files of these scopes, and waits for its end.
    pub(super) async fn scrub_now(&self, scopes: &[Scope]) {
        let now = Some(Instant::now());
        scopes.iter().for_each(|scope| self.request(*scope));
        for scope in scopes.iter().map(|scope| &self.scopes[*scope as usize]) {
            // The sender lives in `self`, so the wait cannot fail.
            let _ = scope.checked_at.subscribe().wait_for(|began| *began >= now).await;
        }
    }
}

/// Checks the files of one scope periodically and on request, until the node stops.
pub(super) async fn run(consensus: Consensus, snapshots: SnapshotStore, scope: Scope) {
    let state = &consensus.inner.repair.scrubber.scopes[scope as usize];
    let (first_delay, interval) = match scope {
        _ if simulation().is_some() => (SIMULATED_INTERVAL, SIMULATED_INTERVAL),
        Scope::Metadata => (FIRST_PASS_DELAY, METADATA_INTERVAL),
        Scope::Tables => (FIRST_PASS_DELAY, TABLES_INTERVAL),
    };
    let mut due = Instant::now() + first_delay;
    loop {
        let _requested = timeout_at(due, state.requested.notified()).await;
        let began = Instant::now();
        match scrub_and_heal(&consensus, &snapshots, scope, state).await {
            Ok(()) => {
                state.checked_at.send_replace(Some(began));
                let retries =
                    scope == Scope::Metadata && state.findings.lock().rewrite_failure.is_some();
                due = if retries { Instant::now() + REWRITE_RETRY_DELAY } else { began + interval };
            }
            Err(error) => {
                tracing::warn!(%error, "the check of the stored files did not complete; retrying");
                due = Instant::now() + first_delay;
            }
        }
    }
}

async fn scrub_and_heal(
    consensus: &Consensus,
    snapshots: &SnapshotStore,
    scope: Scope,
    state: &ScopeState,
) -> anyhow::Result<()> {
    let mut damage = scrub(consensus, snapshots, scope).await?;
    let (mut rewritten, mut rewrite_failure) = (0, None);
    state.findings.lock().damage.clone_from(&damage);
    // A log that must be replaced anyway could fail the writes of a repair from memory.
    let is_log_lost = damage.iter().any(|it| it.kind == FileKind::Log);
    for Damage { kind, cause } in &damage {
        tracing::error!(cause, "a stored file is damaged (`registryctl runbook data-damaged`)");
        if is_log_lost && kind.is_part_of_log() {
            continue;
        }
        match rewrite(consensus, snapshots, *kind).await {
            Ok(is_rewritten) => rewritten += u64::from(is_rewritten),
            Err(error) => {
                tracing::warn!(%error, "the damaged file could not be rewritten");
                let why = format!("{error:#}");
                rewrite_failure = Some(text!("the file cannot be rewritten: {why}"));
            }
        }
    }
    if rewritten > 0 {
        let before = damage.len();
        if scope == Scope::Tables {
            // The new snapshot was just hashed. Do not report the old one during a long second pass.
            *state.findings.lock() = Findings::default();
        }
        damage = scrub(consensus, snapshots, scope).await?;
        let files = before.saturating_sub(damage.len()) as u64;
        consensus.inner.repair.scrubber.local_repairs.fetch_add(files, Ordering::Relaxed);
        if files > 0 {
            tracing::warn!(files, "damaged files were repaired from memory");
        }
    }
    let lasting = damage.iter().map(|it| it.kind).collect();
    *state.findings.lock() = Findings { damage, lasting, rewrite_failure };
    Ok(())
}

async fn scrub(
    consensus: &Consensus,
    snapshots: &SnapshotStore,
    scope: Scope,
) -> anyhow::Result<Vec<Damage>> {
    let (directory, epochs) = (consensus.directory(), consensus.directory().epochs());
    let files = Scrubbed {
        data: consensus.inner.config.node.data_dir.clone(),
        snapshots: snapshots.clone(),
        storage_id: directory.storage_id(),
        has_epochs: epochs.stored_files(),
        later_members: consensus.inner.repair.later_members.clone(),
    };
    let (mut pace, _cancel) = Pace::new();
    Ok(blocking(move || files.scrub(scope, &mut pace)).await??)
}

/// Writes a damaged file again from memory. Returns `false` if the node has no copy of it.
async fn rewrite(
    consensus: &Consensus,
    snapshots: &SnapshotStore,
    kind: FileKind,
) -> anyhow::Result<bool> {
    let (log, directory) = (consensus.inner.log.clone(), consensus.directory().clone());
    let data = consensus.inner.config.node.data_dir.clone();
    match kind {
        FileKind::StorageId => {
            blocking(move || storage_id::write(&data, directory.storage_id())).await??;
        }
        FileKind::RecoveryEpoch => blocking(move || directory.epochs().store_again()).await??,
        FileKind::LaterMembers => {
            let file = consensus.inner.repair.later_members.clone();
            blocking(move || file.store_again(&data)).await??;
        }
        FileKind::AcknowledgementMark => log.rewrite_mark().await?,
        // The memtables hold all records of the write-ahead files. Flushing them deletes those files.
        FileKind::WriteAhead => blocking(move || log.settle()).await??,
        FileKind::Snapshot => {
            timeout(SNAPSHOT_TIMEOUT, replace_snapshot(consensus, snapshots)).await??
        }
        FileKind::Log | FileKind::Ledger => return Ok(false),
    }
    Ok(true)
}

/// Takes a new snapshot of the ledger, which removes the damaged snapshot.
async fn replace_snapshot(consensus: &Consensus, snapshots: &SnapshotStore) -> anyhow::Result<()> {
    let damaged = snapshots.latest_path()?;
    while snapshots.latest_path()? == damaged {
        // Raft ignores the request until it has applied an entry beyond the damaged snapshot.
        consensus.raft().trigger().snapshot().await?;
        sleep(SNAPSHOT_CHECK_INTERVAL).await;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_damage_starts_no_refill_before_its_own_repair_from_memory_has_failed() {
        let scrubber = Scrubber::default();
        let findings = &scrubber.scopes[Scope::Metadata as usize].findings;
        let kinds = [FileKind::LaterMembers, FileKind::WriteAhead];
        findings.lock().damage =
            kinds.map(|kind| Damage { kind, cause: format!("{kind:?}") }).into();
        findings.lock().lasting = vec![FileKind::LaterMembers];
        assert_eq!(scrubber.cause_for_refill(), None);
        findings.lock().lasting = kinds.into();
        assert_eq!(scrubber.cause_for_refill().map(|it| it.kind), Some(FileKind::WriteAhead));
    }
}
