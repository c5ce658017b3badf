//! A whole cluster, its clients and the exchange in one process, on one thread, decided
//! by one seed: the nodes' real services, consensus and ledger, on simulated networks,
//! clocks, chance and log disks.
//!
//! [`run`] forms a cluster, lets clients work while faults come and go, heals
//! everything, waits until all agree, and compares what was answered and what is left
//! with the naive model. The same seed gives the same trace, byte by byte.

mod committed;
mod durable;
mod faults;
mod machine;
mod many;
mod plan;
mod put_back;
mod verdicts;
mod world;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::panic::resume_unwind;
use std::rc::Rc;
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, anyhow};
use futures::future::try_join_all;
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::model::Rng;
use serde::{Deserialize, Serialize};

use crate::check::{self, Reference};
use crate::history::History;
use crate::workload::{Finale, Load, Seat, Site, Stage, accepted_commands, workers};
use durable::Durable;
pub use faults::SEPARABLE;
use faults::{FAULTS, Nemesis};
use machine::Machine;
pub use many::{Totals, run_many};
pub use plan::Ground;
use plan::{Node, Tuning, address_of};
pub use verdicts::{Verdict, check_verdict};
use world::World;

/// When every simulation begins: 2021-12-16, 08:00 in Beijing.
const BEGINS_MS: u64 = 1_639_612_800_000;
/// Trading days until then whose closes are fresh enough for a loan.
const DATES: [&str; 8] = [
    "2021-12-07",
    "2021-12-08",
    "2021-12-09",
    "2021-12-10",
    "2021-12-13",
    "2021-12-14",
    "2021-12-15",
    "2021-12-16",
];
/// One-way time between the cities.
const DISTANCE: Duration = Duration::from_millis(6);
const TICK: Duration = Duration::from_millis(1);
/// Clients work and faults come for so long, at least and at most.
const SAFETY_MS: (u64, u64) = (2_000, 6_000);
/// As much as a process's first thread has.
const STACK_BYTES: usize = 8 << 20;
/// After it everything is whole, and all must agree within this.
const LIVENESS: Duration = Duration::from_secs(60);

/// What a simulation did.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Report {
    /// Simulated time.
    pub simulated: Duration,
    /// Commands, trades and answers that were compared.
    pub operations: u64,
    /// How many led, one after the other.
    pub leaders: u64,
    /// Answers that clients got, and what became of those that they did not.
    pub answers: BTreeMap<String, u64>,
    /// How often each command of the workload was accepted.
    pub accepted: BTreeMap<String, u64>,
    /// Faults that bit, by kind.
    pub faults: BTreeMap<String, u64>,
    /// Faults that struck during a procedure, by pair.
    pub pairs: BTreeMap<String, u64>,
    /// Everything that happened, in order.
    #[serde(skip)]
    pub trace: Vec<String>,
}

/// Layouts take turns by seed.
fn layout_of(seed: u64) -> Layout {
    match seed % 4 {
        0 | 1 => Layout::DualCity,
        2 => Layout::Witnessed,
        _ => Layout::SingleCity,
    }
}

/// Returns whether a seed ends with a failover or an upgrade.
#[must_use]
pub fn has_finale(seed: u64) -> bool {
    seed % 8 == 5 || seed % 16 == 4
}

/// Two groups of clients take turns, because every client makes a simulation slower. The parity of
/// the seed's bits gives both groups every layout.
fn has_emissions(seed: u64) -> bool {
    !seed.count_ones().is_multiple_of(2)
}

/// Works on a thread whose clock goes by the simulation alone: for [`run`], and for what it
/// finds on its thread.
///
/// # Errors
/// Those of the work, or when no thread can be started.
pub fn on_its_clock<T: Send>(work: impl FnOnce() -> anyhow::Result<T> + Send) -> anyhow::Result<T> {
    thread::scope(|scope| {
        // `clock.c` knows it by this name.
        let named = thread::Builder::new().name("simulation".to_owned()).stack_size(STACK_BYTES);
        let worker = named.spawn_scoped(scope, work)?;
        worker.join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

/// Replaces this thread's network, clocks, disks and randomness with a simulated world. Dropping the
/// returned guard restores the real environment.
fn install_world(history: &Rc<History>, random_seed: u64) -> (Rc<World>, GivenBack) {
    registry_client::seed_random_bytes(Some(random_seed));
    let world = Rc::new(World::new(history.clone()));
    registry_node::simulate(Some(world.clone()));
    registry_node::simulate_disks(Some(world.clone()));
    (world, GivenBack)
}

/// Runs one seed. The same seed does the same again within [`on_its_clock`].
///
/// # Errors
/// What the registry did wrong, or what did not come to an end.
pub fn run(ground: &Ground, seed: u64) -> anyhow::Result<Report> {
    let mut rng = Rng::new(seed);
    let layout = layout_of(seed);
    // Some never take a snapshot, some take many; some wait long for a quorum or a leader.
    let tuning = Tuning {
        snapshot_log_bytes: 5_000 << rng.below(8),
        request_timeout_ms: 200 << rng.below(6),
        heartbeat_interval_ms: 50 << rng.below(3),
    };
    let mut nodes = ground.nodes(layout, &tuning)?;
    let founders = nodes.len();
    let learner = (seed % 8 == 1).then(|| ground.add_learner(&mut nodes, &mut rng)).transpose()?;
    let (new_nodes, new_city) =
        if seed % 16 == 5 { ground.new_city(&nodes)? } else { Default::default() };
    let finale = has_finale(seed).then_some(match seed % 16 {
        5 => Finale::Return(new_city),
        13 => Finale::Split { loses_recovery_city: seed % 32 == 29 },
        _ => Finale::Upgrade,
    });
    let is_upgrade = matches!(finale, Some(Finale::Upgrade));
    for node in nodes.iter_mut().filter(|_| is_upgrade) {
        node.config.rules_known -= 1;
    }
    // The simulation tells its time only to who is in it.
    let between_steps = Rc::new(Cell::new(Duration::ZERO));
    let elapsed = between_steps.clone();
    let clock = Box::new(move || turmoil::sim_elapsed().unwrap_or(elapsed.get()));
    let history = Rc::new(History::new(clock, i64::try_from(BEGINS_MS)?, ground.tells));
    let (world, _thread) = install_world(&history, rng.bits());

    let (shortest, longest) = SAFETY_MS;
    let load = Load {
        dates: DATES.map(str::to_owned).to_vec(),
        day_lasts: Duration::from_millis(300 + rng.below(1_200)),
        chunks: 1 + rng.below(4),
        chunk_trades: 1 + rng.below(800),
        singles: 4,
        lasts: Duration::from_millis(shortest + rng.below(longest - shortest)),
        finale,
        learner,
        has_offsets_and_locks: !has_emissions(seed),
        has_emissions_and_insurers: has_emissions(seed),
        is_upgrade,
    };
    let mut sim = turmoil::Builder::new()
        .rng_seed(rng.bits())
        .epoch(UNIX_EPOCH + Duration::from_millis(BEGINS_MS))
        .tick_duration(TICK)
        .simulation_duration(load.lasts + LIVENESS)
        .min_message_latency(Duration::from_micros(100))
        .max_message_latency(Duration::from_millis(1))
        .tcp_capacity(4_096)
        .enable_random_order()
        .build();
    let machines: Vec<Machine> =
        nodes.iter().map(|node| Machine::new(node, &world, &history)).collect();
    machines.iter().cloned().for_each(|machine| machine.join(&mut sim));
    let stage = Rc::new(Stage::default());
    people(&mut sim, ground, &nodes[..founders], &load, rng.bits(), &history, &stage)?;

    let chance = Rng::new(rng.bits());
    let disks: Vec<_> = machines.iter().map(Machine::disk).collect();
    let spares: Vec<_> = new_nodes.iter().map(|it| Machine::new(it, &world, &history)).collect();
    let new_disks = spares.iter().map(Machine::disk).collect();
    let durable =
        Durable::new(layout, &nodes, &disks, new_disks, &load, history.clone(), stage.clone());
    let left_out = ground.left_out.clone();
    let mut nemesis =
        Nemesis::new(chance, machines, spares, disks, history.clone(), stage.clone(), left_out);
    let outcome = loop {
        between_steps.set(sim.elapsed());
        let acted = nemesis.act(&mut sim);
        world.waiting().into_iter().for_each(|node| sim.bounce(node));
        if let Err(error) = acted.and_then(|()| durable.check()) {
            break Err(error);
        }
        match sim.step() {
            Ok(true) => break Ok(()),
            Ok(false) => {}
            Err(error) => break Err(Stopped::cause(error)),
        }
    };
    let simulated = sim.elapsed();
    drop(sim);
    let exported = ground.exports_to.as_ref().map(|to| history.export(to, &format!("seed-{seed}")));
    let checked = outcome.and_then(|()| {
        committed::check_ended(&history, &nemesis.twins())?;
        nemesis.check_refills()?;
        committed::check_fenced(&history, nemesis.put_back())?;
        let log = committed::log(nemesis.logs()?)?;
        // What is wrong with the nodes is not to be wrong with what they are compared with.
        #[cfg(feature = "planted")]
        registry_ledger::planted::plant(None);
        let reference = if is_upgrade { Reference::Ledger } else { Reference::ModelAndLedger };
        check::check(&history, &log, reference)
    });
    let named = |counts: BTreeMap<&str, u64>| {
        counts.into_iter().map(|(name, count)| (name.to_owned(), count)).collect()
    };
    let operations = checked.with_context(|| {
        let trace = history.trace();
        let last = trace[trace.len().saturating_sub(30)..].join("\n");
        format!("seed {seed}, {layout:?}; the last of it:\n{last}")
    })?;
    exported.transpose()?;
    Ok(Report {
        simulated,
        operations,
        leaders: history.leaders(),
        answers: named(history.answers()),
        accepted: accepted_commands(&history),
        faults: named(nemesis.faults()),
        pairs: nemesis.pairs(),
        trace: history.trace(),
    })
}

/// Puts everybody who asks into the simulated network, and the cities where they belong.
fn people(
    sim: &mut turmoil::Sim<'_>,
    ground: &Ground,
    nodes: &[Node],
    load: &Load,
    seed: u64,
    history: &Rc<History>,
    stage: &Rc<Stage>,
) -> anyhow::Result<()> {
    let seats = nodes.iter().map(|node| Seat {
        name: node.config.node.name.clone(),
        city: node.config.node.city.clone(),
        endpoint: node.client_address(),
    });
    let dialler = Some(world::dialler());
    let site = Site { pki: ground.pki(), nodes: seats.collect(), dialler };
    let mut addresses: Vec<_> =
        nodes.iter().map(|node| (node.address, node.config.node.city.clone())).collect();
    addresses.extend(load.learner.iter().map(|it| (address_of(it.node_id), it.seat.city.clone())));
    let mut works: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    for worker in workers(&site, load, seed, history, stage, LIVENESS)? {
        works.entry(worker.city).or_default().push(worker.work);
    }
    // One machine in each city for all of them: every machine costs time at every tick.
    for (city, works) in works {
        let name = format!("people-{city}");
        sim.client(name.as_str(), async {
            try_join_all(works).await.map(drop).map_err(|error| Stopped(error).into())
        });
        addresses.push((sim.lookup(name), city.to_owned()));
    }
    for (one, city) in &addresses {
        for (other, other_city) in &addresses {
            if city != other_city {
                sim.set_link_latency(*one, *other, DISTANCE);
            }
        }
    }
    Ok(())
}

/// Why somebody who asks could not go on, as it comes through the simulation.
#[derive(Debug)]
struct Stopped(anyhow::Error);

impl Stopped {
    fn cause(error: Box<dyn std::error::Error>) -> anyhow::Error {
        error.downcast::<Self>().map_or_else(|other| anyhow!("{other}"), |stopped| stopped.0)
    }
}

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#}", self.0)
    }
}

impl std::error::Error for Stopped {}

/// Takes the thread back from the simulation, however it ends.
struct GivenBack;

impl Drop for GivenBack {
    fn drop(&mut self) {
        registry_node::simulate(None);
        registry_node::simulate_disks(None);
        registry_client::seed_random_bytes(None);
    }
}
