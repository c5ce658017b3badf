//! Internals exposed to the fuzz targets. Not part of the crate's public API.

use std::path::Path;

use prost::Message;
use prost::bytes::Bytes;
use registry_ledger::{Answer, Command, Ledger, RULES_KNOWN, Rejection, Request, Trade};
use registry_proto::peer::SnapshotPart;
use registry_proto::registry::SignedDocument;
use registry_proto::storage::LogCommand;
use tokio::sync::mpsc;

use crate::consensus_types::EntryContent;
use crate::consensus_types::wire;
use crate::raft::commands::Commands;
use crate::raft::recovery::plan::decode_plan;
use crate::raft::snapshots::receive::{self, Arrival};
use crate::security::Principal;
use crate::services::rpc::status;
use crate::storage::ledger::pages;
use crate::storage::recovery::epoch::RecoveryEpochRecord;
use crate::storage::{SnapshotStore, decode_entry};

/// Decodes a client's request as the node does before proposing it.
///
/// # Errors
/// Returns the rejection that the client would receive.
pub fn command(command: &LogCommand) -> Result<(Option<Request>, Command), Rejection> {
    crate::operations::decode_command(command)
}

/// Decodes the trades of a `registry.v1.TradeChunk`.
///
/// # Errors
/// See [`command`].
pub fn chunk(bytes: &[u8]) -> Result<Vec<Trade>, Rejection> {
    crate::decode::chunk_trades(bytes)
}

/// Returns the gRPC status code for a rejection.
#[must_use]
pub fn status_code(rejection: &Rejection) -> i32 {
    status::rejected(rejection).code().into()
}

/// Applies a log entry in its on-disk encoding. Returns `None` if this release cannot read it.
pub fn apply(ledger: &mut Ledger, entry: &[u8]) -> Option<Vec<Answer>> {
    let entry = decode_entry(entry).ok()?;
    let EntryContent::Normal(payload) = &entry.payload else { return None };
    Commands::read(&entry.log_id, &payload.0).ok()?.apply(ledger, RULES_KNOWN).ok()
}

/// The message types of [`peer_message`], indexed by its `kind` argument.
pub const PEER_MESSAGES: [&str; 10] = [
    "peer.v1.AppendRequest",
    "peer.v1.AppendReply",
    "peer.v1.VoteRequest",
    "peer.v1.VoteReply",
    "peer.v1.TransferLeaderRequest",
    "peer.v1.TransferLeaderReply",
    "peer.v1.StoredMembership",
    "peer.v1.Entry",
    "registry.v1.EpochStatement",
    "registry.v1.RecoveryPlan",
];

/// Decodes a message from a peer or an operator into the internal types, and encodes it again.
/// Returns `None` if the message is rejected.
#[must_use]
pub fn peer_message(kind: usize, bytes: &[u8]) -> Option<Vec<u8>> {
    fn pass<M: Message + Default, T, E>(
        bytes: &[u8],
        read: impl FnOnce(M) -> Result<T, E>,
        write: impl FnOnce(&T) -> M,
    ) -> Option<Vec<u8>> {
        let read = read(M::decode(bytes).ok()?).ok()?;
        Some(write(&read).encode_to_vec())
    }
    match kind {
        0 => pass(bytes, wire::append_in, wire::append_out),
        1 => pass(bytes, wire::append_result_in, wire::append_result_out),
        2 => pass(bytes, wire::vote_request_in, wire::vote_request_out),
        3 => pass(bytes, wire::vote_reply_in, wire::vote_reply_out),
        4 => pass(bytes, wire::transfer_in, wire::transfer_out),
        5 => pass(bytes, wire::transfer_reply_in, wire::transfer_reply_out),
        6 => pass(bytes, |m| wire::stored_membership_in(Some(m)), wire::stored_membership_out),
        7 => pass(bytes, wire::entry_in, wire::entry_out),
        8 => {
            let content = Bytes::copy_from_slice(bytes);
            let begun =
                RecoveryEpochRecord::of(SignedDocument { content, ..Default::default() }).ok()?;
            let statement = begun.statement();
            Some(statement.encode_to_vec())
        }
        _ => Some(decode_plan(bytes).ok()?.0.encode_to_vec()),
    }
}

/// Decodes a stored page into its keys and values.
#[must_use]
pub fn page(key: &[u8], page: &[u8]) -> Option<Vec<(Vec<u8>, Vec<u8>)>> {
    let mut records = Vec::new();
    pages::records(key, page, |key, value| records.push((key.to_vec(), value.to_vec()))).ok()?;
    Some(records)
}

/// Merges several writes to one page and returns the resulting page.
#[must_use]
pub fn joined(writes: &[&[u8]]) -> Option<Vec<u8>> {
    pages::join_pages(writes.iter().copied())
}

/// Returns the role and the name in a DER certificate.
#[must_use]
pub fn principal(der: &[u8]) -> Option<(&'static str, String)> {
    let principal = Principal::from_certificate(der).ok()?;
    Some((principal.role.as_str(), principal.name))
}

/// A node's folder for incoming snapshots.
pub struct Snapshots(SnapshotStore);

impl Snapshots {
    /// Opens the folder as a starting node does.
    ///
    /// # Errors
    /// When the folder cannot be used.
    pub fn open(folder: &Path) -> anyhow::Result<Self> {
        Ok(Self(SnapshotStore::open(folder)?))
    }

    /// Receives the parts that follow a snapshot's header, and returns the names and lengths of the
    /// received files. Pass `whole` as false to simulate a stream that is cut off.
    ///
    /// # Errors
    /// If the snapshot is rejected.
    pub fn receive(
        &self,
        parts: Vec<SnapshotPart>,
        whole: bool,
    ) -> anyhow::Result<Vec<(String, u64)>> {
        let (sender, arriving) = mpsc::channel(parts.len() + 1);
        for part in parts {
            sender.try_send(Arrival::Part(part.part))?;
        }
        if whole {
            sender.try_send(Arrival::End)?;
        }
        drop(sender);
        let receiving = receive::write(&self.0, 11, arriving);
        let folder = futures::executor::block_on(receiving)?;
        Ok(folder.files.into_iter().map(|file| (file.name, file.length_bytes)).collect())
    }
}
