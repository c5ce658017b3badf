//! Reads that span several responses: events, statements and pledge verifications.

pub(crate) mod events;
pub(crate) mod statement;
pub(crate) mod verify;
pub(crate) mod watch;
#[cfg(test)]
mod watch_tests;
