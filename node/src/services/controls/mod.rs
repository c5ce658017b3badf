//! Maker-checker, reversals and dated parameters.

pub(super) mod maker_checker;
pub(super) mod parameter;
pub(super) mod reversal;
