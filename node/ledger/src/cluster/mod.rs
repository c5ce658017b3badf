//! The cluster topology, as recorded in the ledger: the voters, the city that may fail over alone,
//! and the rules version in force.
//!
//! The ledger holds the desired membership, and the leader implements it. The leader changes Raft's
//! voters to match [`Topology::voters`] and then confirms the change. A membership change therefore
//! survives the loss of the leader that began it.

mod command;
mod records;
mod recovery;
mod restoration;
mod rules;
mod topology;
mod voters;

pub use command::{ClusterCommand, NodeDescription, Recovery};
pub use restoration::{CutOff, Restoration};
pub use topology::{
    ClusterChange, ClusterMember, Layout, OneCity, SealedOverride, Standing, Topology,
};
pub use voters::{VoterSets, next_voters};
