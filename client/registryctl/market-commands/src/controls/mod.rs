//! Commands for approvals, corrections, parameters and audits.

pub(crate) mod approval_view;
pub(crate) mod audit;
pub(crate) mod control;
pub(crate) mod correction;
pub(crate) mod correction_view;
pub(super) mod effect;
pub(crate) mod exceptions;
mod exceptions_cache;
pub(crate) mod exceptions_view;
mod last_audit;
pub(super) mod officer_order;
pub(crate) mod outcomes;
pub(crate) mod proposal_view;
pub(crate) mod proposal_words;
pub(crate) mod unprepared;
