//! The reasons why the cluster cannot count on a node.

use std::fmt;

use registry_client::proto::GetStatusReply;
use registry_core::fitness::{Fitness, Sickness};

/// Why a node is not healthy. The most serious reason comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Ailment {
    /// The node does not respond to this host.
    Unreachable,
    /// The node belongs to another cluster.
    OtherCluster,
    /// The node raises an alarm about its disk or its data.
    Sick(Sickness),
    /// The node has none of the cluster's data.
    Empty,
    /// The node is not in the cluster's current recovery epoch.
    Superseded,
    /// The node has lost log entries that it had acknowledged.
    Fenced,
    /// The node is no longer a member.
    Retired,
    /// The leader has a quorum, but the node does not hear from the leader.
    CutOff,
    /// The node is far behind the leader, or does not store the newest entries.
    Lagging,
}

impl Ailment {
    /// Returns whether the node's data is intact and merely out of date. Such a node does not count
    /// towards a quorum now, but it can serve a backup or survive a failover.
    #[must_use]
    pub fn is_only_behind(self) -> bool {
        matches!(self, Self::CutOff | Self::Lagging)
    }

    /// Returns the stable name for scripts. For a sick node, the name is the code of its alarm.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Unreachable => "UNREACHABLE",
            Self::OtherCluster => "OTHER_CLUSTER",
            Self::Sick(sickness) => sickness.code(),
            Self::Empty => "EMPTY",
            Self::Superseded => "SUPERSEDED",
            Self::Fenced => "FENCED",
            Self::Retired => "RETIRED",
            Self::CutOff => "CUT_OFF",
            Self::Lagging => "LAGGING",
        }
    }
}

impl fmt::Display for Ailment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unreachable => "the node does not respond",
            Self::OtherCluster => "the node belongs to another cluster",
            Self::Sick(Sickness::LedgerSplit) => "the node has stopped because the ledger is split",
            Self::Sick(Sickness::Repairing) => "the node is repairing its data",
            Self::Sick(Sickness::DataDamaged) => "the node's data is damaged",
            Self::Sick(Sickness::DiskStalls) => "the node's disk does not complete writes",
            Self::Empty => "the node has none of the cluster's data",
            Self::Superseded => "the node is not in the current recovery epoch",
            Self::Fenced => "the node has lost acknowledged log entries",
            Self::Retired => "the node was retired",
            Self::CutOff => "the node does not hear from the leader",
            Self::Lagging => "the node has not stored the newest log entries",
        })
    }
}

/// Returns a node's fitness according to its own alarms.
#[must_use]
pub fn fitness(status: &GetStatusReply) -> Fitness {
    Fitness::from_alarms(status.alarm_list.iter().map(|alarm| &alarm.code))
}
