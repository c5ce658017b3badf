//! Read consistency: quorum rounds for linearizable reads, and staleness bounds for reads that skip
//! the quorum round.

pub(crate) mod freshness;
pub(crate) mod heartbeat_acks;
pub(crate) mod leadership;
pub(crate) mod read_gate;
