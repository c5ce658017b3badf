//! Consensus: one log in both cities. The rest of the node proposes commands,
//! asks for read barriers and looks at the applied ledger; only this module
//! and `storage` know the consensus library.
//!
//! Traps of the library and of what lies below it, to be looked at again with each new version:
//!
//! - `add_learner` and `change_membership` flatten a standing joint membership. `clippy.toml`
//!   disallows both; only `membership::voters` changes the membership.
//! - `append_membership` cannot change a node's metadata, so the membership holds ids only.
//! - The default append stream waits a round trip per request; `peers::network` pipelines.
//! - Without `TCP_NODELAY` a commit takes 40 ms longer, so it is set everywhere.
//! - Replication messages and the snapshot policy count entries, which may hold thousands of
//!   trades. The log reader caps bytes, and `snapshots::trigger` follows the log's bytes.
//! - The snapshot timeout of 200 ms is too short across cities; `start` sets ten minutes.
//! - A leader that restarts at once would go on in its old term, and give positions that it had
//!   sent but not synced other content. `enable_leader_restore` is off; a test kills and restarts
//!   leaders under load.
//! - An entry that this node appended and lost to another leader may still be committed there.
//!   So `NOT_LEADER` is only for what was refused before appending; all else is `OUTCOME_UNKNOWN`.
//! - The quorum round for reads waits for the one before; `reads::leadership` asks by itself.
//! - A leader that has begun a transfer takes no entries any more, and the library never takes
//!   that back. It tries the next candidate, and in the end falls silent so that others elect.
//! - The library remembers a follower's log when the follower is gone. Only nodes that were
//!   heard within a second count as caught up.
//! - A partitioned leader accepts entries until its lease ends. After an election timeout without
//!   a majority of each city this one answers `NO_QUORUM`.
//! - RocksDB can drop a damaged tail of the log without an error: `storage::durability_watermark`.
//! - A failed fsync leaves unknown what is on disk; `storage::log_writer` ends the process.

mod at_rest;
mod batcher;
pub(crate) mod clocks;
#[cfg(test)]
pub(crate) mod cluster_tests;
pub(crate) mod commands;
mod consensus;
pub(crate) mod copies;
mod due;
mod erased;
pub(crate) mod founding;
pub(crate) mod membership;
pub(crate) mod peers;
#[cfg(feature = "planted")]
mod planted_answers;
pub(crate) mod progress;
mod proofs;
mod proposal;
pub(crate) mod reads;
pub(crate) mod recovery;
mod replica;
pub(crate) mod rules;
pub(crate) mod snapshots;
mod start;
pub(crate) mod state_machine;
mod stop;
#[cfg(test)]
mod stop_tests;
mod view;

pub(crate) use clocks::clock::now_ms;
pub(crate) use consensus::{Consensus, RaftStatus, Unavailable};
pub(crate) use copies::backup::{BackupCopy, ExportError};
pub(crate) use copies::last_copied::Copies;
pub(crate) use copies::served_copy::StoredCopy;
pub(crate) use founding::bootstrap::BootstrapError;
pub(crate) use membership::admission::NotMet;
pub(crate) use membership::directory::Directory;
pub(crate) use membership::leadership_transfer::NotTransferred;
pub(crate) use membership::own_record::OtherFolder;
pub use peers::incarnation::RunsTwice;
pub(crate) use proofs::checkpoints::Collected;
pub(crate) use reads::freshness::whole_ms;
pub(crate) use recovery::plan::{NotRecovered, TERM_STEP};
pub(crate) use recovery::preflight::obstacles as recovery_obstacles;
pub(crate) use recovery::survivors::Closed;
pub(crate) use replica::Replica;
pub(crate) use rules::LaterRules;
pub(crate) use start::start;
pub(crate) use stop::{CorruptLedger, Stop};
pub(crate) use view::LedgerView;

use crate::consensus_types::TypeConfig;
use crate::storage::SnapshotFolder;

pub(crate) type Snapshot = openraft::alias::SnapshotOf<TypeConfig, SnapshotFolder>;
pub(crate) type Raft = openraft::Raft<TypeConfig, state_machine::StateMachine>;
