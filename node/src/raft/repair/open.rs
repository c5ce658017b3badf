//! Opens the node's stores. If they are damaged, it opens empty stores instead, on which the node
//! runs until it is refilled.

use std::path::Path;

use crate::config::Config;
use crate::consensus_types::LeaderId;
use crate::raft::state_machine::read_mark;
use crate::storage::later_members::LaterMembers;
use crate::storage::repair::RepairFolders;
use crate::storage::{
    LedgerStore, LogStore, OpenedLedger, SnapshotFolder, SnapshotStore, StorageError,
    StorageThreads, recovery, storage_id,
};

/// The open stores of a node.
pub(in crate::raft) struct Stores {
    pub(in crate::raft) storage_id: [u8; 16],
    pub(in crate::raft) snapshots: SnapshotStore,
    pub(in crate::raft) log: LogStore,
    pub(in crate::raft) store: LedgerStore,
    pub(in crate::raft) opened: OpenedLedger,
    /// Set if these are empty stores in the place of damaged stores.
    pub(in crate::raft) lost: Option<LostData>,
}

/// The damage that a node has found, and the state that it could still read.
pub(in crate::raft) struct LostData {
    /// A description of the damage.
    pub(super) cause: String,
    /// The node's log, if only its ledger or its snapshot is damaged.
    pub(super) intact_log: Option<LogStore>,
    /// The node's last vote, unless both of its copies are lost.
    pub(super) vote: Option<LeaderId>,
    /// The ids and peer addresses of the members that the configuration does not list.
    pub(super) later_members: Vec<(u64, String)>,
    /// Whether the files that an earlier repair replaced were still there.
    pub(super) follows_repair: bool,
}

/// Returns whether the configuration names another node, from which a repair could begin.
pub(crate) fn has_peers(config: &Config) -> bool {
    config.members.len() > 1
}

pub(in crate::raft) fn open_stores(
    config: &Config,
    threads: &StorageThreads,
) -> Result<Stores, StorageError> {
    let data = &config.node.data_dir;
    let folders = RepairFolders::of(data);
    folders.finish_install()?;
    let mut own_log = None;
    let (cause, may_keep_log) = match folders.take_request()?.filter(|_| has_peers(config)) {
        // A log that was found damaged may still open, for example with a shorter tail.
        Some(damage) => (damage.cause, !damage.kind.is_part_of_log()),
        None => match open_own(config, threads, &mut own_log) {
            Ok(stores) => return folders.clean_up().map(|()| stores),
            #[cfg(feature = "planted")]
            Err(error) if crate::planted::is(crate::planted::Bug::DamageEndsNode) => {
                return Err(error);
            }
            Err(error) => (error.damage().filter(|_| has_peers(config)).ok_or(error)?, true),
        },
    };
    // The peers know the node by its storage id, so a node without that id cannot be repaired.
    let storage_id = storage_id::open(data, false)?;
    tracing::error!(
        cause,
        "this node's data is damaged: the node neither votes nor serves until it has been refilled \
         from its peers (`registryctl runbook data-damaged`)"
    );
    let later_members = LaterMembers::read(data);
    let vote = folders.surviving_vote();
    let open = || may_keep_log.then(|| open_log(config, threads).ok()).flatten();
    let intact_log = own_log.or_else(open).filter(|log| !log.is_empty() && log.cosigned().is_ok());
    let follows_repair = folders.has_set_aside();
    let lost = Some(LostData { cause, intact_log, vote, later_members, follows_repair });
    let empty = folders.begin()?;
    let snapshots = SnapshotStore::open(&empty.join("snapshots"))?;
    let log = LogStore::open(&empty.join("log"), threads)?;
    let (store, opened) = LedgerStore::open(&empty.join("ledger"), threads)?;
    Ok(Stores { storage_id, snapshots, log, store, opened, lost })
}

/// Opens the node's log, which reads every entry and compares the end with the acknowledgements.
fn open_log(config: &Config, threads: &StorageThreads) -> Result<LogStore, StorageError> {
    let data = &config.node.data_dir;
    storage_id::check_log_is_there(data)?;
    recovery::finish(data, config.node.id)?;
    LogStore::open(&data.join("log"), threads)
}

/// Opens the node's own stores. It leaves the log in `log` even if another store fails.
fn open_own(
    config: &Config,
    threads: &StorageThreads,
    log: &mut Option<LogStore>,
) -> Result<Stores, StorageError> {
    let data = &config.node.data_dir;
    // Open the snapshot store first. Doing so deletes leftover files, and opening the log may need
    // that disk space.
    let snapshots = SnapshotStore::open(&data.join("snapshots"))?.of_cluster(&config.cluster_id);
    let log = log.insert(open_log(config, threads)?).clone();
    let storage_id = storage_id::open(data, log.is_empty())?;
    let (store, opened) = LedgerStore::open(&data.join("ledger"), threads)?;
    check_log_was_kept(&log, &opened, data)?;
    if let Some(snapshot) = snapshots.latest()?
        && read_mark(&snapshot.mark)?.0 > read_mark(&opened.mark)?.0
    {
        // Raft is about to install this snapshot, and could not report its damage as such.
        SnapshotFolder::look(&snapshot.path)?;
    }
    Ok(Stores { storage_id, snapshots, log, store, opened, lost: None })
}

/// Fails if the ledger has applied entries but the log is empty. A node that applied an entry must
/// have a vote and a log.
fn check_log_was_kept(
    log: &LogStore,
    opened: &OpenedLedger,
    data: &Path,
) -> Result<(), StorageError> {
    if log.is_empty() && opened.mark.last_applied.is_some() {
        let what = data.join("log").display().to_string();
        let why = "the Raft log is empty although the ledger is not, so the log was lost".into();
        return Err(StorageError::Corrupt { what, why });
    }
    Ok(())
}
