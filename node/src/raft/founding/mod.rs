//! Cluster bootstrap.

pub(crate) mod bootstrap;
pub(crate) mod first_rules;
pub(crate) mod turn;
