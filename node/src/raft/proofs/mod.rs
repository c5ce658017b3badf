//! Checkpoints that both cities sign. None of it is part of the state machine: the leader collects
//! signatures of what it has applied, and each node decides by itself whether it signs.

pub(crate) mod checkpoints;
pub(crate) mod cosigner;
#[cfg(feature = "planted")]
mod planted;
