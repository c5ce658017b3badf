//! Writes the ledger's records to RocksDB asynchronously, on one thread (write-behind).
//!
//! Each write atomically stores the changed records and a marker of the last applied log entry.
//! There is no write-ahead log, so a crash may lose the latest writes. The node then replays the
//! Raft log from the marker that survived.

use std::fs;
use std::path::{Path, PathBuf};

use registry_ledger::{Ledger, Loader};
use rocksdb::DB;
use rocksdb::checkpoint::Checkpoint;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::sync::oneshot;

use super::database::{LedgerDatabase, stopped};
use super::journal::Journal;
use super::load::{OpenedLedger, load_with};
use super::records::{self, LedgerWrite, flush, open_database};
use crate::storage::backup_store::remove_if_there;
use crate::storage::{StorageError, StorageThreads, io_error, repair, sync_folder};

/// Maximum queued writes. When the queue is full, changes accumulate in the caller.
const QUEUE: usize = 2;

/// Suffix of the folder with a snapshot's records while they are being copied and verified.
const ARRIVING: &str = ".arriving";
/// Suffix of the folder with a snapshot's records when they are complete.
const NEXT: &str = ".next";

enum Job {
    Write(Box<LedgerWrite>),
    Checkpoint { into: PathBuf, done: oneshot::Sender<Result<(), StorageError>> },
    Prepare { from: PathBuf, done: oneshot::Sender<Result<OpenedLedger, StorageError>> },
    Replace { last_event: u64, done: oneshot::Sender<Result<(), StorageError>> },
    Flush { done: oneshot::Sender<Result<(), StorageError>> },
}

/// A handle to the thread that writes the ledger's records to disk.
#[derive(Clone)]
pub(crate) struct LedgerStore {
    jobs: Sender<Job>,
    journal: Journal,
    database: LedgerDatabase,
}

impl LedgerStore {
    /// Returns whether a write of this size is large enough to bypass the memtable and be written
    /// directly as table files.
    pub(crate) fn is_many(records: usize, bytes: usize) -> bool {
        records::is_many(records, bytes)
    }

    /// Opens the records under `folder` and loads the ledger from them.
    pub(crate) fn open(
        folder: &Path,
        threads: &StorageThreads,
    ) -> Result<(Self, OpenedLedger), StorageError> {
        finish_replacement(folder)?;
        remove_if_there(&sibling(folder, ARRIVING))?;
        let database = LedgerDatabase::open(folder)?;
        let opened = database.load_quickly()?;
        #[cfg(feature = "planted")]
        let opened = without_requests(opened, crate::planted::Bug::AnswersForgotten);
        let (jobs, receiver) = channel(QUEUE);
        let journal =
            Journal::new(database.shared(), opened.ledger.journal().leaves()).repairing(folder);
        let writer = Writer {
            folder: folder.to_owned(),
            database: database.clone(),
            journal: journal.clone(),
        };
        threads
            .spawn("ledger-writer", writer.run(receiver))
            .map_err(|e| io_error("start the ledger writer for", folder, e))?;
        Ok((Self { jobs, journal, database }, opened))
    }

    /// Returns the journal of events.
    pub(crate) fn journal(&self) -> &Journal {
        &self.journal
    }

    /// Removes the finished records that are in the database from the ledger's memory.
    pub(crate) fn evict_written(&self, ledger: &mut Ledger) {
        self.database.evict_written(ledger);
    }

    /// Returns whether a write would be queued without waiting.
    pub(crate) fn has_room(&self) -> bool {
        self.jobs.capacity() > 0
    }

    /// Queues a write, waiting for capacity if necessary.
    pub(crate) async fn write(&self, write: LedgerWrite) -> Result<(), StorageError> {
        self.send(Job::Write(Box::new(write))).await
    }

    /// Queues a write, followed by a RocksDB checkpoint of exactly the state after that write.
    pub(crate) async fn checkpoint(
        &self,
        write: LedgerWrite,
        into: PathBuf,
    ) -> Result<PendingJob<()>, StorageError> {
        self.write(write).await?;
        self.call(|done| Job::Checkpoint { into, done }).await
    }

    /// Queues a write and then a flush to disk, for a clean shutdown.
    pub(crate) async fn flush(&self, write: LedgerWrite) -> Result<PendingJob<()>, StorageError> {
        self.write(write).await?;
        self.call(|done| Job::Flush { done }).await
    }

    /// Flushes the memtables to disk and waits for completion.
    pub(crate) async fn settle(&self) -> Result<(), StorageError> {
        self.call(|done| Job::Flush { done }).await?.finished().await
    }

    /// Copies a snapshot's records to a sibling folder and loads them. This node's own records are
    /// not changed.
    pub(crate) async fn prepare_replacement(
        &self,
        from: PathBuf,
    ) -> Result<PendingJob<OpenedLedger>, StorageError> {
        self.call(|done| Job::Prepare { from, done }).await
    }

    /// Replaces all records with the last prepared snapshot, whose last event is `last_event`.
    pub(crate) async fn replace(&self, last_event: u64) -> Result<PendingJob<()>, StorageError> {
        self.call(|done| Job::Replace { last_event, done }).await
    }

    async fn send(&self, job: Job) -> Result<(), StorageError> {
        self.jobs.send(job).await.map_err(|_| stopped())
    }

    async fn call<T>(
        &self,
        job: impl FnOnce(oneshot::Sender<Result<T, StorageError>>) -> Job,
    ) -> Result<PendingJob<T>, StorageError> {
        let (done, finished) = oneshot::channel();
        self.send(job(done)).await?;
        Ok(PendingJob { finished })
    }
}

/// A queued job whose result can be awaited.
pub(crate) struct PendingJob<T> {
    finished: oneshot::Receiver<Result<T, StorageError>>,
}

impl<T> PendingJob<T> {
    /// Resolves when the writer has finished the job.
    pub(crate) async fn finished(self) -> Result<T, StorageError> {
        self.finished.await.map_err(|_| stopped())?
    }
}

/// The only thread that writes to the database.
struct Writer {
    folder: PathBuf,
    /// The database, which other threads only read.
    database: LedgerDatabase,
    journal: Journal,
}

impl Writer {
    async fn run(self, mut jobs: Receiver<Job>) {
        while let Some(job) = jobs.recv().await {
            match job {
                Job::Write(changed) => {
                    if let Err(error) = self.database.write(&changed) {
                        tracing::error!(%error, "ledger records could not be written; stopping this node");
                        repair::request_if_damaged(&self.folder, &error);
                        std::process::abort();
                    }
                    self.journal.written(&changed.events);
                }
                Job::Checkpoint { into, done } => {
                    let make = |db: &DB| {
                        Checkpoint::new(db)
                            .and_then(|checkpoint| checkpoint.create_checkpoint(&into))
                            .map_err(StorageError::rocks("create a checkpoint"))
                    };
                    drop(done.send(self.database.with_db(make)));
                }
                Job::Flush { done } => drop(done.send(self.database.with_db(flush))),
                Job::Prepare { from, done } => drop(done.send(self.prepare(&from))),
                Job::Replace { last_event, done } => drop(done.send(self.replace(last_event))),
            }
        }
    }

    /// Loads the ledger of a snapshot.
    ///
    /// The loaded ledger reads evicted records from this node's database, not from the snapshot. That
    /// is safe, because the snapshot's records replace the database before the ledger is used.
    fn prepare(&self, from: &Path) -> Result<OpenedLedger, StorageError> {
        prepare(&self.folder, from, self.database.loader())
    }

    fn replace(&self, last_event: u64) -> Result<(), StorageError> {
        self.database.replace(|| {
            let db = replace(&self.folder)?;
            self.journal.replaced(last_event);
            Ok(db)
        })
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        // Readers may still hold the handle, so close the database explicitly.
        self.database.close();
    }
}

/// Returns whether a snapshot's records are replacing the records in `folder` right now.
pub(in crate::storage) fn is_being_replaced(folder: &Path) -> bool {
    sibling(folder, NEXT).exists()
}

/// Returns `folder` and the folders in which a snapshot's records wait to replace it.
pub(in crate::storage) fn with_replacements(folder: &Path) -> [PathBuf; 3] {
    [folder.to_owned(), sibling(folder, ARRIVING), sibling(folder, NEXT)]
}

fn sibling(folder: &Path, suffix: &str) -> PathBuf {
    let mut name = folder.file_name().unwrap_or_default().to_os_string();
    name.push(suffix);
    folder.with_file_name(name)
}

/// Copies the snapshot to a sibling of the live folder, and loads all of it.
fn prepare(folder: &Path, from: &Path, loader: Loader) -> Result<OpenedLedger, StorageError> {
    let next = sibling(folder, ARRIVING);
    remove_if_there(&next)?;
    fs::create_dir_all(&next).map_err(|e| io_error("create", &next, e))?;
    for item in fs::read_dir(from).map_err(|e| io_error("list", from, e))? {
        let item = item.map_err(|e| io_error("list", from, e))?;
        let target = next.join(item.file_name());
        let is_table = item.path().extension().is_some_and(|extension| extension == "sst");
        if is_table {
            // Tables never change, so hard-link them where possible.
            fs::hard_link(item.path(), &target)
                .or_else(|_| fs::copy(item.path(), &target).map(drop))
                .map_err(|e| io_error("copy", &target, e))?;
        } else {
            fs::copy(item.path(), &target).map_err(|e| io_error("copy", &target, e))?;
        }
    }
    let arrived = load_with(&open_database(&next)?, loader);
    #[cfg(feature = "planted")]
    let arrived =
        arrived.map(|it| without_requests(it, crate::planted::Bug::SnapshotWithoutAnswers));
    arrived
}

#[cfg(feature = "planted")]
fn without_requests(mut opened: OpenedLedger, bug: crate::planted::Bug) -> OpenedLedger {
    if crate::planted::is(bug) {
        opened.ledger.forget_requests();
    }
    opened
}

/// Replaces the live records with the prepared snapshot's records, by renaming folders.
fn replace(folder: &Path) -> Result<DB, StorageError> {
    let next = sibling(folder, ARRIVING);
    // Sync the files again, because opening the database may have written or renamed some of them.
    sync_files(&next)?;
    let complete = sibling(folder, NEXT);
    remove_if_there(&complete)?;
    fs::rename(&next, &complete).map_err(|e| io_error("rename", &next, e))?;
    // Sync the rename before removing the old records, so that a complete ledger is on disk at
    // every moment.
    sync_parent(folder)?;
    finish_replacement(folder)?;
    open_database(folder)
}

fn sync_files(folder: &Path) -> Result<(), StorageError> {
    for item in fs::read_dir(folder).map_err(|e| io_error("list", folder, e))? {
        let path = item.map_err(|e| io_error("list", folder, e))?.path();
        fs::File::open(&path)
            .and_then(|file| file.sync_all())
            .map_err(|e| io_error("sync", &path, e))?;
    }
    sync_folder(folder)
}

/// Finishes replacing the ledger folder with a snapshot's records, which a crash may have
/// interrupted. A `.next` folder is always complete, so the old records can be discarded.
fn finish_replacement(folder: &Path) -> Result<(), StorageError> {
    let complete = sibling(folder, NEXT);
    if !complete.exists() {
        return Ok(());
    }
    if !complete.join("CURRENT").exists() {
        let why =
            "this folder should replace the current ledger folder, but is incomplete".to_owned();
        return Err(StorageError::Corrupt { what: complete.display().to_string(), why });
    }
    remove_if_there(folder)?;
    fs::rename(&complete, folder).map_err(|e| io_error("rename", &complete, e))?;
    sync_parent(folder)
}

fn sync_parent(folder: &Path) -> Result<(), StorageError> {
    match folder.parent() {
        Some(parent) => sync_folder(parent),
        None => Ok(()),
    }
}
