//! Rehearses failures on a cluster, and keeps signed reports. See `docs/operation/drills.md`.
//!
//! `drills` has the steps of each drill, `session` runs one drill and records what happened, `report`
//! compares the result with the limits, and `chain` stores the reports.

#![warn(clippy::print_stderr, reason = "only the commands print")]

pub mod alerts;
mod certificates;
pub mod chain;
mod city_loss;
mod clock;
mod commands;
pub mod conditions;
mod course;
mod disks;
pub mod drills;
pub mod history;
pub mod html;
pub mod local;
mod one_city;
mod operators;
mod paperwork;
mod phases;
pub mod record;
mod rehearsal;
pub mod report;
mod restore;
pub mod running;
pub mod session;
mod settings;
pub mod signature;
mod svg;
pub mod target;
mod traffic;
mod watch;
