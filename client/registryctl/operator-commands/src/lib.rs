//! The commands with which operators install, watch, back up and recover a cluster.

#![warn(clippy::print_stderr, reason = "it panics on a closed pipe; use output::note")]

pub mod backup;
pub mod cluster;
pub mod command;
mod deploy;
mod doctor;
pub mod drill;
pub mod failover;
pub mod offsite;
mod pki;
mod runbook;
mod sandbox;
pub mod verify;
