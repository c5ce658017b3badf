//! The cluster topology: layout, members, voters and failover settings.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::types::LedgerTime;
use crate::entry::Genesis;
use crate::rules::FIRST_RULES;
use crate::topics::cluster::voters::{VoterSets, sorted, together};

/// How the members form quorums.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// Every commit needs a majority in each of two cities.
    DualCity,
    /// Two cities and a witness site with one node. A commit needs a simple majority of all voters.
    Witnessed,
    /// One set of voters in one city. This layout is a baseline for measurements of the other
    /// layouts.
    SingleCity,
}

impl Layout {
    /// Returns the layout with this name, if any.
    #[must_use]
    pub fn of_name(name: &str) -> Option<Self> {
        [Self::DualCity, Self::Witnessed, Self::SingleCity].into_iter().find(|of| of.name() == name)
    }

    /// Returns the layout's name, as used in the configuration, the genesis and the status.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::DualCity => "dual-city",
            Self::Witnessed => "witnessed",
            Self::SingleCity => "single-city",
        }
    }
}

/// A node's role in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    /// The node votes, unless its city is out of the quorum.
    Voter,
    /// The node receives the log and serves reads, but does not vote.
    Learner,
    /// The node has been permanently removed from the cluster.
    Retired,
}

stored_numbers!(Standing, "standing": Voter = 1, Learner = 2, Retired = 3);

/// A node as recorded in the cluster topology.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterMember {
    /// Raft node id. It is never reused.
    pub node_id: u64,
    /// Display name. It is empty for the nodes with which the cluster was bootstrapped.
    pub name: String,
    pub city: String,
    /// `host:port` of the node's peer port. It is empty for the nodes with which the cluster was
    /// bootstrapped.
    pub peer_address: String,
    /// `host:port` of the node's client port. It is empty for the nodes with which the cluster was
    /// bootstrapped.
    pub client_address: String,
    /// Random id of the node's data folder. A node that returns with a different storage id has
    /// lost the entries that it acknowledged, so its peers refuse it.
    pub storage_id: [u8; 16],
    /// The node's role.
    pub standing: Standing,
}

stored_struct!(ClusterMember: node_id, name, city, peer_address, client_address, storage_id,
    standing);

/// The state while one city is out of the quorum. Commits are then durable only on the remaining
/// nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OneCity {
    /// The city that is out of the quorum.
    pub city_out: String,
    /// Ledger time at which the city left.
    pub since: LedgerTime,
    /// Reference of the decision.
    pub document: String,
    /// Whether the city is rejoining. It counts as part of the quorum once the leader confirms the
    /// new voters.
    pub returning: bool,
}

stored_struct!(OneCity: city_out, since, document, returning);

/// A single-use authorization that lets a city fail over although it is not the recovery city.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SealedOverride {
    /// The city that may use the override.
    pub city: String,
    /// SHA-256 of the secret, which is stored offline.
    pub secret_sha256: [u8; 32],
    /// Ledger time at which the override was issued.
    pub issued_at: LedgerTime,
}

stored_struct!(SealedOverride: city, secret_sha256, issued_at);

/// The kind of a topology change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterChange {
    /// A node was added as a learner.
    NodeAdmitted,
    /// A learner was promoted to voter.
    NodeSeated,
    /// A node was retired.
    NodeRetired,
    /// A node's addresses changed.
    NodeMoved,
    /// A city left the quorum, or its return was cancelled. Commits are durable in only one city.
    CityLeft,
    /// A city began to rejoin the quorum.
    CityReturning,
    /// The leader confirmed that Raft's voters match the desired membership.
    VotersConfirmed,
    /// The preferred city for the leader was set. An empty city means no preference.
    CityPreferred,
    /// The recovery city, which may fail over alone, was changed.
    RecoveryRightMoved,
    /// A city other than the recovery city was authorized to fail over once.
    OverrideIssued,
    /// The surviving nodes failed over after the loss of a city.
    Recovered,
    /// A new version of the rules was activated.
    RulesActivated,
}

stored_numbers!(ClusterChange, "cluster change": NodeAdmitted = 1, NodeSeated = 2,
    NodeRetired = 3, NodeMoved = 4, CityLeft = 5, CityReturning = 6, VotersConfirmed = 7,
    CityPreferred = 8, RecoveryRightMoved = 9, OverrideIssued = 10, Recovered = 11,
    RulesActivated = 12);

impl ClusterChange {
    /// Returns the code that clients see.
    #[must_use]
    pub fn code(self) -> &'static str {
        match self {
            Self::NodeAdmitted => "NODE_ADMITTED",
            Self::NodeSeated => "NODE_SEATED",
            Self::NodeRetired => "NODE_RETIRED",
            Self::NodeMoved => "NODE_MOVED",
            Self::CityLeft => "CITY_LEFT",
            Self::CityReturning => "CITY_RETURNING",
            Self::VotersConfirmed => "VOTERS_CONFIRMED",
            Self::CityPreferred => "CITY_PREFERRED",
            Self::RecoveryRightMoved => "RECOVERY_RIGHT_MOVED",
            Self::OverrideIssued => "OVERRIDE_ISSUED",
            Self::Recovered => "RECOVERED",
            Self::RulesActivated => "RULES_ACTIVATED",
        }
    }
}

/// The desired cluster topology, and the voters that the leader has confirmed so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topology {
    /// How the members form quorums. Fixed by the genesis.
    pub layout: Layout,
    /// The number of voter slots in each city. Fixed by the genesis.
    pub seats: BTreeMap<String, usize>,
    /// All nodes by id, including retired nodes.
    pub members: BTreeMap<u64, ClusterMember>,
    /// The voters that the leader last confirmed.
    ///
    /// If a city's return to the quorum is cancelled, this also includes that city's voters until
    /// the next confirmation, because Raft may already count them.
    pub in_force: VoterSets,
    /// Set while a city is out of the quorum.
    pub one_city: Option<OneCity>,
    /// The recovery epoch. Every failover increments it, and nodes of another epoch are refused.
    pub recovery_epoch: u64,
    /// The city that may fail over alone.
    pub recovery_city: String,
    /// The unused failover overrides, at most one per city.
    pub overrides: Vec<SealedOverride>,
    /// The city in which the leader should run.
    pub preferred_city: Option<String>,
    /// Version of the rules in force.
    pub rules_version: u32,
}

impl Topology {
    /// Returns the topology that a genesis defines. The first city that is not the witness site is
    /// the recovery city.
    #[must_use]
    pub fn founded(genesis: &Genesis) -> Self {
        let layout = Layout::of_name(&genesis.layout).unwrap_or(Layout::SingleCity);
        let members = genesis.cities.iter().flat_map(|(city, members)| {
            members.iter().map(|member| {
                let (name, peer_address, client_address) = Default::default();
                let member = ClusterMember {
                    node_id: member.node_id,
                    name,
                    city: city.clone(),
                    peer_address,
                    client_address,
                    storage_id: member.storage_id,
                    standing: Standing::Voter,
                };
                (member.node_id, member)
            })
        });
        let seats = genesis.cities.iter().map(|(city, members)| (city.clone(), members.len()));
        let mut founded = Self {
            layout,
            seats: seats.collect(),
            members: members.collect(),
            in_force: Vec::new(),
            one_city: None,
            recovery_epoch: 0,
            recovery_city: String::new(),
            overrides: Vec::new(),
            preferred_city: None,
            rules_version: FIRST_RULES,
        };
        let mut cities = genesis.cities.iter().map(|(city, _)| city);
        let first = cities.find(|city| !founded.is_witness(city));
        founded.recovery_city = first.cloned().unwrap_or_default();
        founded.in_force = founded.voters();
        founded
    }

    /// Returns whether `city` is the witness site, which is the site with a single node in the
    /// witnessed layout.
    #[must_use]
    pub fn is_witness(&self, city: &str) -> bool {
        self.layout == Layout::Witnessed && self.seats.get(city) == Some(&1)
    }

    /// Iterates over the voters and learners, skipping retired nodes.
    pub fn present(&self) -> impl Iterator<Item = &ClusterMember> {
        self.members.values().filter(|member| member.standing != Standing::Retired)
    }

    /// Returns the desired voter sets.
    #[must_use]
    pub fn voters(&self) -> VoterSets {
        let out = self.one_city.as_ref().filter(|one| !one.returning).map(|one| &one.city_out);
        let mut by_city: BTreeMap<&str, BTreeSet<u64>> = BTreeMap::new();
        for member in self.members.values() {
            if member.standing == Standing::Voter && out != Some(&member.city) {
                by_city.entry(&member.city).or_default().insert(member.node_id);
            }
        }
        match self.layout {
            Layout::DualCity => sorted(&by_city.into_values().collect::<Vec<_>>()),
            Layout::Witnessed | Layout::SingleCity => {
                vec![by_city.into_values().flatten().collect()]
            }
        }
    }

    /// Returns whether the desired voters differ from the voters that the leader last confirmed.
    #[must_use]
    pub fn is_changing(&self) -> bool {
        self.voters() != self.in_force
    }

    /// Returns whether `city` is rejoining the quorum.
    pub(super) fn is_returning(&self, city: &str) -> bool {
        self.one_city.as_ref().is_some_and(|one| one.returning && one.city_out == city)
    }

    /// Returns whether Raft's `voters` are consistent with this topology.
    ///
    /// They must be the desired voters, the last confirmed voters, or the joint configuration of
    /// those two. Any other membership raises an alarm, because a city may have been dropped from
    /// the quorum.
    #[must_use]
    pub fn allows(&self, voters: &[BTreeSet<u64>]) -> bool {
        let (voters, commanded) = (sorted(voters), self.voters());
        voters == commanded
            || voters == self.in_force
            || voters == together(&self.in_force, &commanded)
    }

    /// Iterates over a city's voters, even if the city is out of the quorum.
    pub fn voters_of<'a>(&'a self, city: &'a str) -> impl Iterator<Item = &'a ClusterMember> {
        let voters = self.members.values().filter(|member| member.standing == Standing::Voter);
        voters.filter(move |member| member.city == city)
    }

    /// Iterates over the cities that have empty voter slots, with the number of empty slots.
    pub fn incomplete(&self) -> impl Iterator<Item = (&str, usize)> {
        self.seats.iter().filter_map(|(city, seats)| {
            let missing = seats.checked_sub(self.voters_of(city).count())?;
            (missing > 0).then_some((city.as_str(), missing))
        })
    }

    /// While one city is out of the quorum, returns the remaining city, where commits are still
    /// durable. Returns the witness site only if no other site has voters left.
    #[must_use]
    pub fn durable_city(&self) -> Option<&str> {
        let out = &self.one_city.as_ref()?.city_out;
        let mut cities: Vec<&str> = self.seats.keys().map(String::as_str).collect();
        cities.retain(|city| city != out);
        cities.sort_by_key(|city| (self.voters_of(city).count() == 0, self.is_witness(city)));
        cities.into_iter().next()
    }
}
