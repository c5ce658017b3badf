//! Decides from a node's own alarms how far the cluster can count on that node.
//!
//! Nodes and clients share this table, so that a client's check and a node's decision agree.

/// The prefix of the codes of all alarms about a node's clock.
const CLOCK_PREFIX: &str = "CLOCK_";

/// An alarm that makes a node unfit for a quorum, for leadership, for a backup and for a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sickness {
    /// The node has stopped serving, because a rival recovery epoch exists.
    LedgerSplit,
    /// The node is fetching intact data from its peers.
    Repairing,
    /// The node has found damage in its files.
    DataDamaged,
    /// A write to the node's log does not complete.
    DiskStalls,
}

impl Sickness {
    /// All sicknesses, the most serious first.
    pub const ALL: [Self; 4] =
        [Self::LedgerSplit, Self::Repairing, Self::DataDamaged, Self::DiskStalls];

    /// Returns the code of the alarm.
    #[must_use]
    pub fn code(self) -> &'static str {
        match self {
            Self::LedgerSplit => "LEDGER_SPLIT",
            Self::Repairing => "NODE_REPAIRING",
            Self::DataDamaged => "DATA_DAMAGED",
            Self::DiskStalls => "DISK_STALLS",
        }
    }
}

/// How far the cluster can count on a node, from the best case to the worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fitness {
    /// No alarm limits the node.
    #[default]
    Fit,
    /// The node counts towards a quorum. It is the last choice as the leader and as the source of a
    /// backup, because both take their timestamps from the node's clock.
    WrongClock,
    /// The cluster cannot count on the node.
    Sick(Sickness),
}

impl Fitness {
    /// Returns the fitness of a node that raises the alarms with these codes.
    #[must_use]
    pub fn from_alarms(codes: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let (mut sicknesses, mut fitness) = (Vec::new(), Self::Fit);
        for code in codes {
            let code = code.as_ref();
            sicknesses.extend(Sickness::ALL.into_iter().find(|sickness| sickness.code() == code));
            if code.starts_with(CLOCK_PREFIX) {
                fitness = Self::WrongClock;
            }
        }
        sicknesses.into_iter().min().map_or(fitness, Self::Sick)
    }

    /// Returns why the cluster cannot count on the node, or `None` if it can.
    #[must_use]
    pub fn sickness(self) -> Option<Sickness> {
        match self {
            Self::Sick(sickness) => Some(sickness),
            Self::Fit | Self::WrongClock => None,
        }
    }
}
