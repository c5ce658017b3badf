//! Everything that a command needs besides its own arguments: the global flags, the connection,
//! request ids, proposals, interruption and the report of an error.

#![warn(clippy::print_stderr, reason = "it panics on a closed pipe; use output::note")]

pub mod account_arg;
pub mod advice;
pub mod awaited;
pub mod confirmation;
pub mod context;
pub mod day_arg;
pub mod dry_run;
pub mod duration;
pub mod exit;
pub mod files;
pub mod global;
pub mod identities;
pub mod instrument_arg;
pub mod interrupt;
pub mod lists;
pub mod node_signed;
pub mod notes;
pub mod operations;
pub mod own;
pub mod paging;
pub mod passphrase;
pub mod preview;
pub mod progress;
pub mod proposals;
pub mod stop;
pub mod task;
pub mod unfinished;
pub mod write_outcome;
