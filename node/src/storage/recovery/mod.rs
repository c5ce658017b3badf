//! Performs a recovery on disk.
//!
//! It copies the data folder and stores the statement that begins the new epoch. Each survivor with
//! the newest log then appends one entry that makes the survivors the voters. The storage is closed
//! throughout.
//!
//! The epoch is written before the entry, so that the next start can finish an interrupted
//! recovery. The new entry's term exceeds the old terms by `TERM_STEP` (see
//! `raft/recovery/plan.rs`). Every survivor with the newest log writes the same entry, so a
//! recovery does not depend on one node.

pub(crate) mod epoch;
pub(crate) mod safety_copy;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use openraft::impls::EmptyNode;
use openraft::vote::RaftLeaderId as _;
use prost::Message as _;
use registry_proto::registry::{RecoveryPlan, Survivor};

use super::StorageError;
use super::log::disk::{LogChange, Note};
use super::log::durability_watermark::{Acknowledged, DurabilityWatermark};
use super::log::store::{self, Shared};
use super::recovery::epoch::RecoveryEpochRecord;
use crate::consensus_types::wire;
use crate::consensus_types::{Entry, EntryContent, LeaderId, LogId, Membership, Vote};

/// Why a recovery did not begin at this node. The data directory is unchanged.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotBegun {
    #[error("this node's log has grown since the plan was made; make a new plan")]
    LogChanged,
    #[error("the data directory could not be copied: {0}")]
    NotCopied(StorageError),
    #[error("this node's log is damaged, so the node joins the recovery through its repair: {0}")]
    Damaged(StorageError),
}

/// Copies the data directory and records the new epoch. Returns the path of the copy.
pub(crate) fn begin(
    folder: &Path,
    node_id: u64,
    begun: &RecoveryEpochRecord,
) -> Result<Result<PathBuf, NotBegun>, StorageError> {
    let own = begun.plan.survivors.iter().find(|survivor| survivor.node_id == node_id);
    let (_, found) = match store::open_disk(&folder.join("log")).and_then(store::load) {
        Err(error) if error.damage().is_some() => return Ok(Err(NotBegun::Damaged(error))),
        loaded => loaded?,
    };
    if !own.is_some_and(|own| ends_at(&found, own)) {
        return Ok(Err(NotBegun::LogChanged));
    }
    let copy = safety_copy::create(folder, begun.id.number).map_err(NotBegun::NotCopied);
    if copy.is_ok() {
        // Once the new epoch is stored, this node refuses nodes of the previous epoch.
        epoch::enter(folder, begun)?;
    }
    Ok(copy)
}

fn ends_at(found: &Acknowledged, survivor: &Survivor) -> bool {
    let (term, node_id) = found.last.map_or((0, 0), |last| (last.term, last.node_id));
    (term, node_id, found.next_index.saturating_sub(1)) == survivor.position()
}

/// Appends the log entry that makes the survivors of a recovery the voters, unless the entry
/// already exists. Only the survivors with the newest log do so, and they all write an identical
/// entry.
pub(crate) fn finish(folder: &Path, node_id: u64) -> Result<(), StorageError> {
    let Some(RecoveryEpochRecord { plan, .. }) = epoch::read(folder)? else { return Ok(()) };
    let newest = plan.survivors.iter().map(Survivor::position).max();
    #[cfg(feature = "planted")]
    let newest = match crate::planted::is(crate::planted::Bug::OldestLogGoesOn) {
        true => plan.survivors.iter().map(Survivor::position).min(),
        false => newest,
    };
    let own = plan.survivors.iter().find(|survivor| survivor.node_id == node_id);
    let Some(own) = own.filter(|own| Some(own.position()) == newest) else { return Ok(()) };
    let log = folder.join("log");
    let (shared, found) = store::load(store::open_disk(&log)?)?;
    let (_, acknowledged) = DurabilityWatermark::open(&log)?;
    if found.vote.is_some_and(|vote| vote.term >= plan.new_term) {
        return Ok(());
    }
    if !ends_at(&found, own) || store::is_behind_acknowledged(found, acknowledged) {
        let (last_term, _, last_index) = own.position();
        return Err(StorageError::LogTailLost {
            found: format!("{found:?}"),
            acknowledged: format!(
                "term {last_term}, index {last_index} according to the recovery plan, and \
                 {acknowledged:?} before that"
            ),
        });
    }
    append_survivors(&shared, &plan, own.last_log_index + 1)
}

/// Writes the entry that makes the survivors the voters, together with the matching vote.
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
        "the membership was rewritten: this node and the other survivors continue without the \
         lost city"
    );
    Ok(())
}
