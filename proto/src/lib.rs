//! The registry's wire and log formats, generated from the `.proto` files.
//!
//! - `registry.v1`: the client API.
//! - `peer.v1`: the protocol between nodes.
//! - `storage.v1`: the content of the replicated log and of stored metadata.
//! - `ccer.v1`: the bridge's calls to the registry of certified reductions.

pub mod access;
pub mod dispatch;
pub mod unary;

/// One module for each service of `registry.v1`. It has a [`unary::Method`] for each unary RPC, and
/// the function `routes` for the [`dispatch::Dispatcher`].
#[allow(non_upper_case_globals, reason = "a constant has the name of its method")]
pub mod methods {
    include!(concat!(env!("OUT_DIR"), "/methods.rs"));
}

#[allow(
    missing_docs,
    unreachable_pub,
    clippy::all,
    clippy::allow_attributes_without_reason,
    reason = "generated code"
)]
mod generated {
    pub mod ccer {
        pub mod v1 {
            tonic::include_proto!("ccer.v1");
        }
    }
    pub mod registry {
        pub mod v1 {
            tonic::include_proto!("registry.v1");
        }
    }
    pub mod peer {
        pub mod v1 {
            tonic::include_proto!("peer.v1");
        }
    }
    pub mod storage {
        pub mod v1 {
            tonic::include_proto!("storage.v1");
        }
    }
}

pub use generated::ccer::v1 as ccer;
pub use generated::peer::v1 as peer;
pub use generated::registry::v1 as registry;
pub use generated::storage::v1 as storage;

/// The end of a log: the term and node id of the leader that wrote its last entry, and that entry's
/// index.
///
/// A term may have two leaders, and the leader with the greater id is the later. Among the logs of
/// a majority of the voters, the log with the greatest position therefore has every acknowledged
/// entry.
pub type LogPosition = (u64, u64, u64);

impl registry::Survivor {
    /// Returns the position at which the survivor's log ends.
    #[must_use]
    pub fn position(&self) -> LogPosition {
        (self.last_term, self.last_leader_node_id, self.last_log_index)
    }
}

impl registry::RecoveryPlan {
    /// Returns the last index of the most up-to-date survivor's log, which the other survivors will
    /// receive.
    ///
    /// Another survivor may have more entries, from an earlier leader, that were never
    /// acknowledged.
    #[must_use]
    pub fn last_log_index(&self) -> u64 {
        let newest = self.survivors.iter().max_by_key(|survivor| survivor.position());
        newest.map_or(0, |survivor| survivor.last_log_index)
    }
}

impl registry::InspectReply {
    /// Returns the position at which the node's log ends.
    #[must_use]
    pub fn position(&self) -> LogPosition {
        (self.last_term, self.last_leader_node_id, self.last_log_index)
    }
}

/// Encoded `FileDescriptorSet` of every proto of the nodes, for gRPC reflection.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

/// The content of [`DESCRIPTORS`] without comments and source locations. Programs decode it when
/// they start, which is several times faster.
pub const SCHEMA: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/schema.bin"));
