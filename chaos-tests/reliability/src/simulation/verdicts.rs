//! Tests the safety checks on running nodes: whenever a check says yes, the action is performed,
//! and the registry must still serve.
//!
//! A seed chooses the action and the faults that precede it. The seed also chooses how long the
//! faults last before the check, so that some checks run before any alarm is raised.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::rc::Rc;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::model::Rng;
use registry_client::proto::PreferCityRequest;
use registry_client::{Cluster, Identity, OperatorClient};
use registry_cluster::health::observe;
use registry_cluster::preflight::Planned;
use registry_cluster::recovery::survey;
use registry_node::DiskFault;
use tokio::time::sleep;

use super::machine::Machine;
use super::plan::{Ground, Tuning};
use super::{BEGINS_MS, Stopped, install_world, world};
use crate::history::History;

/// A step is longer than in the main simulation, because most of the time passes in waiting.
const TICK: Duration = Duration::from_millis(5);
const RUN_TIMEOUT: Duration = Duration::from_secs(120);
const CALL_TIMEOUT: Duration = Duration::from_secs(15);
/// Time after which every peer knows of a hung disk's alarm.
const ALARM_DELAY: Duration = Duration::from_secs(5);
const HUNG: DiskFault = DiskFault::Slow(Duration::from_secs(3_600));

/// The action that a seed checked, and whether the check allowed it.
pub type Verdict = (&'static str, bool);

/// The operator's view of the cluster, and the means to break it.
struct Trial {
    machines: Vec<Machine>,
    operators: [OperatorClient; 2],
    /// The machines to crash before the next step of the simulation.
    to_crash: Rc<RefCell<Vec<IpAddr>>>,
    /// The nodes that have a fault.
    broken: BTreeSet<u64>,
    rng: Rng,
}

/// Runs one seed. The same seed does the same again within [`on_its_clock`](super::on_its_clock).
///
/// # Errors
/// If the registry does not serve after an action that a check allowed.
pub fn check_verdict(ground: &Ground, seed: u64) -> anyhow::Result<Verdict> {
    let mut rng = Rng::new(seed);
    let tuning = Tuning {
        snapshot_log_bytes: 1 << 20,
        request_timeout_ms: 2_000,
        heartbeat_interval_ms: 200,
    };
    let nodes = ground.nodes(Layout::DualCity, &tuning)?;
    let clock = Box::new(|| turmoil::sim_elapsed().unwrap_or_default());
    let history = Rc::new(History::new(clock, i64::try_from(BEGINS_MS)?, ground.tells));
    let (world, _thread) = install_world(&history, rng.bits());
    let mut sim = turmoil::Builder::new()
        .rng_seed(rng.bits())
        .epoch(UNIX_EPOCH + Duration::from_millis(BEGINS_MS))
        .tick_duration(TICK)
        .simulation_duration(RUN_TIMEOUT)
        .max_message_latency(TICK)
        .tcp_capacity(4_096)
        .build();
    let machines: Vec<Machine> =
        nodes.iter().map(|it| Machine::new(it, &world, &history)).collect();
    machines.iter().cloned().for_each(|machine| machine.join(&mut sim));
    let (to_crash, verdict) = (Rc::<RefCell<Vec<IpAddr>>>::default(), Rc::new(RefCell::new(None)));
    let (pki, crashes, result) = (ground.pki(), to_crash.clone(), verdict.clone());
    sim.client("operators", async move {
        let operator = |user: &str| {
            let endpoints = machines.iter().map(|machine| machine.node.client_address());
            let mut cluster = Cluster::new(endpoints, Identity::from_pki(&pki, user)?);
            (cluster.dialler, cluster.call_timeout) = (Some(world::dialler()), CALL_TIMEOUT);
            anyhow::Ok(OperatorClient::new(cluster.connector()?))
        };
        let operators = [operator("operator-1")?, operator("operator-2")?];
        let trial = Trial { machines, operators, to_crash: crashes, broken: BTreeSet::new(), rng };
        result.replace(Some(trial.run(seed).await.map_err(Stopped)?));
        Ok(())
    });
    while !sim.step().map_err(Stopped::cause)? {
        to_crash.take().into_iter().for_each(|address| sim.crash(address));
        world.waiting().into_iter().for_each(|address| sim.bounce(address));
    }
    verdict.take().context("the operators did not finish")
}

impl Trial {
    async fn run(mut self, seed: u64) -> anyhow::Result<Verdict> {
        self.operators[0].bootstrap("wuhan").await.context("bootstrap")?;
        // Each node must confirm its log with its peers before a failover can prove anything.
        sleep(Duration::from_secs(1)).await;
        let verdict = match seed % 3 {
            0 => ("stop", self.stop().await?),
            1 => ("switchover", self.switch_over().await?),
            _ => ("failover", self.fail_over().await?),
        };
        if verdict.1 {
            let (action, broken) = (verdict.0, &self.broken);
            let failure = || format!("no service after the {action}, with {broken:?} broken");
            self.write().await.with_context(failure)?;
        }
        Ok(verdict)
    }

    async fn write(&self) -> anyhow::Result<()> {
        self.operators[0].prefer_city(PreferCityRequest::default()).await?;
        Ok(())
    }

    fn machine(&self, id: u64) -> anyhow::Result<&Machine> {
        self.machines.iter().find(|it| it.node.config.node.id == id).context("no such node")
    }

    fn crash(&self, id: u64) -> anyhow::Result<()> {
        self.to_crash.borrow_mut().push(self.machine(id)?.node.address);
        Ok(())
    }

    fn draw_in_wuhan(&mut self) -> u64 {
        21 + self.rng.below(3)
    }

    /// Hangs the disks of up to two nodes of Wuhan or crashes those nodes, and then tries to write.
    async fn break_nodes(&mut self, least_delay: Duration) -> anyhow::Result<()> {
        for _ in 0..=self.rng.below(2) {
            let id = self.draw_in_wuhan();
            self.broken.insert(id);
            match self.rng.chance(75) {
                true => self.machine(id)?.disk().fault(Some(HUNG)),
                false => self.crash(id)?,
            }
        }
        // The write times out if two nodes are broken.
        let _outcome = tokio::time::timeout(Duration::from_secs(1), self.write()).await;
        sleep(if self.rng.chance(50) { ALARM_DELAY } else { least_delay }).await;
        Ok(())
    }

    async fn stop(&mut self) -> anyhow::Result<bool> {
        self.break_nodes(Duration::ZERO).await?;
        let id = self.machines[usize::try_from(self.rng.below(6))?].node.config.node.id;
        let found = observe(&self.operators[0], None).await.check_stop(&BTreeSet::from([id]));
        let is_harmless = self.broken.len() == 1 && (id < 20 || self.broken.contains(&id));
        ensure!(found.is_safe() || !is_harmless, "node {id} could have stopped: {found:?}");
        if found.is_safe() {
            self.crash(id)?;
            sleep(TICK * 2).await;
        }
        Ok(found.is_safe())
    }

    async fn switch_over(&mut self) -> anyhow::Result<bool> {
        self.break_nodes(Duration::ZERO).await?;
        let checks = observe(&self.operators[0], None).await.preflight(Planned::Lead("wuhan"));
        // The test's certificates and the machine's disk have nothing to do with the simulation.
        let passes =
            checks.iter().all(|it| it.passed || ["disks", "certificates"].contains(&it.what));
        ensure!(passes || self.broken.len() > 1, "one broken node is harmless: {checks:?}");
        if passes {
            let to = self.operators[0].hand_over("wuhan", 0).await?.to_node_id;
            ensure!(!self.broken.contains(&to), "the broken node {to} became the leader");
        }
        Ok(passes)
    }

    async fn fail_over(&mut self) -> anyhow::Result<bool> {
        // A simulated disk hangs only under the log, so only its alarm can reveal it to a recovery.
        self.break_nodes(ALARM_DELAY).await?;
        [11, 12, 13].into_iter().try_for_each(|id| self.crash(id))?;
        sleep(Duration::from_secs(1)).await;
        let survey = survey(&self.operators[0], "shanghai").await?;
        let plan = match survey.plan("shanghai", false, false) {
            Ok(plan) => plan,
            Err(_) if self.broken.len() > 1 => return Ok(false),
            Err(error) => return Err(error).context("one broken survivor blocks the failover"),
        };
        ensure!(survey.proof(&plan, None).is_proven, "the plan may lose entries");
        let endpoints = plan.survivors.iter().filter_map(|it| survey.endpoint_of(it.node_id));
        for endpoint in endpoints.clone() {
            self.operators[0].rehearse_recovery(endpoint, &plan, None).await?;
            for operator in &self.operators {
                operator.approve_recovery(endpoint, &plan).await?;
            }
        }
        for endpoint in endpoints {
            self.operators[0].recover(endpoint, &plan, None).await?;
        }
        Ok(true)
    }
}
