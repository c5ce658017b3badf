//! Audits payments, withdrawals, fees and debts to the reserve.

pub(crate) mod dues;
pub(crate) mod events;
pub(crate) mod fees;
pub(crate) mod instructions;
pub(crate) mod payments;
