//! Six real nodes on real disks in two cities, clients that work, and a nemesis that
//! leaves them no peace: `docs/internals/reliability.md`.
//!
//! [`run`] forms a cluster, copies and archives its log, and lets clients and the
//! nemesis work. Then everything is healed, all must agree, and what was answered and
//! what is left is compared with the naive model, as after a simulation.

mod archive;
mod bed;
mod city_loss;
mod committed_log;
#[cfg(test)]
mod committed_log_tests;
mod disk;
#[cfg(test)]
mod disk_tests;
mod disks;
mod kind;
mod links;
mod members;
mod nemesis;
mod nodes;
#[cfg(test)]
mod unit;
mod upgrade;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, bail, ensure};
use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::{
    Cluster, ClusterPlan, Layout, NodeConfig, TimeSource, repository_root,
};
use registry_chaos_tests::link::{LinkEmulator, routes_between};
use registry_chaos_tests::model::Rng;
use registry_chaos_tests::pledging::recent_trading_days;
use registry_chaos_tests::wait::asked_to_stop;
use registry_pki as pki;
use tokio::sync::{Mutex, Notify};
use tokio::task::{LocalSet, spawn_local};

use crate::check::{self, Reference};
use crate::history::{History, Operation};
use crate::report::{Processes, Span, Timeline};
use crate::workload::{Finale, Load, Seat, Site, Stage, users, workers};
use archive::Archive;
use bed::{Bed, Links};
use committed_log::{CATCH_UP_TIMEOUT, CommittedLog};
use disk::{Disk, unmount_all};
pub use kind::{Coverage, Fault, Kind};
use nemesis::Nemesis;

/// Between the cities.
const RTT: Duration = Duration::from_millis(12);
/// Machines beside the first six: the next node of a city stands there.
const SPARES: [(u64, &str, &str); 2] = [(14, "sh-4", "shanghai"), (24, "wh-4", "wuhan")];
/// Nodes of each machine, one after the other, at most.
const GENERATIONS: u64 = 60;
/// For the cluster to be formed, and for all to be answered and to agree once everything is
/// whole.
const PATIENCE: Duration = Duration::from_secs(120);
/// Closes of so many trading days are all fresh enough for a loan.
const DAYS: usize = 7;

/// Questions answered for each second that was asked for: fewer would prove little. A slow
/// machine takes longer over them.
const LEAST_ANSWERED: u64 = 200;

/// What is to be done.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Decides which faults come when; what they meet differs from run to run.
    pub seed: u64,
    /// How long clients work, at least; and until they were answered often enough.
    pub lasts: Duration,
    /// Where everything goes; emptied first.
    pub folder: PathBuf,
    /// Everything that happens goes to standard output at once.
    pub tells: bool,
    /// The `registry-node` of version 1.0.0: the nodes begin as that one and are
    /// upgraded to this build's, and no fault happens to them.
    pub upgrades: Option<PathBuf>,
}

/// What came of it.
#[derive(Debug)]
pub struct Report {
    /// From the market's opening until all agreed.
    pub lasted: Duration,
    /// Commands, trades and answers that were compared.
    pub compared: u64,
    /// Every question of a client.
    pub operations: Vec<Operation>,
    /// What was done to the cluster.
    pub coverage: Coverage,
}

impl Report {
    /// Questions answered in a second; without those that nobody answered.
    #[must_use]
    pub fn rate(&self) -> f64 {
        let answered = self.operations.iter().filter(|it| it.is_answered()).count();
        answered as f64 / self.lasted.as_secs_f64().max(1.0)
    }

    /// Whether it would have shown anything.
    ///
    /// # Errors
    /// Names the kinds of faults that never bit.
    pub fn proves_something(&self) -> anyhow::Result<()> {
        let missing = self.coverage.missing();
        ensure!(missing.is_empty(), "never bit: {}", missing.join(", "));
        Ok(())
    }

    /// This run's part of the whole report; nothing was wrong, or there would be none.
    #[must_use]
    pub fn evidence(&self) -> Processes {
        let bit = self.coverage.bit().into_iter().map(|(kind, count)| (kind.to_owned(), count));
        Processes {
            minutes: self.lasted.as_secs_f64() / 60.0,
            operations: self.operations.len() as u64,
            faults: bit.collect(),
            skipped: self.coverage.skipped.keys().map(|kind| kind.name().to_owned()).collect(),
            ..Processes::default()
        }
    }

    /// Faults and latencies.
    #[must_use]
    pub fn timeline(&self) -> Timeline {
        let spans = self.coverage.faults.iter().map(|fault| Span {
            kind: fault.kind.name().to_owned(),
            from: fault.began_at,
            to: fault.ended_at,
            bit: fault.bites > 0,
        });
        let answers =
            self.operations.iter().map(|it| (it.answered_at, it.answered_at - it.asked_at));
        Timeline { spans: spans.collect(), answers: answers.collect() }
    }
}

/// Runs a cluster under faults and compares everything.
///
/// # Errors
/// What the registry did wrong, with the last of what happened; or why it could not run.
pub fn run(settings: &Settings) -> anyhow::Result<Report> {
    let _claimed = claim(&settings.folder)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let began = Instant::now();
    let clock = Box::new(move || began.elapsed());
    let history = Rc::new(History::new(clock, beijing::now().0, settings.tells));
    let told_to_end = Cell::new(false);
    let played = async {
        tokio::select! {
            done = Box::pin(play(settings, &history)) => done,
            // Nodes and disks are not to outlive whoever brought them.
            signal = asked_to_stop()? => {
                told_to_end.set(true);
                Err(anyhow!("told to end by {signal}"))
            }
            () = tell(&history), if !settings.tells => unreachable!("it never ends"),
        }
    };
    let done = runtime.block_on(LocalSet::new().run_until(played));
    let exported = history.export(&settings.folder, "history");
    let report = done.map_err(|error| {
        if told_to_end.get() {
            return error;
        }
        let mut trace = history.trace();
        trace.retain(|line| !line.contains(" since "));
        let last = trace[trace.len().saturating_sub(60)..].join("\n");
        error.context(format!("seed {}; the last of it:\n{last}", settings.seed))
    })?;
    exported.map(|()| report)
}

/// Keeps the folder for this run for as long as the answer is kept.
fn claim(folder: &Path) -> anyhow::Result<File> {
    if let Some(parent) = folder.parent() {
        fs::create_dir_all(parent)?;
    }
    let path = folder.with_extension("lock");
    let file = File::create(&path).with_context(|| format!("writing {}", path.display()))?;
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => {
            bail!("another run works in {}: give this one another folder", folder.display())
        }
        locked => locked.with_context(|| format!("locking {}", path.display())).map(|()| file),
    }
}

/// Prints the run's progress every minute.
async fn tell(history: &History) {
    let mut interval = tokio::time::interval(Duration::from_secs(60));
    // The final comparison blocks this thread for minutes.
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    interval.tick().await;
    loop {
        interval.tick().await;
        let minutes = history.now().as_secs() / 60;
        eprintln!("{minutes} min: {} questions", history.count());
    }
}

async fn play(settings: &Settings, history: &Rc<History>) -> anyhow::Result<Report> {
    let mut rng = Rng::new(settings.seed);
    unmount_all(&settings.folder)?;
    let plan =
        ClusterPlan::variant(&repository_root(), &settings.folder, Layout::DualCity, |raft| {
            // With a short log, a node that was away often needs a snapshot.
            raft.snapshot_log_bytes = Some(1 << 20);
            raft.snapshot_keep_entries = Some(64);
            raft.lagging_log_bytes = Some(lagging_log_bytes(settings.lasts));
            // Who leads is changed on purpose only.
            if settings.upgrades.is_some() {
                raft.keep_leader();
            }
        })?;
    let plan = plan.with_spares(&SPARES)?.linked_within_cities()?.renewable(GENERATIONS)?;
    let (plan, time_source) = match &settings.upgrades {
        Some(released) => (plan.run_by(released), None),
        None => {
            let source = TimeSource::new(&settings.folder.join("time-source"))?;
            (plan.run_by(&source.node), Some(source))
        }
    };
    let configs: Vec<NodeConfig> = plan.configs().cloned().collect();
    let emulator = LinkEmulator::start(routes_between(&configs)?, RTT).await?;
    let (disks, coverage) = match settings.upgrades {
        Some(_) => Default::default(),
        None => mount_disks(&plan)?,
    };
    let cluster = Cluster::start_without_links(plan).await?;
    let pki = cluster.plan().pki_dir();
    for (role, name) in users() {
        pki::issue_user(&pki, role, &name)?;
    }
    crate::workload::certify_later_roles(&pki)?;
    let manned = RefCell::new(cluster.node_ids());
    let links = Rc::new(Links { emulator, free: Mutex::new(()), manned });
    for (_, name, _) in SPARES {
        history.ended(name, Err(anyhow!("nobody stands there yet")));
    }

    let seats = configs.iter().map(|NodeConfig { node, .. }| Seat {
        name: node.name.clone(),
        city: node.city.clone(),
        endpoint: node.client_listen.to_string(),
    });
    let site = Site { pki, nodes: seats.collect(), dialler: None };
    let load = Load {
        dates: recent_trading_days(DAYS)?,
        day_lasts: settings.lasts / (DAYS as u32 - 1),
        chunks: 20,
        chunk_trades: 500,
        singles: 24,
        lasts: settings.lasts,
        finale: settings.upgrades.is_none().then_some(Finale::Split { loses_recovery_city: false }),
        learner: None,
        has_offsets_and_locks: true,
        has_emissions_and_insurers: true,
        is_upgrade: settings.upgrades.is_some(),
    };
    let stage = Rc::new(Stage::default());
    let working: Vec<_> = workers(&site, &load, rng.bits(), history, &stage, PATIENCE)?
        .into_iter()
        .map(|worker| spawn_local(async move { worker.work.await.context(worker.name) }))
        .collect();
    let working =
        futures::future::try_join_all(working.into_iter().map(async |worker| worker.await?));

    let mut bed = Bed {
        cluster,
        links: links.clone(),
        history: history.clone(),
        rng: Rng::new(rng.bits()),
        disks,
        time_source,
    };
    let least = usize::try_from(settings.lasts.as_secs() * LEAST_ANSWERED)?;
    let nemesis = Nemesis::new(history.clone(), stage.clone(), coverage, least);
    let (seed, whole) = (rng.bits(), Notify::new());
    let under_faults = async {
        while stage.working_until().is_none() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let began_at = history.now();
        let log = CommittedLog::begin(&bed.cluster).await?;
        let operator = bed.cluster.connect_as("operator-1")?;
        let archive = Archive::begin(operator, &settings.folder.join("archive"));
        match &settings.upgrades {
            Some(released) => {
                upgrade::run(&mut bed, &stage, released, &load.dates[DAYS - 1]).await?
            }
            None => nemesis.run(&mut bed, &links, seed).await?,
        }
        history.note("everything is healed");
        whole.notify_one();
        // An archive cannot continue after a failover, so it ends before the city is lost.
        let has_failover = city_loss::next_step(&stage).await.is_some();
        let archived = archive.end(history.agreed_state().0, CATCH_UP_TIMEOUT).await?;
        let lost_at = history.now();
        city_loss::run(&mut bed, &stage, &log).await.context("failing over in both cities")?;
        let (kind, ended_at, bites) = (Kind::BothFailOver, history.now(), has_failover.into());
        let split = Fault { kind, began_at: lost_at, ended_at, bites };
        nemesis.coverage.borrow_mut().faults.extend(has_failover.then_some(split));
        anyhow::Ok((began_at, log, archived))
    };
    let too_long = async {
        whole.notified().await;
        let timeout = final_reads_timeout(history.count());
        tokio::time::sleep(timeout).await;
        timeout
    };
    let ((began_at, log, archived), _) = tokio::select! {
        done = async { futures::try_join!(under_faults, working) } => done?,
        timeout = too_long => bail!("{timeout:?} after the last fault, a client still waits or the nodes do not agree"),
    };
    let lasted = history.now() - began_at;
    bed.all_stand()?;
    bed.nobody_panicked()?;
    let log = log.end(history.agreed_state().0).await?;
    let (commands, parts) =
        (archived.iter().map(|it| it.commands.len()).sum::<usize>(), archived.len());
    history.note(&format!(
        "{} commands are compared, and {parts} archives have {commands}",
        log.len()
    ));
    archive::compare(&archived, &log)?;
    drop(archived);
    eprintln!("comparing the responses with {} commands of the log", log.len());
    let reference = if load.is_upgrade { Reference::Ledger } else { Reference::ModelAndLedger };
    let compared = check::check(history, &log, reference)?;
    let coverage = nemesis.coverage.into_inner();
    if load.is_upgrade {
        upgrade::check_result(&bed).await?;
    }
    history.note("everything is right");
    Ok(Report { lasted, compared, operations: history.operations(), coverage })
}

/// Returns how long the clients may take to finish after the last fault.
///
/// They read the whole journal twice from every node, and the journal grows with the requests. For
/// example, those reads take four minutes after 1.5 million requests, and twelve minutes are
/// allowed. That includes the failovers.
fn final_reads_timeout(request_count: usize) -> Duration {
    2 * PATIENCE + Duration::from_secs(request_count as u64 / 3_000)
}

/// Returns how much log a leader keeps for a lagging node.
///
/// A node catches up only if the leader keeps the entries that are written while the node installs
/// a snapshot. That takes longer as the ledger grows, so every four minutes of a run add 1 MiB.
fn lagging_log_bytes(run_duration: Duration) -> u64 {
    (1 + run_duration.as_secs() / 240) << 20
}

/// A disk for each machine; says what is skipped where this user or this system may not
/// have them.
fn mount_disks(plan: &ClusterPlan) -> anyhow::Result<(BTreeMap<u64, Disk>, Coverage)> {
    let lacks = match File::open("/dev/fuse") {
        _ if !rustix::process::geteuid().is_root() => "needs root".to_owned(),
        Err(error) => format!("/dev/fuse: {error}"),
        Ok(_) => String::new(),
    };
    if !lacks.is_empty() {
        let kinds = Kind::ALL.iter().filter(|kind| kind.needs_disk());
        let skipped = kinds.map(|kind| (*kind, lacks.clone())).collect();
        return Ok((BTreeMap::new(), Coverage { skipped, ..Coverage::default() }));
    }
    let mounted = plan.configs().map(|config| {
        let at = plan.work_dir().join(&config.node.data_dir);
        let host = plan.work_dir().join("disks").join(&config.node.name);
        Ok((config.node.id, Disk::mount(&at, host)?))
    });
    Ok((mounted.collect::<anyhow::Result<_>>()?, Coverage::default()))
}
