//! Properties of the verdicts, over generated states of a cluster in two cities.
//!
//! The generator decides what is really wrong with each node. The properties compare the verdicts
//! with that truth, and never with the code that derives the verdicts.

use registry_client::ClientError;
use registry_client::proto::Alarm;
use registry_core::random::Random;

use super::*;
use crate::preflight::Planned;
use crate::preflight::tests::cluster;

const SEEDS: u64 = 1_500;
const LAST_INDEX: u64 = 1_000;
const CITIES: [[u64; 3]; 2] = [[11, 12, 13], [21, 22, 23]];

/// Runs a property for every seed, or only for the seed in `VERDICT_SEED`.
pub(crate) fn for_each_seed(property: impl Fn(&mut Random)) {
    /// Prints the replay command if the property panics.
    struct Replay(u64);
    impl Drop for Replay {
        fn drop(&mut self) {
            let thread = std::thread::current();
            if std::thread::panicking() {
                let (seed, test) = (self.0, thread.name().unwrap_or_default());
                eprintln!("again: VERDICT_SEED={seed} make test ARGS={test}");
            }
        }
    }
    let only = std::env::var("VERDICT_SEED").ok().map(|seed| seed.parse().expect("a number"));
    for seed in only.map_or(0..=SEEDS, |seed| seed..=seed) {
        let _replay = Replay(seed);
        property(&mut Random::of(seed));
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Truth {
    Well,
    WrongClock(&'static str),
    Alarmed(&'static str),
    /// The disk hangs, and the node has not raised an alarm yet.
    SilentlyHung,
    FarBehind,
    Fenced,
    Empty,
    Superseded,
    Down,
}

const FAULTS: [Truth; 12] = [
    Truth::WrongClock("CLOCK_AHEAD"),
    Truth::WrongClock("CLOCK_OF_A_LATER_RELEASE"),
    Truth::Alarmed("DISK_STALLS"),
    Truth::Alarmed("DATA_DAMAGED"),
    Truth::Alarmed("NODE_REPAIRING"),
    Truth::Alarmed("LEDGER_SPLIT"),
    Truth::SilentlyHung,
    Truth::FarBehind,
    Truth::Fenced,
    Truth::Empty,
    Truth::Superseded,
    Truth::Down,
];

impl Truth {
    fn has_wrong_clock(self) -> bool {
        matches!(self, Self::WrongClock(_))
    }

    fn stores_entries(self) -> bool {
        self == Self::Well || self.has_wrong_clock()
    }

    fn has_usable_data(self) -> bool {
        self.stores_entries() || matches!(self, Self::SilentlyHung | Self::FarBehind)
    }

    fn apply(self, node: &mut NodeStatus) {
        let Ok(status) = &mut node.status else { return };
        let alarm = |code: &str| Alarm { code: code.to_owned(), ..Default::default() };
        // This alarm says nothing about the node's health.
        status.alarm_list.push(alarm("CERTIFICATE_ENDS"));
        match self {
            Self::Well | Self::SilentlyHung => {}
            Self::WrongClock(code) | Self::Alarmed(code) => status.alarm_list.push(alarm(code)),
            Self::FarBehind => status.applied_log_index = 3,
            Self::Fenced => status.lacks_log_index = 90,
            Self::Empty => (status.bootstrapped, status.topology) = (false, None),
            Self::Superseded => status.superseded_by_epoch = 1,
            Self::Down => {
                let (write, cause) = (false, "refused".to_owned());
                node.status = Err(ClientError::Unavailable { call: "get_status", write, cause });
            }
        }
    }
}

struct World {
    truth: BTreeMap<u64, Truth>,
    leader: u64,
    stopped: BTreeSet<u64>,
    observation: Observation,
}

impl World {
    fn generate(random: &mut Random) -> Self {
        let ids = CITIES.concat();
        let leader = ids[random.below(ids.len())];
        let stopped = (0..=random.below(2)).map(|_| ids[random.below(ids.len())]).collect();
        let faults_in_ten = 1 + random.below(7);
        let mut draw = || match random.below(10) < faults_in_ten {
            true => FAULTS[random.below(FAULTS.len())],
            false => Truth::Well,
        };
        let truth: BTreeMap<u64, Truth> = ids.iter().map(|id| (*id, draw())).collect();
        let member = |(node_id, truth): (&u64, &Truth)| MemberStatus {
            node_id: *node_id,
            matched_log_index: LAST_INDEX - u64::from(*truth == Truth::SilentlyHung),
            ..Default::default()
        };
        let mut nodes = cluster();
        for (node, id) in nodes.iter_mut().zip(&ids) {
            let status = node.status.as_mut().expect("it responds");
            status.raft_state = if *id == leader { "leader" } else { "follower" }.to_owned();
            status.leader_id = leader;
            status.members = truth.iter().map(member).collect();
            status.voter_sets = status.topology.clone().expect("recorded").in_force;
            truth[id].apply(node);
        }
        // An operator may list one node under two addresses.
        let twice = nodes[random.below(nodes.len())].clone();
        nodes.push(NodeStatus { endpoint: "alias".to_owned(), ..twice });
        let observation =
            Observation { nodes, compared_index: LAST_INDEX, required_index: LAST_INDEX };
        Self { truth, leader, stopped, observation }
    }

    fn commits_without(&self, stopped: &BTreeSet<u64>) -> bool {
        let counts = |id: &&u64| self.truth[*id].stores_entries() && !stopped.contains(*id);
        CITIES.iter().all(|city| city.iter().filter(counts).count() >= 2)
    }

    fn has_working_leader(&self) -> bool {
        self.truth[&self.leader].stores_entries()
    }

    /// Returns every verdict, with all of its text.
    fn verdicts(&self) -> String {
        let (observation, health) = (&self.observation, self.observation.health());
        let ailments: Vec<_> = self.truth.keys().map(|id| health.ailment(*id)).collect();
        let source = health.backup_source().map(|(node, _)| &node.endpoint);
        let planned = [Planned::Lead("wuhan"), Planned::Leave("wuhan")];
        let verdicts = (
            (ailments, health.faults(), health.fenced(), health.leader().map(|of| of.node_id)),
            (source, most_specific_error(&observation.nodes)),
            observation.check_stop(&self.stopped),
            planned.map(|planned| observation.preflight(planned)),
            crate::common_log_index(&observation.nodes),
        );
        format!("{verdicts:?}")
    }
}

#[test]
fn nodes_can_be_stopped_exactly_if_the_remaining_nodes_commit() {
    for_each_seed(|random| {
        let world = World::generate(random);
        let found = world.observation.check_stop(&world.stopped);
        if found.is_safe() || world.has_working_leader() {
            let commits = world.commits_without(&world.stopped);
            assert_eq!(found.is_safe(), commits, "{:?}: {found:?}", world.truth);
        }
    });
}

#[test]
fn a_switchover_passes_exactly_if_both_cities_commit() {
    for_each_seed(|random| {
        let world = World::generate(random);
        let checks = world.observation.preflight(Planned::Lead("wuhan"));
        let passes = checks.iter().all(|check| check.passed);
        if passes || world.has_working_leader() {
            let commits = world.commits_without(&BTreeSet::new());
            assert_eq!(passes, commits, "{:?}: {checks:?}", world.truth);
        }
    });
}

#[test]
fn a_backup_comes_from_usable_data_and_from_a_wrong_clock_only_as_the_last_choice() {
    for_each_seed(|random| {
        let World { truth, observation, .. } = World::generate(random);
        let usable: Vec<Truth> =
            truth.values().copied().filter(|it| it.has_usable_data()).collect();
        let source = observation.health().backup_source().map(|(_, of)| truth[&of.node_id]);
        assert_eq!(source.is_some(), !usable.is_empty(), "{truth:?}");
        if let Some(source) = source {
            assert!(source.has_usable_data(), "{source:?} of {truth:?}");
            let are_all_wrong = usable.iter().all(|it| it.has_wrong_clock());
            assert_eq!(source.has_wrong_clock(), are_all_wrong, "{source:?} of {truth:?}");
        }
    });
}

#[test]
fn no_verdict_depends_on_the_order_of_the_nodes() {
    for_each_seed(|random| {
        let mut world = World::generate(random);
        let before = world.verdicts();
        random.shuffle(&mut world.observation.nodes);
        assert_eq!(world.verdicts(), before);
    });
}

#[test]
fn a_returning_node_of_the_lost_city_is_not_backed_up() {
    let mut nodes = cluster();
    let survivor = nodes[3].status.as_mut().expect("it responds");
    (survivor.recovery_epoch, survivor.applied_log_index) = (1, 80);
    assert_eq!(Health::new(&nodes).backup_source().map(|(_, of)| of.node_id), Some(21));
}

#[test]
fn a_refusal_explains_more_than_silence_in_either_order() {
    let mut nodes = cluster();
    nodes.iter_mut().for_each(|node| Truth::Down.apply(node));
    nodes[5].status = Err(ClientError::Setup("other certificates".to_owned()));
    for _ in 0..2 {
        assert!(matches!(most_specific_error(&nodes), Some(ClientError::Setup(_))));
        nodes.reverse();
    }
}
