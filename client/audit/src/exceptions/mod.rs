//! The daily exceptions report: the events of one day that a controller must review.
//!
//! An audit checks that the rules were followed. This report lists operations that the rules
//! allow, but that can lose money or allowances. `docs/market/exceptions.md` describes every kind.
//!
//! To add a kind, add a row to `kind.rs` and an arm to `check` in `rules/mod.rs`. If the rule needs
//! facts from earlier events, record them in `history`.
//!
//! The report does not use the [`Auditor`](crate::Auditor), which holds all trades of the open day
//! in memory. It reads each trade when the trade is delivered, and retains only sums.

mod alone;
mod history;
mod kind;
mod line;
mod read;
mod report;
mod reporter;
mod rules;
mod setbacks;
mod state;

#[cfg(test)]
mod tests;

pub use history::Controls;
pub use kind::{Kind, Level};
pub use line::Exception;
pub use read::read_report;
pub use report::Report;
pub use state::{ReportState, ReportStateError};
