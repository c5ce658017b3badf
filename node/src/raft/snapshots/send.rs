//! Sends a snapshot. The sender first asks which files the receiver already has, then streams the
//! rest in parts.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};

use bytes::Bytes;
use futures::{Stream, StreamExt as _};
use registry_proto::peer::raft_service_client::RaftServiceClient;
use registry_proto::peer::snapshot_part::Part;
use registry_proto::peer::{
    FileStart, SnapshotHeader, SnapshotHeld, SnapshotOffer, SnapshotPart, SnapshotReply,
};
use registry_proto::storage::SnapshotFile;
use registry_wording::text;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::client::GrpcService;
use tonic::codegen::{Body, StdError};
use tonic::{Response, Status};

use crate::consensus_types::Vote;
use crate::consensus_types::wire;
use crate::env::{blocking, spawn_busy};
use crate::raft::Snapshot;
use crate::raft::snapshots::pace::SnapshotRateLimiter;
use crate::storage::repair::{RepairFolders, report_if_unreadable};
use crate::storage::{MANIFEST, SnapshotFolder, StorageError};

/// Size of the parts in which a snapshot is sent. This size keeps both the overhead per part and
/// the amount of buffered data small.
const PART_BYTES: usize = 256 << 10;
/// Maximum number of snapshot parts that wait to be sent.
const QUEUE_PARTS: usize = 8;

/// Offers a snapshot and sends the data that the receiver is missing. Calls `holds` with the number
/// of bytes that the receiver already has.
pub(in crate::raft) async fn send<T>(
    mut client: RaftServiceClient<T>,
    vote: Vote,
    snapshot: Snapshot,
    pace: SnapshotRateLimiter,
    holds: impl FnOnce(u64),
) -> Result<Response<SnapshotReply>, Status>
where
    T: GrpcService<tonic::body::Body>,
    T::Error: Into<StdError>,
    T::ResponseBody: Body<Data = Bytes> + Send + 'static,
    <T::ResponseBody as Body>::Error: Into<StdError> + Send,
{
    let internal = |error: &dyn std::fmt::Display| Status::internal(error.to_string());
    let folder = snapshot.snapshot.clone();
    let manifest = blocking(move || folder.manifest())
        .await
        .map_err(|error| internal(&error))?
        .map_err(|error| internal(&error))?;
    let offer = SnapshotOffer { manifest: manifest.clone().into() };
    let held = client.offer_snapshot(offer).await?.into_inner();
    holds(held.files.iter().fold(0, |sum, file| sum.saturating_add(file.held_bytes)));
    let header = SnapshotHeader {
        vote: Some(wire::vote_out(&vote)),
        last_log_id: snapshot.meta.last_log_id.as_ref().map(wire::log_id_out),
        membership: Some(wire::stored_membership_out(&snapshot.meta.last_membership)),
        file_count: u32::try_from(snapshot.snapshot.files.len() + 1).unwrap_or(u32::MAX),
    };
    let parts = parts(header, manifest.into(), snapshot.snapshot, held);
    client.install_snapshot(paced(parts, pace)).await
}

/// Delays a snapshot's parts to keep within the rate limit.
pub(in crate::raft) fn paced(
    parts: impl Stream<Item = SnapshotPart>,
    pace: SnapshotRateLimiter,
) -> impl Stream<Item = SnapshotPart> {
    parts.then(move |part| {
        let pace = pace.clone();
        async move {
            if let Some(Part::Data(bytes)) = &part.part {
                pace.admit(bytes.len()).await;
            }
            part
        }
    })
}

/// Verifies this node's snapshot after the receiver reported corruption, and requests a repair if
/// the snapshot is damaged here too. The live ledger shares the snapshot's files.
pub(in crate::raft) async fn report_if_damaged(snapshot: SnapshotFolder, folders: RepairFolders) {
    let path = snapshot.path.display().to_string();
    let _ = blocking(move || match damage(&snapshot) {
        Ok(None) => {}
        Ok(Some(changed)) => folders.report_ledger(text!("{path} is corrupt: {changed}")),
        Err(error) => {
            tracing::error!(path, %error, "cannot verify this node's own snapshot");
            if let StorageError::Io { error, .. } = &error {
                report_if_unreadable(&snapshot.path, error);
            }
        }
    })
    .await;
}

fn damage(snapshot: &SnapshotFolder) -> Result<Option<String>, StorageError> {
    match snapshot.first_damaged()? {
        None => snapshot.unreadable(),
        damaged => Ok(damaged),
    }
}

/// Streams the data that the receiver is missing, reading it on a separate thread. A read error
/// ends the stream early, which the receiver detects from the announced lengths.
pub(in crate::raft) fn parts(
    header: SnapshotHeader,
    manifest: Bytes,
    folder: SnapshotFolder,
    held: SnapshotHeld,
) -> impl Stream<Item = SnapshotPart> + use<> {
    let (sender, receiver) = mpsc::channel(QUEUE_PARTS);
    let reading = Reading { sender };
    spawn_busy(async move {
        let path = folder.path.clone();
        if let Err(error) = reading.all(header, &manifest, folder, held).await {
            report_if_unreadable(&path, &error);
            tracing::warn!(%error, "the snapshot transfer did not complete");
        }
    });
    ReceiverStream::new(receiver)
}

struct Reading {
    sender: mpsc::Sender<SnapshotPart>,
}

impl Reading {
    async fn all(
        &self,
        header: SnapshotHeader,
        manifest: &Bytes,
        folder: SnapshotFolder,
        held: SnapshotHeld,
    ) -> std::io::Result<()> {
        // Open all files first, because a newer snapshot may delete the folder during the transfer.
        let missing = open_missing(folder, held)?;
        self.part(Part::Header(header)).await?;
        let length_bytes = manifest.len() as u64;
        let name = MANIFEST.to_owned();
        self.part(Part::File(FileStart { name, length_bytes, ..Default::default() })).await?;
        for at in (0..manifest.len()).step_by(PART_BYTES) {
            let end = manifest.len().min(at + PART_BYTES);
            self.part(Part::Data(manifest.slice(at..end))).await?;
        }
        for (start, file) in missing {
            self.file(start, file).await?;
        }
        Ok(())
    }

    async fn file(&self, start: FileStart, mut file: File) -> std::io::Result<()> {
        file.seek(SeekFrom::Start(start.offset_bytes))?;
        self.part(Part::File(start)).await?;
        loop {
            let mut bytes = Vec::with_capacity(PART_BYTES);
            if (&mut file).take(PART_BYTES as u64).read_to_end(&mut bytes)? == 0 {
                return Ok(());
            }
            self.part(Part::Data(bytes.into())).await?;
        }
    }

    async fn part(&self, part: Part) -> std::io::Result<()> {
        let gone = |_| std::io::Error::other("the receiver disconnected");
        self.sender.send(SnapshotPart { part: Some(part) }).await.map_err(gone)
    }
}

/// Opens the files that the receiver does not have in full, each with the offset at which to
/// resume.
fn open_missing(
    folder: SnapshotFolder,
    held: SnapshotHeld,
) -> std::io::Result<Vec<(FileStart, File)>> {
    let held: BTreeMap<String, u64> =
        held.files.into_iter().map(|file| (file.name, file.held_bytes)).collect();
    let mut missing = Vec::new();
    for SnapshotFile { name, length_bytes, sha256 } in folder.files {
        let offset_bytes = held.get(&name).copied().unwrap_or(0).min(length_bytes);
        if offset_bytes == length_bytes && offset_bytes > 0 {
            continue;
        }
        let path = folder.path.join(&name);
        let file = File::open(&path).map_err(|error| {
            std::io::Error::other(text!("cannot open {}: {error}", path.display()))
        })?;
        missing.push((FileStart { name, length_bytes, sha256, offset_bytes }, file));
    }
    Ok(missing)
}

#[cfg(test)]
#[path = "send_tests.rs"]
mod tests;
