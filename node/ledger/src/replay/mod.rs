//! The behaviour of earlier rules versions, which old log entries still need.
//!
//! A log holds commands and not their results, so a restart, a lagging follower and a restore all
//! execute old commands again. A rule that has changed asks `Ledger::replays` whether an
//! [`OldRule`] is in force. If the old behaviour did more than skip a step, it is in a file here.
//!
//! Nothing here may change its result. `node/tests/replay.rs` compares the digests of recorded logs.

mod cluster;
mod entitlements;
mod gates;
mod old_rules;
mod optional_controls;
mod outflows;
mod payments;
mod repos;
mod settlement;
mod surrender;
mod tables;

pub(crate) use self::cluster::require_city_in_quorum;
pub(crate) use self::old_rules::OldRule;
pub(crate) use self::payments::RepoPayment;
pub(crate) use self::tables::{ReplayTables, record};
