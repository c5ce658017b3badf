//! Evidence that the registry loses nothing, does nothing twice and never answers wrongly.
//!
//! In reading order: [`workload`] asks and repeats what got no answer, [`history`] keeps
//! what came of it, [`check`] compares it with the cluster's log and the naive model.
//! [`simulation`] runs whole clusters in one process, decided by a seed; [`processes`]
//! real ones on real disks. [`report`] is what all of them found.

pub mod check;
pub mod history;
mod message;
pub mod processes;
pub mod report;
pub mod simulation;
mod told;
pub mod workload;
