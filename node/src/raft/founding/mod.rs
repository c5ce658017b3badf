//! Cluster bootstrap.

pub(crate) mod bootstrap;
pub(crate) mod turn;
