//! Creates the empty log of a restored node, which begins after the ledger's last applied entry.

use std::path::Path;

use prost::Message as _;

use crate::consensus_types::wire;
use crate::consensus_types::{LogId, Vote};
use crate::storage::log::disk::{LogChange, Note};
use crate::storage::log::durability_watermark::{Acknowledged, DurabilityWatermark};
use crate::storage::log::store::{FORMAT, open_disk};
use crate::storage::{StorageError, io_error};

/// Creates an empty log whose first entry will follow the entry `purged`. Storing `vote` makes the
/// node start in a term above every earlier term.
pub(super) fn create_log(folder: &Path, purged: LogId, vote: Vote) -> Result<(), StorageError> {
    std::fs::create_dir_all(folder).map_err(|e| io_error("create", folder, e))?;
    let purged_id = wire::log_id_out(&purged).encode_to_vec();
    let changes = vec![
        LogChange::Write(Note::Format, FORMAT.to_owned()),
        LogChange::Write(Note::Purged, purged_id.clone()),
        LogChange::Write(Note::Committed, purged_id),
        LogChange::Write(Note::Vote, wire::vote_out(&vote).encode_to_vec()),
    ];
    open_disk(folder)?.write(changes, true)?;
    let (mark, _) = DurabilityWatermark::open(folder)?;
    mark.write_durably(Acknowledged {
        vote: Some(vote.leader_id),
        last: Some(purged.leader_id),
        next_index: purged.index + 1,
    })?;
    crate::storage::sync_folder(folder)?;
    Ok(())
}
