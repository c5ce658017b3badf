//! Maker-checker, reversals and dated parameters.

mod events;
pub(super) mod maker_checker;
mod outcomes;
pub(super) mod reversal;
