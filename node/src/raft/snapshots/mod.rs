//! Snapshots between nodes: when, how fast, from whom to whom.

pub(crate) mod pace;
pub(crate) mod receive;
pub(crate) mod send;
pub(crate) mod stuck;
pub(crate) mod trigger;
