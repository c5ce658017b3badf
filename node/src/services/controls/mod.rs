//! Maker-checker, reversals and dated parameters.

mod events;
pub(super) mod maker_checker;
pub(super) mod reversal;
