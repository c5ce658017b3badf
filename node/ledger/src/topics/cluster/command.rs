//! Commands that change the cluster topology. Operators, registry officers and the leader issue
//! them.

use crate::base::correction::Correction;
use crate::facts::Facts;
use crate::topics::cluster::voters::VoterSets;

/// A node that is to join the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeDescription {
    /// Raft node id, greater than 0. It must differ from the id of every other node, including
    /// retired nodes.
    pub node_id: u64,
    /// Display name: 1 to 64 characters from `A-Z a-z 0-9 - _`. It must differ from the name of
    /// every other node, including retired nodes.
    pub name: String,
    /// The city in which the node runs. It must be one of the cluster's cities.
    pub city: String,
    /// `host:port` of the node's peer port. It must be unique among the nodes that are not retired.
    pub peer_address: String,
    /// `host:port` of the node's client port. It must be unique among the nodes that are not
    /// retired.
    pub client_address: String,
    /// Random id of the node's data folder. No two nodes may have the same storage id.
    pub storage_id: [u8; 16],
}

/// The outcome of a failover after the loss of a city, as determined by the surviving nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovery {
    /// The new recovery epoch, which is the previous epoch plus one.
    pub recovery_epoch: u64,
    /// The city that was lost.
    pub lost_city: String,
    /// The surviving voters outside the lost city. There must be at least one. All other nodes are
    /// retired.
    pub survivors: Vec<u64>,
    /// The maker and the checker of the failover, e.g. `operator/op-1`.
    pub approved_by: Vec<String>,
    /// The highest log index that any survivor held.
    pub last_log_index: u64,
    /// Whether the surviving city used a single-use override, because it was not the recovery city
    /// (the city that may fail over alone).
    pub with_override: bool,
    /// Whether committed entries may have been lost, because too few nodes survived to rule that
    /// out.
    pub with_possible_loss: bool,
}

/// A command that changes the cluster topology.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClusterCommand {
    /// Adds a node as a learner, which receives the log but does not vote. Repeating the command
    /// with identical values changes nothing.
    AddLearner(NodeDescription),
    /// Promotes a learner to voter. The learner either fills a free voter slot in its city, or
    /// replaces a voter of that city. A replaced voter is retired.
    ///
    /// A learner can also be promoted while its city is out of the quorum. It starts voting when
    /// the city has rejoined.
    PromoteToVoter {
        node_id: u64,
        /// The voter to replace, or `None` to fill a free voter slot.
        replaces: Option<u64>,
    },
    /// Retires a node that does not vote. Its id is never reused. Repeating the command changes
    /// nothing.
    RetireNode { node_id: u64 },
    /// Changes a node's addresses.
    MoveNode {
        node_id: u64,
        /// The new `host:port` of the node's peer port.
        peer_address: String,
        /// The new `host:port` of the node's client port.
        client_address: String,
    },
    /// Takes a city out of the quorum, after which commits are durable in only one city. Needs a
    /// checker.
    ///
    /// This command can also stop a city that is still rejoining the quorum.
    LeaveCity {
        /// The city that leaves the quorum.
        city: String,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Brings a city back into the quorum and promotes its learners. The city must then have
    /// exactly as many voters as the layout requires. Needs a checker.
    ReturnCity {
        /// The city that rejoins the quorum.
        city: String,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// The leader's confirmation that Raft's voters match the desired membership.
    ConfirmVoters {
        /// Raft's current voter sets.
        voters: VoterSets,
    },
    /// Sets the city in which the leader should run. `None` means any city.
    PreferCity { city: Option<String> },
    /// Changes the recovery city, which is the city that may fail over alone. Needs a checker.
    MoveRecoveryRight {
        city: String,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Authorizes a city other than the recovery city to fail over once, using a secret that is
    /// stored offline. It replaces the city's previous override. Needs a checker.
    IssueOverride {
        city: String,
        /// SHA-256 of the secret.
        secret_sha256: [u8; 32],
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Records a failover. The first leader after the failover proposes it. Repeating it for the
    /// current recovery epoch changes nothing.
    RecordRecovery(Recovery),
    /// Activates the next version of the rules. Needs a checker.
    ActivateRules {
        /// The version to activate. It must be the current version plus one.
        rules_version: u32,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
}

impl ClusterCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::LeaveCity { .. }
            | Self::ReturnCity { .. }
            | Self::MoveRecoveryRight { .. }
            | Self::IssueOverride { .. }
            | Self::ActivateRules { .. } => Facts::CHECKER,
            Self::AddLearner(_)
            | Self::PromoteToVoter { .. }
            | Self::RetireNode { .. }
            | Self::MoveNode { .. }
            | Self::ConfirmVoters { .. }
            | Self::PreferCity { .. }
            | Self::RecordRecovery(_) => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::LeaveCity { .. }
            | Self::ReturnCity { .. }
            | Self::MoveRecoveryRight { .. }
            | Self::IssueOverride { .. }
            | Self::ActivateRules { .. }
            | Self::AddLearner(_)
            | Self::PromoteToVoter { .. }
            | Self::RetireNode { .. }
            | Self::MoveNode { .. }
            | Self::ConfirmVoters { .. }
            | Self::PreferCity { .. }
            | Self::RecordRecovery(_) => Correction::MovesNoValue,
        }
    }
}
