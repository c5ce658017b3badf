//! Commands for accounts and their holders.

pub(crate) mod account;
pub(crate) mod bank_consent;
pub(crate) mod books;
pub(super) mod order;
pub(crate) mod order_view;
pub(crate) mod view;
