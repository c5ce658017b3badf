//! Shows results to people and to programs: languages, tables, JSON and CSV, and the pages of the
//! manual that the program contains. This crate knows no command.

#![warn(clippy::print_stderr, reason = "it panics on a closed pipe; use output::note")]

// The macros name this crate, also where they are used inside it.
extern crate self as registry_presentation;

pub mod language;
pub mod output;
pub mod pages;
pub mod reasons;
pub mod views;
pub mod warnings;
pub mod words;

pub use registry_wording_macros::{say, sentence};
