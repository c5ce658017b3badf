//! Reads that span several responses: events, pre-trade data, statements and pledge verifications.

pub(crate) mod events;
pub(crate) mod pre_trade;
pub(crate) mod statement;
mod stream;
pub(crate) mod verify;
pub(crate) mod watch;
#[cfg(test)]
mod watch_tests;
