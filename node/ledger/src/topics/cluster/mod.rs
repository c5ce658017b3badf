//! The cluster topology, as recorded in the ledger: the voters, the city that may fail over alone,
//! and the rules version in force.
//!
//! The ledger holds the desired membership. The leader changes Raft's voters to match
//! [`Topology::voters`], and then confirms the change in the ledger. If the leader fails halfway,
//! the next leader finishes the change.

mod command;
mod events;
mod genesis;
pub(crate) mod messages;
mod notes;
mod numbering;
mod records;
mod recovery;
mod restoration;
mod rules;
mod tables;
mod topology;
mod voters;

pub use self::events::ClusterEvent;
pub(crate) use self::numbering::Series;
pub(crate) use self::tables::{ClusterTables, record};

pub use command::{ClusterCommand, NodeDescription, Recovery};
pub use restoration::{CutOff, Restoration};
pub use topology::{
    ClusterChange, ClusterMember, Layout, OneCity, SealedOverride, Standing, Topology,
};
pub use voters::{VoterSets, next_voters};
