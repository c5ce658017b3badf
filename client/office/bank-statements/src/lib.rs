//! Reads bank statements, and decides how each entry is booked. See
//! `docs/market/bank-statements.md`.
//!
//! `file` reads each file into the types of `statement`, through `table` or `camt`. A `layout`
//! describes a bank's table. `continuity` checks the balances, and `plan` decides what to do with
//! each entry. No node is contacted.

#![warn(clippy::print_stderr, reason = "only the commands print")]

mod archive;
mod camt;
pub mod continuity;
pub mod file;
pub mod layout;
pub mod outcome;
mod payee;
pub mod plan;
mod running_balance;
pub mod statement;
pub mod table;
#[cfg(test)]
mod tests;
mod xml;
