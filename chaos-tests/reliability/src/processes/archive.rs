//! Runs the client library's log archiver under faults, and checks the archives that it writes.
//!
//! The archiver reads from one node at a time. While that node is paused or cut off, the other nodes
//! may purge the next entry from their short logs. The archiver must then report the gap, and a new
//! archive begins. An archiver that neither continues nor reports a gap has stalled.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_client::backup::archive::read_archive;
use registry_client::backup::{BackupClient, BackupError, FollowOptions, follow};
use registry_client::proto::BackupManifest;
use registry_client::{ClientError, Connector, OperatorClient};
use registry_ledger::Entry;
use registry_node::commands_in;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// The commands of one archive, which has no gap.
pub(super) struct Part {
    /// The log index at which the archive begins.
    pub(super) first_index: u64,
    pub(super) commands: Vec<Entry>,
}

/// The archives of a run, which grow with the log.
pub(super) struct Archive {
    /// The log index of the next entry to archive.
    next_index: watch::Receiver<u64>,
    stop: watch::Sender<bool>,
    /// Returns the first log index and the folder of each archive.
    following: JoinHandle<anyhow::Result<Vec<(u64, PathBuf)>>>,
}

impl Archive {
    /// Begins with the first entry of a cluster that has been formed.
    pub(super) fn begin(operator: Connector, folder: &Path) -> Self {
        let ((progress, next_index), (stop, stopped)) = (watch::channel(0), watch::channel(false));
        let following = tokio::spawn(run(operator, folder.to_owned(), progress, stopped));
        Self { next_index, stop, following }
    }

    /// Waits for the entry at `log_index`, and returns the archives in order.
    pub(super) async fn end(
        mut self,
        log_index: u64,
        timeout: Duration,
    ) -> anyhow::Result<Vec<Part>> {
        // The wait also ends if the archiver has failed, and its result then gives the reason.
        let reached = self.next_index.wait_for(|next| *next > log_index);
        let has_stalled = tokio::time::timeout(timeout, reached).await.is_err();
        self.stop.send_replace(true);
        let next_index = *self.next_index.borrow();
        ensure!(!has_stalled, "the archiver has stalled at log entry {next_index} of {log_index}");
        let folders = self.following.await?.context("archiving the log")?;
        folders.into_iter().map(|(first_index, folder)| read(first_index, &folder)).collect()
    }
}

/// Archives the log until it is stopped, and begins a new archive after each gap.
async fn run(
    operator: Connector,
    folder: PathBuf,
    progress: watch::Sender<u64>,
    mut stopped: watch::Receiver<bool>,
) -> anyhow::Result<Vec<(u64, PathBuf)>> {
    let (client, operator) = (BackupClient::new(operator.clone()), OperatorClient::new(operator));
    let (mut folders, mut from_backup) = (Vec::new(), None::<BackupManifest>);
    loop {
        let first_index = from_backup.as_ref().map_or(0, |start| start.log_index + 1);
        let out = folder.join(first_index.to_string());
        let options = FollowOptions {
            from_backup: from_backup.clone(),
            waits_for_purged_entries: false,
            ..FollowOptions::new(out.clone())
        };
        let stop = async { drop(stopped.wait_for(|is_stopped| *is_stopped).await) };
        let ended = follow(&client, &options, stop, |next, _| {
            progress.send_replace(next);
        })
        .await;
        if *progress.borrow() > first_index {
            folders.push((first_index, out));
        }
        match ended {
            Ok(_) => return Ok(folders),
            // A new archive also gives up if no node responds at its start.
            Err(BackupError::Gap { .. } | BackupError::Client(ClientError::Unavailable { .. })) => {
            }
            Err(error) => return Err(error.into()),
        }
        let statuses = operator.statuses(0).await.into_iter().filter_map(|node| node.status.ok());
        if let Some(newest) = statuses.max_by_key(|status| status.applied_log_index) {
            let (cluster_id, log_index) = (newest.cluster_id, newest.applied_log_index);
            from_backup = Some(BackupManifest { cluster_id, log_index, ..Default::default() });
        }
    }
}

fn read(first_index: u64, folder: &Path) -> anyhow::Result<Part> {
    let (mut commands, mut undecoded) = (Vec::new(), Ok(()));
    read_archive(folder, |entry| match commands_in(entry) {
        Ok(decoded) => commands.extend(decoded),
        Err(error) => undecoded = Err(error),
    })?;
    undecoded.map(|()| Part { first_index, commands })
}

/// Checks that each archive has the committed log's commands, up to the end of the shorter one.
pub(super) fn compare(parts: &[Part], committed: &[Entry]) -> anyhow::Result<()> {
    for Part { first_index, commands } in parts {
        let committed = &committed[committed.partition_point(|it| it.log_index < *first_index)..];
        for (archived, committed) in commands.iter().zip(committed) {
            ensure!(archived == committed, "the archive has {archived:?} instead of {committed:?}");
        }
    }
    Ok(())
}
