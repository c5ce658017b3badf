//! The commands for the market. Each topic has one module, with its arguments, its calls and its
//! views. A view converts a message to a record, which has the same keys in tables and JSON.

#![warn(clippy::print_stderr, reason = "it panics on a closed pipe; use output::note")]

mod cash;
pub mod command;
pub mod compliance;
mod controls;
mod dry_run;
mod emissions;
mod freeze;
mod green_finance;
mod holder;
mod inbox;
mod inclusive;
mod instrument;
mod lock;
mod notify;
#[cfg(test)]
mod office_tests;
mod parameters;
mod pledge;
mod pre_trade;
pub mod proof;
pub mod query;
mod repo;
pub mod roster;
mod row;
mod settlement;
#[cfg(test)]
mod shown_tests;
pub mod template;

pub use inbox::names_of;
pub use settlement::calendar::is_trading_day;
