//! Commands for settlement banks and money.

pub(crate) mod bank;
mod bank_date;
pub(crate) mod bank_import;
pub(crate) mod bank_layout;
pub(crate) mod confirmation;
pub(crate) mod flows;
pub(crate) mod instructions;
pub(crate) mod settlement_account;
pub(super) mod trading_fees;
pub(crate) mod view;
