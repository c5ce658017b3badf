//! The thread that makes the log durable. All waiting jobs share one write batch and one fsync
//! (group commit), and then each waiter is notified.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use openraft::storage::IOFlushed;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::oneshot;

use super::disk::{LogChange, LogDisk, Note};
use super::durability_watermark::{Acknowledged, DurabilityWatermark};
use super::store::Shared;
use crate::consensus_types::{LeaderId, LogId, TypeConfig};
use crate::env::end_process;
use crate::storage::repair;

/// Maximum number of jobs that share one write and one fsync. The limit bounds the memory of that
/// write, and does not restrict throughput.
const GROUP_LIMIT: usize = 256;

/// A job for the log's writer thread. Jobs are executed in order.
pub(in crate::storage) enum Job {
    Append {
        records: Vec<(u64, Vec<u8>)>,
        last: Option<LeaderId>,
        flushed: IOFlushed<TypeConfig>,
    },
    Vote {
        bytes: Vec<u8>,
        leader: LeaderId,
        done: oneshot::Sender<()>,
    },
    Truncate {
        from_index: u64,
        last: Option<LeaderId>,
        done: oneshot::Sender<()>,
    },
    Purge {
        through: LogId,
        log_id: Vec<u8>,
        done: oneshot::Sender<()>,
    },
    /// Records the committed log id. It becomes durable with the next synced write.
    Committed(Vec<u8>),
    /// Writes the file `acknowledged.mark` again, durably.
    RewriteMark(oneshot::Sender<()>),
    /// Writes a metadata record durably.
    Note {
        note: Note,
        bytes: Vec<u8>,
        done: oneshot::Sender<()>,
    },
}

impl Job {
    /// Returns the first index that the job removes, if it is a truncation.
    fn cuts_from(&self) -> Option<u64> {
        match self {
            Self::Truncate { from_index, .. } => Some(*from_index),
            _ => None,
        }
    }
}

enum Waiter {
    Entries(IOFlushed<TypeConfig>),
    Call(oneshot::Sender<()>),
}

/// Closes the log when its writer ends, even if other handles to the log still exist. A recovery
/// needs this, because it opens the log again in the same process.
struct CloseOnDrop<'a>(&'a dyn LogDisk);

impl Drop for CloseOnDrop<'_> {
    fn drop(&mut self) {
        self.0.close();
    }
}

/// Runs until every sender is dropped. A failed write or fsync ends the process, because the disk's
/// content is then unknown and a retry could falsely report success.
pub(in crate::storage) async fn run(
    folder: PathBuf,
    shared: Arc<Shared>,
    mut jobs: UnboundedReceiver<Job>,
    mark: DurabilityWatermark,
    mut acknowledged: Acknowledged,
) {
    let _close = CloseOnDrop(&*shared.disk);
    while let Some(first) = jobs.recv().await {
        let mut group = vec![first];
        while group.len() < GROUP_LIMIT {
            let Ok(job) = jobs.try_recv() else { break };
            group.push(job);
        }
        *shared.writing_since.lock() = Some(tokio::time::Instant::now());
        let written = write_group(&shared, group, &mark, &mut acknowledged).await;
        *shared.writing_since.lock() = None;
        if let Err(error) = written {
            tracing::error!(%error, "the log could not be made durable; stopping this node");
            repair::request_if_damaged(&folder, &error);
            end_process().await;
        }
    }
}

pub(in crate::storage) async fn write_group(
    shared: &Shared,
    group: Vec<Job>,
    mark: &DurabilityWatermark,
    acknowledged: &mut Acknowledged,
) -> Result<(), crate::storage::StorageError> {
    let mut changes = Vec::with_capacity(group.len());
    let mut waiters = Vec::with_capacity(group.len());
    let mut purged_through = None;
    let (vote_before, mut rewrites_mark) = (acknowledged.vote, false);
    if let Some(from_index) = group.iter().filter_map(Job::cuts_from).min() {
        // Lower the recorded acknowledgement before truncating. Otherwise, after a crash between
        // the two writes, the truncated entries would look lost.
        let next_index = acknowledged.next_index.min(from_index);
        mark.write_durably(Acknowledged { next_index, last: None, ..*acknowledged })?;
    }
    for job in group {
        match job {
            Job::Append { records, last, flushed } => {
                shared.counters.appended_entries.fetch_add(records.len() as u64, Ordering::Relaxed);
                for (index, bytes) in records {
                    shared.counters.appended_bytes.fetch_add(bytes.len() as u64, Ordering::Relaxed);
                    acknowledged.next_index = index + 1;
                    changes.push(LogChange::Put { index, bytes });
                }
                acknowledged.last = last;
                waiters.push(Waiter::Entries(flushed));
            }
            Job::Vote { bytes, leader, done } => {
                changes.push(LogChange::Write(Note::Vote, bytes));
                acknowledged.vote = Some(leader);
                waiters.push(Waiter::Call(done));
            }
            Job::Truncate { from_index, last, done } => {
                changes.push(LogChange::CutFrom(from_index));
                acknowledged.next_index = from_index;
                acknowledged.last = last;
                waiters.push(Waiter::Call(done));
            }
            Job::Purge { through, log_id, done } => {
                changes.push(LogChange::CutThrough(through.index));
                changes.push(LogChange::Write(Note::Purged, log_id));
                if acknowledged.next_index <= through.index {
                    // A snapshot replaced the whole log. Record the leader of the snapshot's last
                    // entry, even if the replaced, uncommitted entries came from a newer leader.
                    acknowledged.next_index = through.index + 1;
                    acknowledged.last = Some(through.leader_id);
                }
                purged_through = Some(through.index);
                waiters.push(Waiter::Call(done));
            }
            Job::Committed(bytes) => changes.push(LogChange::Write(Note::Committed, bytes)),
            Job::RewriteMark(done) => {
                rewrites_mark = true;
                waiters.push(Waiter::Call(done));
            }
            Job::Note { note, bytes, done } => {
                changes.push(LogChange::Write(note, bytes));
                waiters.push(Waiter::Call(done));
            }
        }
    }
    // If this group of jobs only updates the commit index, it needs no fsync. The next synced write
    // makes that update durable.
    let started = Instant::now();
    write_changes(&*shared.disk, changes, !waiters.is_empty()).await?;
    if waiters.is_empty() {
        return Ok(());
    }
    let micros = u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX);
    let (earlier, recent) =
        (shared.counters.fsyncs.fetch_add(1, Ordering::Relaxed), &shared.counters.recent_fsyncs_us);
    recent[earlier as usize % recent.len()].store(micros, Ordering::Relaxed);
    shared.counters.fsync_total_us.fetch_add(micros, Ordering::Relaxed);
    shared.durable_next_index.store(acknowledged.next_index, Ordering::Release);
    // Record the acknowledgement on disk before notifying the waiters, so that the record is never
    // older than an acknowledgement that was sent.
    match rewrites_mark || acknowledged.vote != vote_before {
        true => mark.write_durably(*acknowledged)?,
        false => mark.write(*acknowledged)?,
    }
    for waiter in waiters {
        match waiter {
            Waiter::Entries(flushed) => flushed.io_completed(Ok(())),
            // The caller may have stopped waiting, which does not affect the write.
            Waiter::Call(done) => drop(done.send(())),
        }
    }
    purged_through.map_or(Ok(()), |through| shared.disk.give_back(through))
}

async fn write_changes(
    disk: &dyn LogDisk,
    changes: Vec<LogChange>,
    durably: bool,
) -> Result<(), crate::storage::StorageError> {
    #[cfg(feature = "planted")]
    let durably = durably && !crate::planted::is(crate::planted::Bug::FsyncSkipped);
    let Some(takes) = disk.sync_takes().filter(|_| durably) else {
        return disk.write(changes, durably);
    };
    disk.write(changes, false)?;
    tokio::time::sleep(takes).await;
    disk.write(Vec::new(), true)
}
