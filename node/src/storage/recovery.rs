//! A recovery on disk: what began the epoch is kept beside the log, the folder is
//! copied first, and the log of whoever ends where the newest one ends gets one entry
//! more, with the survivors as its voters. Everything is done with the storage closed,
//! and doing it again after an interruption goes on where it stopped.
//!
//! The epoch is written first, so that the next start finishes an interrupted recovery. The new
//! entry's term is higher by `TERM_STEP` of `raft/recovery/plan.rs`. Every survivor with
//! the newest log writes the same entry, so a recovery does not hang on one node.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use openraft::impls::EmptyNode;
use openraft::vote::RaftLeaderId as _;
use prost::Message as _;
use registry_proto::registry::{RecoveryPlan, Survivor};

use super::durability_watermark::{Acknowledged, DurabilityWatermark};
use super::epoch::{self, Begun};
use super::log_disk::{LogChange, Note};
use super::log_store::{self, Shared};
use super::snapshot::STAGING;
use super::{StorageError, io_error, sync_folder};
use crate::consensus_types::wire;
use crate::consensus_types::{Entry, EntryContent, LeaderId, LogId, Membership, Vote};

/// Copies the data folder beside itself and writes down the epoch that begins. When
/// the log has gone on since the plan was made, nothing is changed and none is begun.
pub(crate) fn begin(
    folder: &Path,
    node_id: u64,
    begun: &Begun,
) -> Result<Option<PathBuf>, StorageError> {
    let own = begun.plan.survivors.iter().find(|survivor| survivor.node_id == node_id);
    let (_, found) = log_store::load(log_store::open_disk(&folder.join("log"))?)?;
    if !own.is_some_and(|own| ends_at(&found, own)) {
        return Ok(None);
    }
    let copy = back_up(folder, begun.id.number)?;
    // From here on nobody of the epoch before is listened to.
    epoch::write(folder, begun)?;
    Ok(Some(copy))
}

fn ends_at(found: &Acknowledged, survivor: &Survivor) -> bool {
    let (term, node_id) = found.last.map_or((0, 0), |last| (last.term, last.node_id));
    (term, node_id, found.next_index.saturating_sub(1)) == survivor.position()
}

/// Gives the log its next entry if it ends where the newest of the survivors does,
/// unless it has it. Whoever writes it writes the same one.
pub(crate) fn finish(folder: &Path, node_id: u64) -> Result<(), StorageError> {
    let Some(Begun { plan, .. }) = epoch::read(folder)? else { return Ok(()) };
    let newest = plan.survivors.iter().map(Survivor::position).max();
    #[cfg(feature = "planted")]
    let newest = match crate::planted::is(crate::planted::Bug::OldestLogGoesOn) {
        true => plan.survivors.iter().map(Survivor::position).min(),
        false => newest,
    };
    let own = plan.survivors.iter().find(|survivor| survivor.node_id == node_id);
    let Some(own) = own.filter(|own| Some(own.position()) == newest) else { return Ok(()) };
    let log = folder.join("log");
    let (shared, found) = log_store::load(log_store::open_disk(&log)?)?;
    let (_, acknowledged) = DurabilityWatermark::open(&log)?;
    if found.vote.is_some_and(|vote| vote.term >= plan.new_term) {
        return Ok(());
    }
    if !ends_at(&found, own) || log_store::is_less(found, acknowledged) {
        let (last_term, _, last_index) = own.position();
        return Err(StorageError::LogTailLost {
            found: format!("{found:?}"),
            acknowledged: format!(
                "term {last_term}, index {last_index} by the recovery plan, {acknowledged:?} before"
            ),
        });
    }
    append_survivors(&shared, &plan, own.last_log_index + 1)
}

/// The entry by which the survivors are the voters, and the vote that goes with it.
fn append_survivors(shared: &Shared, plan: &RecoveryPlan, index: u64) -> Result<(), StorageError> {
    let survivors: BTreeSet<u64> = plan.survivors.iter().map(|of| of.node_id).collect();
    let nodes: BTreeMap<u64, EmptyNode> = survivors.iter().map(|id| (*id, EmptyNode {})).collect();
    let membership = Membership::new(vec![survivors], nodes).map_err(|e| {
        StorageError::Corrupt { what: "the recovery plan".into(), why: e.to_string() }
    })?;
    let leader_id = LeaderId::new(plan.new_term, plan.chosen_node_id);
    let log_id = LogId { leader_id, index };
    let entry = Entry { log_id, payload: EntryContent::Membership(membership) };
    let vote = Vote::new(plan.new_term, plan.chosen_node_id);
    let changes = vec![
        LogChange::Put { index, bytes: wire::entry_out(&entry).encode_to_vec() },
        LogChange::Write(Note::Vote, wire::vote_out(&vote).encode_to_vec()),
    ];
    shared.disk.write(changes, true)?;
    tracing::warn!(
        recovery_epoch = plan.recovery_epoch,
        lost_city = plan.lost_city,
        log_index = index,
        term = plan.new_term,
        "the membership is rewritten: this node and the other survivors go on alone"
    );
    Ok(())
}

/// A copy of the folder as it was: tables, which never change, as further names of
/// the same files, everything else byte by byte.
fn back_up(folder: &Path, recovery_epoch: u64) -> Result<PathBuf, StorageError> {
    let mut name: OsString = folder.file_name().unwrap_or_default().to_owned();
    name.push(format!(".before-epoch-{recovery_epoch}"));
    let copy = folder.with_file_name(name);
    if copy.exists() {
        // An interrupted attempt; nothing was changed since.
        fs::remove_dir_all(&copy).map_err(|e| io_error("remove", &copy, e))?;
    }
    if let Err(error) = copy_folder(folder, &copy) {
        // On a full disk the node needs the room to start again.
        fs::remove_dir_all(&copy).map_err(|e| io_error("remove", &copy, e))?;
        return Err(error);
    }
    if let Some(parent) = copy.parent() {
        sync_folder(parent)?;
    }
    Ok(copy)
}

fn copy_folder(from: &Path, to: &Path) -> Result<(), StorageError> {
    fs::create_dir_all(to).map_err(|e| io_error("create", to, e))?;
    for item in fs::read_dir(from).map_err(|e| io_error("list", from, e))? {
        let item = item.map_err(|e| io_error("list", from, e))?;
        let (path, target) = (item.path(), to.join(item.file_name()));
        if item.file_name().to_string_lossy().starts_with(STAGING) {
            continue; // Half of something that can be made again.
        }
        if path.is_dir() {
            copy_folder(&path, &target)?;
            continue;
        }
        let is_table = path.extension().is_some_and(|extension| extension == "sst");
        if is_table && fs::hard_link(&path, &target).is_ok() {
            continue;
        }
        fs::copy(&path, &target).map_err(|e| io_error("copy", &target, e))?;
        File::open(&target)
            .and_then(|file| file.sync_all())
            .map_err(|e| io_error("sync", &target, e))?;
    }
    sync_folder(to)
}
