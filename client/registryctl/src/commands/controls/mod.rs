//! Commands for approvals, corrections, parameters and audits.

pub(crate) mod audit;
pub(crate) mod control;
pub(crate) mod correction;
pub(super) mod effect;
pub(crate) mod exceptions;
pub(super) mod officer_order;
pub(crate) mod parameter;
