//! The few things that all libraries of the command line share: errors with a remedy, dates, and
//! files as people save them. Nothing here prints, translates or parses a command line.

#![warn(clippy::print_stderr, reason = "only the commands print")]

pub mod application;
pub mod clock;
pub mod date;
pub mod errors;
pub mod output_file;
pub mod reporter;
pub mod state_folder;
pub mod statuses;
pub mod table_file;
pub mod text;
