//! What can be done to the cluster, and how often it was and bit.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

macro_rules! kinds {
    ($($kind:ident $name:literal,)+) => {
        /// A kind of fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Kind { $($kind,)+ }

        impl Kind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$kind,)+];

            /// For people and reports.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$kind => $name,)+ }
            }
        }
    };
}

kinds! {
    LeaderKilled "leader killed",
    FollowerKilled "follower killed",
    CityKilled "city killed",
    AllKilled "all killed",
    LeaderPaused "leader paused",
    FollowerPaused "follower paused",
    ClockAhead "clock 1 h ahead",
    ClockBehind "clock 1 h behind",
    AllClocksStep "all clocks step by 40 days",
    RollingRestart "rolling restart",
    PowerCut "power cut",
    TornWrite "torn write",
    SyncFails "fsync fails",
    SlowSync "slow fsync",
    DiskFull "full disk",
    LogRots "bit flip in the log",
    TableRots "bit flip in a table",
    SeveralRot "bit flips on several nodes",
    NodeWiped "wiped node",
    DiskPutBack "disk put back from an older copy",
    SnapshotBreaks "snapshot interrupted",
    MembersChange "membership change under fault",
    VotersDie "voters killed beside a learner",
    BothFailOver "both cities fail over",
    Partition "partition",
    OneWayPartition "one-way partition",
    Bridge "bridge",
    FlappingLink "flapping link",
    SlowLink "slow link",
    LimitedLink "rate-limited link",
    LargePacketsLost "large packets lost",
    HeldInTurn "links held one by one",
    HalfOpen "half-open connections",
}

impl Kind {
    /// Whether it takes a file system of our own below a node.
    pub(super) fn needs_disk(self) -> bool {
        self >= Self::PowerCut && self <= Self::DiskFull
    }

    /// Whether it is done to links only, beside what happens to nodes.
    pub(super) fn is_of_links(self) -> bool {
        self >= Self::Partition && self <= Self::HalfOpen
    }
}

/// A fault that was brought about.
#[derive(Clone, Debug)]
pub struct Fault {
    /// Which kind.
    pub kind: Kind,
    /// Since the beginning.
    pub began_at: Duration,
    /// Since the beginning.
    pub ended_at: Duration,
    /// In how many ways it was felt; with none it tested nothing.
    pub bites: u64,
}

/// How often each kind happened.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    /// All of them, in the order of their ends.
    pub faults: Vec<Fault>,
    /// Kinds that cannot be had here, and why.
    pub skipped: BTreeMap<Kind, String>,
}

impl Coverage {
    /// Those of a kind, and how many of them bit.
    #[must_use]
    pub fn of(&self, kind: Kind) -> (u64, u64) {
        let of_kind = self.faults.iter().filter(|fault| fault.kind == kind);
        of_kind.fold((0, 0), |(all, bit), fault| (all + 1, bit + u64::from(fault.bites > 0)))
    }

    /// How many of each kind bit.
    #[must_use]
    pub fn bit(&self) -> BTreeMap<&'static str, u64> {
        let kinds = Kind::ALL.iter().map(|kind| (kind.name(), self.of(*kind).1));
        kinds.filter(|(_, bit)| *bit > 0).collect()
    }

    /// Kinds that are possible here and never bit.
    #[must_use]
    pub fn missing(&self) -> Vec<&'static str> {
        let possible = Kind::ALL.iter().filter(|kind| !self.skipped.contains_key(kind));
        possible.filter(|kind| self.of(**kind).1 == 0).map(|kind| kind.name()).collect()
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<32}{:>8}{:>8}", "fault", "done", "felt")?;
        for kind in Kind::ALL {
            match self.skipped.get(kind) {
                Some(why) => writeln!(f, "{:<32} skipped: {why}", kind.name())?,
                None => {
                    let (all, bit) = self.of(*kind);
                    writeln!(f, "{:<32}{all:>8}{bit:>8}", kind.name())?;
                }
            }
        }
        Ok(())
    }
}
