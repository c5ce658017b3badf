//! Runs the client library's log archiver under faults, and checks the archive that it writes.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::wait::eventually;
use registry_client::Connector;
use registry_client::backup::archive::read_archive;
use registry_client::backup::{BackupClient, BackupError, FollowOptions, FollowReport, follow};
use registry_ledger::Entry;
use registry_node::commands_in;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::committed_log::CATCH_UP_TIMEOUT;

/// An archive that grows with the log.
pub(super) struct Archive {
    folder: PathBuf,
    /// Log index of the next entry to archive.
    next_index: Arc<AtomicU64>,
    stop: oneshot::Sender<()>,
    following: JoinHandle<Result<FollowReport, BackupError>>,
}

impl Archive {
    /// Begins with the first entry of a cluster that has been formed.
    pub(super) fn begin(operator: Connector, folder: &Path) -> Self {
        let client = BackupClient::new(operator);
        let options = FollowOptions::new(folder.to_owned());
        let next_index = Arc::new(AtomicU64::new(0));
        let (stop, stopped) = oneshot::channel();
        let seen = next_index.clone();
        let following = tokio::spawn(async move {
            let stopped = async move { drop(stopped.await) };
            follow(&client, &options, stopped, |next, _| seen.store(next, Ordering::Relaxed)).await
        });
        Self { folder: folder.to_owned(), next_index, stop, following }
    }

    /// Waits for the entry at `log_index`, and returns the archived commands in order.
    ///
    /// The archiver reads from one node at a time. While that node is paused or cut off, the other
    /// nodes may purge the next entry from their short logs. The archive then ends early.
    pub(super) async fn end(self, cluster: &Cluster, log_index: u64) -> anyhow::Result<Vec<Entry>> {
        eventually("the archive to have the whole log", CATCH_UP_TIMEOUT, || async {
            let statuses = cluster.all_statuses().await?;
            let next_index = self.next_index.load(Ordering::Relaxed);
            let is_purged = statuses.iter().all(|status| status.purged_log_index >= next_index);
            Ok((next_index > log_index || is_purged || self.following.is_finished()).then_some(()))
        })
        .await?;
        // Sending fails if the archiver has already ended, and its result then gives the reason.
        let _ = self.stop.send(());
        match self.following.await? {
            Ok(_) | Err(BackupError::Gap { .. }) => {}
            Err(error) => return Err(error).context("archiving the log"),
        }
        let (mut entries, mut undecoded) = (Vec::new(), Ok(()));
        read_archive(&self.folder, |entry| match commands_in(entry) {
            Ok(commands) => entries.extend(commands),
            Err(error) => undecoded = Err(error),
        })?;
        undecoded?;
        Ok(entries)
    }
}

/// Checks that the archive and the committed log have the same commands, up to the end of the
/// shorter one.
pub(super) fn compare(archived: &[Entry], committed: &[Entry]) -> anyhow::Result<()> {
    for (archived, committed) in archived.iter().zip(committed) {
        ensure!(archived == committed, "the archive has {archived:?} instead of {committed:?}");
    }
    Ok(())
}
