//! Consensus: one Raft log, replicated across both cities.
//!
//! The rest of the node proposes commands, requests read barriers and reads the applied ledger.
//! The services never use openraft directly.
//!
//! Pitfalls of openraft and the layers below it. Review them at every upgrade:
//!
//! - `change_membership` flattens a permanent joint membership. `clippy.toml` disallows it, and
//!   only `membership::voters` changes the membership.
//! - `append_membership` cannot change a node's metadata, so the membership holds ids only.
//! - The default append stream waits one round trip per request. `peers::network` pipelines them.
//! - Without `TCP_NODELAY` a commit takes 40 ms longer, so it is set everywhere.
//! - Replication limits and the snapshot policy count entries, but one entry may hold thousands of
//!   trades. The log reader caps bytes, and `snapshots::trigger` counts bytes.
//! - The default snapshot timeout of 200 ms is too short between cities. `start` sets ten minutes.
//! - With `enable_leader_restore`, a restarted leader campaigns without a pre-vote, and could depose
//!   its successor. The setting is off.
//! - A restarted follower refuses votes for a full lease, unless the candidate replaces the leader
//!   that the follower last knew.
//! - Openraft never cancels a call, and sends no heartbeat while the previous one is open. Every
//!   call and stream in `peers` therefore has its own timeout.
//! - An entry that this node appended before losing leadership may still be committed by the next
//!   leader. `NOT_LEADER` is therefore returned only before appending. Any later failure is
//!   `OUTCOME_UNKNOWN`.
//! - Openraft's quorum round for reads waits for the previous round. `reads::leadership` runs its
//!   own concurrent rounds.
//! - A leader that has begun a transfer accepts no more entries in that term. If the candidate has
//!   not won after an election timeout, the leader campaigns again.
//! - Openraft keeps a follower's match index after the follower has failed. Only nodes that
//!   responded within the last second count as caught up.
//! - A partitioned leader accepts entries until its lease ends. Our leader returns `NO_QUORUM`
//!   after an election timeout without a majority of each city.
//! - Openraft refuses every pre-vote while the leader's lease runs, and a lease that was cancelled
//!   stays off for the rest of the term. `elections::early` therefore runs its own pre-vote.
//! - With `quorum_loss_probe_interval`, a leader that was merely stalled stops its heartbeats and is
//!   deposed. The setting is off, and `elections::timing` applies its rule to running time.
//! - RocksDB can silently drop a damaged tail of the log. `storage::log::durability_watermark` detects
//!   that.
//! - After a failed fsync the state on disk is unknown, so `storage::log::writer` ends the process.

mod activation;
#[cfg(test)]
mod activation_tests;
mod at_rest;
mod batcher;
pub(crate) mod clocks;
#[cfg(test)]
pub(crate) mod cluster_tests;
pub(crate) mod commands;
mod consensus;
pub(crate) mod copies;
mod due;
mod elections;
mod erased;
pub(crate) mod founding;
pub(crate) mod membership;
pub(crate) mod messages;
pub(crate) mod peers;
#[cfg(feature = "planted")]
mod planted_answers;
pub(crate) mod progress;
mod proofs;
mod proposal;
mod quorum;
pub(crate) mod reads;
pub(crate) mod recovery;
mod repair;
mod replica;
mod response_quota;
pub(crate) mod rules;
pub(crate) mod snapshots;
mod start;
pub(crate) mod state_machine;
mod stop;
#[cfg(test)]
mod stop_tests;
mod view;

pub(crate) use clocks::clock::{now_ms, time};
pub(crate) use clocks::report::ClockReport;
pub(crate) use consensus::{Consensus, RaftStatus, Unavailable};
pub(crate) use copies::backup::{BackupCopy, ExportError};
pub(crate) use copies::last_copied::{Copies, Unverified};
pub(crate) use copies::served_copy::StoredCopy;
pub(crate) use founding::bootstrap::BootstrapError;
pub(crate) use membership::admission::AdmissionError;
pub(crate) use membership::directory::Directory;
pub(crate) use membership::leadership_transfer::TransferError;
pub(crate) use membership::link_quality::CityLink;
pub(crate) use membership::own_record::OtherFolder;
pub use peers::incarnation::RunsTwice;
pub(crate) use proofs::checkpoints::Collected;
pub(crate) use proposal::Refusal;
pub(crate) use reads::freshness::whole_ms;
pub(crate) use reads::read_gate::ReadPriority;
pub(crate) use recovery::plan::{RecoveryError, TERM_STEP};
pub(crate) use recovery::split::Split;
pub(crate) use recovery::survivors::Closed;
pub(crate) use repair::DataCondition;
pub(crate) use repair::open::has_peers;
pub(crate) use replica::Replica;
pub(crate) use response_quota::HeavyCaller;
pub(crate) use rules::LaterRules;
pub(crate) use start::start;
pub(crate) use stop::{CorruptLedger, Stop};
pub(crate) use view::LedgerView;

use crate::consensus_types::TypeConfig;
use crate::storage::SnapshotFolder;

pub(crate) type Snapshot = openraft::alias::SnapshotOf<TypeConfig, SnapshotFolder>;
pub(crate) type Raft = openraft::Raft<TypeConfig, state_machine::StateMachine>;
