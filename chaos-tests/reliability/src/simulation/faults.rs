//! What happens to the nodes, their disks and the links between them.

mod begin;
mod damage;
mod finale;
mod links;
pub(super) mod pairs;
mod twin;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use registry_chaos_tests::model::Rng;
use registry_ledger::Entry;
use registry_node::SimulatedDisk;
use turmoil::Sim;

use super::machine::Machine;
use super::put_back::OlderCopy;
use crate::history::History;
use crate::workload::{Procedure, Stage};
use pairs::{Trigger, pair_name};
use twin::Twin;

const PUT_BACK: &str = "disk put back from an older copy";
const LARGE_LOST: &str = "large packets lost";
const HELD_IN_TURN: &str = "links held one by one";
const COPIED: &str = "machine copied while it runs";
const WITH_LEARNER: &str = "fault in a cluster with a learner";
const WHILE_SEATING: &str = "fault while a learner replaces a voter";

/// Kinds that can be left out, to see what the others show.
pub const SEPARABLE: [&str; 4] = [PUT_BACK, LARGE_LOST, HELD_IN_TURN, COPIED];

/// Every kind that happens sooner or later.
pub(super) const FAULTS: [&str; 32] = [
    "node killed",
    "node killed as its log is replaced",
    "city killed",
    "all killed",
    "node without power",
    "city without power",
    "all without power",
    "power cut that lost writes",
    "weeks without a node",
    "cities parted",
    "node isolated",
    "node hears nobody",
    "node is heard by nobody",
    "slow link",
    "link holds everything back",
    HELD_IN_TURN,
    LARGE_LOST,
    "clock jumps",
    "clocks of a city jump",
    "all clocks jump",
    "slow disk",
    "fsync fails",
    "disk full",
    "log rots",
    damage::WHILE_RUNNING,
    damage::SEVERAL,
    PUT_BACK,
    COPIED,
    finale::CITY_LOST,
    finale::BOTH_FAIL_OVER,
    WITH_LEARNER,
    WHILE_SEATING,
];

/// Between two faults, at most.
const PAUSE_MS: u64 = 1_500;

/// What is wrong now, and when it ends.
#[derive(Clone, Debug)]
enum Fault {
    /// These nodes are down.
    Down(Vec<usize>),
    /// Nothing passes between these two groups.
    Parted(Vec<usize>, Vec<usize>),
    /// Nothing passes from these to those.
    Deaf(Vec<usize>, Vec<usize>),
    /// Everything between these two takes longer.
    Distant(usize, usize),
    /// Everything between a node and all others waits, and then comes at once.
    HeldBack(usize),
    /// The same between two nodes.
    HeldLink(usize, usize),
    /// Large packets between a node and all others are lost.
    Narrow(usize),
    /// A disk takes its time.
    SlowDisk(usize),
    /// Clocks are wrong, by as much.
    Clocks(Vec<usize>),
    /// These clocks move by this many ms at every tick.
    Slew(Vec<usize>, i64),
    /// These nodes' ledgers are damaged. A node that has not noticed it by the end is restarted.
    Ledgers(Vec<usize>),
}

/// Brings faults about, and ends them.
pub(super) struct Nemesis {
    rng: Rng,
    machines: Vec<Machine>,
    disks: Vec<SimulatedDisk>,
    history: Rc<History>,
    stage: Rc<Stage>,
    left_out: Option<String>,
    next_at: Option<Duration>,
    /// With when it ends.
    under_way: Vec<(Duration, Fault)>,
    /// With when it begins, and ends.
    to_come: Vec<(Duration, Duration, Fault)>,
    faults: BTreeMap<&'static str, u64>,
    /// The faults that struck during a procedure.
    pairs: BTreeMap<String, u64>,
    procedure: Option<Procedure>,
    trigger: Trigger,
    /// Disks that will fail, and how.
    failing: BTreeMap<usize, &'static str>,
    healed: bool,
    /// How often each node's log was damaged. The node must be refilled exactly as often.
    damaged: BTreeMap<usize, u64>,
    /// What a node's disks had a while ago.
    older: Option<OlderCopy>,
    /// Whose disks were put back: it must notice, or have caught up before anybody knew.
    put_back: Option<usize>,
    /// The copy of a machine that ran at the time.
    twin: Option<Twin>,
    /// Large packets that a node could not send so far, and when the last one was added.
    lost_packets: usize,
    lost_at: Option<Duration>,
    /// The machines with which the lost city returns, until they start.
    spares: Vec<Machine>,
    /// The lost city's old machines, once they are switched off for its return.
    switched_off: Vec<usize>,
    /// How often each node's ledger was damaged. A snapshot may replace that ledger unnoticed.
    damaged_ledgers: BTreeMap<usize, u64>,
    /// Who is down before a city is lost.
    lags: Option<usize>,
    /// The logs of the lost city's nodes, as they were before that city failed over too.
    before_split: BTreeMap<usize, Vec<Entry>>,
}

impl Nemesis {
    pub(super) fn new(
        rng: Rng,
        machines: Vec<Machine>,
        spares: Vec<Machine>,
        disks: Vec<SimulatedDisk>,
        history: Rc<History>,
        stage: Rc<Stage>,
        left_out: Option<String>,
    ) -> Self {
        Self {
            rng,
            machines,
            disks,
            history,
            stage,
            left_out,
            next_at: None,
            under_way: Vec::new(),
            to_come: Vec::new(),
            faults: BTreeMap::new(),
            pairs: BTreeMap::new(),
            procedure: None,
            trigger: Trigger::Never,
            failing: BTreeMap::new(),
            healed: false,
            damaged: BTreeMap::new(),
            older: None,
            put_back: None,
            twin: None,
            lost_packets: 0,
            lost_at: None,
            spares,
            switched_off: Vec::new(),
            damaged_ledgers: BTreeMap::new(),
            lags: None,
            before_split: BTreeMap::new(),
        }
    }

    pub(super) fn faults(&self) -> BTreeMap<&'static str, u64> {
        self.faults.clone()
    }

    pub(super) fn pairs(&self) -> BTreeMap<String, u64> {
        self.pairs.clone()
    }

    /// Returns every node's committed commands, except those of a split ledger that has stopped.
    pub(super) fn logs(&self) -> anyhow::Result<Vec<Vec<Entry>>> {
        let log = |(node, disk): (usize, &SimulatedDisk)| {
            self.before_split.get(&node).map_or_else(|| disk.committed(), |log| Ok(log.clone()))
        };
        self.disks.iter().enumerate().map(log).collect()
    }

    /// The node whose disks were put back from an older copy.
    pub(super) fn put_back(&self) -> Option<&str> {
        self.put_back.map(|node| self.machines[node].name.as_str())
    }

    /// Looks whether something is due.
    pub(super) fn act(&mut self, sim: &mut Sim<'_>) -> anyhow::Result<()> {
        let Some(until) = self.stage.working_until() else { return Ok(()) };
        let now = sim.elapsed();
        for node in 0..self.machines.len() {
            if self.disks[node].has_failed() && !self.is_down(node) {
                let how = self.failing.remove(&node).unwrap_or("fsync fails");
                self.count(how);
                self.crash(sim, node, how);
                // The kernel drops what it could not write.
                self.cut_power(node);
                self.end_later(now, Fault::Down(vec![node]));
            }
        }
        for node in 0..self.machines.len() {
            let replaced = self.disks[node].was_replaced();
            if replaced && now < until && !self.is_down(node) {
                let how = "node killed as its log is replaced";
                self.count(how);
                self.crash(sim, node, how);
                self.end_later(now, Fault::Down(vec![node]));
            }
        }
        self.end_twin(sim)?;
        self.let_small_pass(sim, now);
        if now >= until {
            self.heal(sim, now);
            self.take_step(sim);
            self.pair(sim, now);
            return Ok(());
        }
        self.go_on(sim, now);
        self.put_disk_back(sim, now);
        let next_at = *self.next_at.get_or_insert(now);
        if next_at <= now {
            self.next_at = Some(now + Duration::from_millis(self.rng.below(PAUSE_MS)));
            let before = self.under_way.len();
            self.begin(sim, now);
            if self.has_learner() && self.under_way.len() > before {
                self.count(if self.stage.is_seating() { WHILE_SEATING } else { WITH_LEARNER });
            }
        }
        Ok(())
    }

    /// Returns whether the cluster has a seventh node. Faults that lose data are then left out,
    /// because the nemesis does not know which nodes vote at that moment.
    fn has_learner(&self) -> bool {
        self.machines.len() > 6
    }

    /// Everything is made whole, once.
    fn heal(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let is_first = !std::mem::replace(&mut self.healed, true);
        if is_first {
            self.history.note("everything is healed");
            self.to_come.clear();
            self.under_way.iter_mut().for_each(|(ends_at, _)| *ends_at = now);
        }
        self.go_on(sim, now);
        if is_first {
            self.disks.iter().for_each(|disk| disk.fault(None));
            self.history.clocks_are_right();
        }
    }

    /// Begins what was to come by now, and ends what has lasted for long enough.
    fn go_on(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let to_come = std::mem::take(&mut self.to_come).into_iter();
        let (beginning, later): (Vec<_>, Vec<_>) = to_come.partition(|it| it.0 <= now);
        self.to_come = later;
        for (_, ends_at, fault) in beginning {
            self.break_links(sim, &fault);
            self.under_way.push((ends_at, fault));
        }
        let under_way = std::mem::take(&mut self.under_way).into_iter();
        let is_over =
            |(ends_at, fault): &(Duration, Fault)| *ends_at <= now && !self.goes_on(fault);
        let (due, later): (Vec<_>, Vec<_>) = under_way.partition(is_over);
        self.under_way = later;
        for (_, fault) in due {
            self.end(sim, fault);
        }
    }

    /// Once others know that a node has acknowledged more than the older copy of its disks
    /// has, that copy takes their place.
    fn put_disk_back(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let Some(node) = self.older.as_ref().map(|older| older.node) else { return };
        if self.is_down(node) {
            return;
        }
        let older = self.older.take_if(|older| older.is_outdated(&self.disks[node], now));
        let Some(older) = older else { return };
        self.crash(sim, node, "killed, and its disks are put back from an older copy");
        older
            .put_back(&self.machines[node].node, &self.disks[node])
            .expect("room for a copy of a node");
        self.count(PUT_BACK);
        self.put_back = Some(node);
        self.end_later(now, Fault::Down(vec![node]));
    }

    /// Whether every node has all that it acknowledged, and will: the others cannot do
    /// without two of them.
    fn all_are_sound(&self) -> bool {
        !self.disks.iter().any(SimulatedDisk::is_damaged)
            && !self.has_learner()
            && self.older.is_none()
            && self.put_back.is_none()
            && self.twin.as_ref().is_none_or(|twin| twin.is_over)
            && !self.is_narrow()
    }

    /// Whether a node's disks can be put back from an older copy: with a majority of each
    /// city needed, one that was put back elects nobody that lacks anything.
    fn can_be_put_back(&self, node: usize) -> bool {
        let (of_city, others) = self.city(self.city_of(node));
        let has_two_cities = (of_city.len(), others.len()) == (3, 3);
        has_two_cities && self.all_are_sound() && self.may_have(PUT_BACK)
    }

    /// Whether a kind is not left out.
    fn may_have(&self, kind: &str) -> bool {
        self.left_out.as_deref() != Some(kind)
    }

    fn name(&self, nodes: &[usize]) -> String {
        let names = nodes.iter().map(|node| self.machines[*node].name.as_str());
        names.collect::<Vec<_>>().join(",")
    }

    fn count(&mut self, kind: &'static str) {
        *self.faults.entry(kind).or_default() += 1;
        if let Some(procedure) = self.procedure {
            *self.pairs.entry(pair_name(procedure, kind)).or_default() += 1;
        }
    }

    fn is_down(&self, node: usize) -> bool {
        let down = |fault: &Fault| matches!(fault, Fault::Down(nodes) if nodes.contains(&node));
        self.under_way.iter().any(|(_, fault)| down(fault))
    }

    fn is_some_clock_wrong(&self) -> bool {
        self.under_way.iter().any(|(_, fault)| matches!(fault, Fault::Clocks(_)))
    }

    fn end_later(&mut self, now: Duration, fault: Fault) {
        let lasts = Duration::from_millis(50 + self.rng.below(2_500));
        self.under_way.push((now + lasts, fault));
    }

    fn one(&mut self) -> usize {
        usize::try_from(self.rng.below(self.machines.len() as u64)).unwrap_or_default()
    }

    /// The one that leads, as far as clients know.
    fn leader(&self) -> Option<usize> {
        let leader = self.history.last_leader()?;
        self.machines.iter().position(|machine| machine.node.config.node.id == leader)
    }

    /// Any node, but often the one that leads.
    fn victim(&mut self) -> usize {
        match self.leader() {
            Some(leader) if self.rng.chance(35) => leader,
            _ => self.one(),
        }
    }

    fn crash(&mut self, sim: &mut Sim<'_>, node: usize, why: &str) {
        self.history.note(&format!("{} is down: {why}", self.name(&[node])));
        let Machine { node, world, .. } = &self.machines[node];
        world.forget(node.address);
        // Fails like a full disk of the machine that simulates.
        node.killed(|| sim.crash(node.address)).expect("room for a copy of the records");
    }

    fn start(&mut self, sim: &mut Sim<'_>, node: usize) {
        self.disks[node].fault(None);
        self.disks[node].restart();
        sim.bounce(self.machines[node].node.address);
    }

    /// The disk of a node that is down loses some of what was not synced.
    fn cut_power(&mut self, node: usize) {
        let (kept, keeps_mark) = (self.rng.below(4), self.rng.chance(50));
        let kept = usize::try_from(kept).unwrap_or_default();
        if self.disks[node].power_cut(kept, keeps_mark) > 0 {
            self.count("power cut that lost writes");
        }
    }

    fn break_links(&self, sim: &Sim<'_>, fault: &Fault) {
        self.link(sim, fault, false);
        self.history.note(&format!("begins: {}", self.told(fault)));
    }

    fn city_of(&self, node: usize) -> &str {
        &self.machines[node].node.config.node.city
    }

    /// A city's nodes, and all others.
    fn city(&self, city: &str) -> (Vec<usize>, Vec<usize>) {
        let machines = (0..self.machines.len()).filter(|it| !self.switched_off.contains(it));
        machines.partition(|node| self.city_of(*node) == city)
    }

    fn others(&self, node: usize) -> Vec<usize> {
        (0..self.machines.len()).filter(|other| *other != node).collect()
    }

    fn told(&self, fault: &Fault) -> String {
        match fault {
            Fault::Down(nodes) => format!("{} down", self.name(nodes)),
            Fault::Parted(one, other) => format!("{} | {}", self.name(one), self.name(other)),
            Fault::Deaf(from, to) => format!("{} -x-> {}", self.name(from), self.name(to)),
            Fault::Distant(one, other) => {
                format!("{} ... {}", self.name(&[*one]), self.name(&[*other]))
            }
            Fault::HeldBack(node) => format!("{} is held back", self.name(&[*node])),
            Fault::HeldLink(one, other) => {
                format!("{} =/= {}", self.name(&[*one]), self.name(&[*other]))
            }
            Fault::Narrow(node) => format!("{LARGE_LOST} around {}", self.name(&[*node])),
            Fault::SlowDisk(node) => format!("slow disk of {}", self.name(&[*node])),
            Fault::Ledgers(nodes) => format!("damaged ledger of {}", self.name(nodes)),
            Fault::Clocks(nodes) | Fault::Slew(nodes, _) => {
                let by_ms = nodes.first().map_or(0, |node| self.machines[*node].clock.get());
                format!("{} is {by_ms} ms ahead", self.name(nodes))
            }
        }
    }

    fn end(&mut self, sim: &mut Sim<'_>, fault: Fault) {
        let told = format!("ends: {}", self.told(&fault));
        self.history.note(&told);
        self.link(sim, &fault, true);
        for (_, other) in &self.under_way {
            self.link(sim, other, false);
        }
        match fault {
            Fault::Down(nodes) => {
                for node in nodes {
                    self.start(sim, node);
                }
            }
            Fault::SlowDisk(node) => self.disks[node].fault(None),
            Fault::Ledgers(nodes) => self.reveal_ledger_damage(sim, &nodes),
            Fault::Clocks(nodes) | Fault::Slew(nodes, _) => {
                nodes.iter().for_each(|node| self.machines[*node].clock.set(0));
                if self.healed {
                    self.history.clocks_are_right();
                }
            }
            Fault::Parted(..)
            | Fault::Deaf(..)
            | Fault::Distant(..)
            | Fault::HeldBack(_)
            | Fault::HeldLink(..)
            | Fault::Narrow(_) => {}
        }
    }
}
