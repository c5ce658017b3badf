//! Snapshot creation, rate limiting and transfer between nodes.

pub(crate) mod pace;
pub(crate) mod receive;
pub(crate) mod send;
pub(crate) mod stuck;
pub(crate) mod trigger;
