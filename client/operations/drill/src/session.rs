//! The observations of all runs on one cluster, in the form that reports store. Times are in
//! milliseconds since the start of the session.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use registry_client::hex;
use registry_cluster::probe::{ContestLog, ProbeLog, Sample, Stalls, impatient};
use registry_cluster::{common_log_index, comparable};
use registry_support::clock::now_ms;
use registry_wording::text;
use serde::Serialize;

use crate::alerts::{AlertOptions, AlertReport};
use crate::conditions::load_average;
use crate::drills::Drill;
use crate::phases::Phases;
use crate::rehearsal::{Measured, PATIENCE, Rehearsal};
use crate::running::Running;
use crate::settings;
use crate::target::{Node, Target};
use crate::traffic::TrafficLine;
use crate::watch::{ALARM, Change};

/// The width of the time buckets in which samples are counted.
pub(super) const BUCKET_MS: u64 = 100;
/// Minimum length of a gap between writes for it to be listed in the report.
const NOTABLE_GAP: Duration = Duration::from_millis(250);
/// Maximum number of failed requests per probe whose errors are listed in the report.
const MAX_LISTED_FAILURES: usize = 10;
/// Delay between queries for the state digests.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Debug, Serialize)]
pub struct Session {
    pub began_at_ms: i64,
    pub(super) lasted_ms: u64,
    pub steps: Vec<Step>,
    pub(super) measured: Vec<Interruption>,
    pub(super) phases: Vec<Phases>,
    pub(super) traffic: TrafficLine,
    pub nodes: Vec<NodeLine>,
    pub probes: Vec<ProbeLine>,
    pub(super) contest: ContestLine,
    /// The state digest of every node that is a member at the end of the session, all at the same
    /// log index.
    pub digests: Vec<NodeDigest>,
    pub rpo_entries: usize,
    /// The number of log entries written during the session, by any client.
    pub(super) log_entries: u64,
    /// The load averages of the machine that runs the drill, at the start and at the end.
    pub(super) load_averages: [String; 2],
    pub alerts: AlertReport,
    pub failures: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
pub struct Step {
    pub at_ms: u64,
    pub what: String,
}

/// The service interruption that was measured during an event.
#[derive(Clone, Debug, Serialize)]
pub struct Interruption {
    pub event: &'static str,
    pub(super) from_ms: u64,
    pub(super) until_ms: u64,
    /// The longest time that any probe went without a successful write or read. For a restore, this
    /// is the duration of the restore.
    pub rto_ms: u64,
    /// `rto_ms`, excluding the time during which the machine itself was stalled. The limits apply
    /// to this value.
    pub(super) rto_own_ms: u64,
    /// The time for which the machine was stalled between `from_ms` and `until_ms`.
    pub(super) machine_stalled_ms: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct NodeLine {
    pub id: u64,
    pub name: String,
    pub city: String,
    pub changes: Vec<StateChange>,
}

#[derive(Clone, Debug, Serialize)]
pub struct StateChange {
    pub at_ms: u64,
    pub state: &'static str,
    pub more: String,
}

#[derive(Clone, Debug, Serialize)]
pub struct ProbeLine {
    /// The city whose nodes the probe tries first.
    pub city: String,
    pub account_id: u64,
    pub acknowledged: usize,
    pub reads: usize,
    pub failed: usize,
    /// The writes that were acknowledged and later found missing.
    pub lost: Vec<String>,
    /// The periods without an acknowledged write, as start and end times.
    pub(super) gaps_ms: Vec<(u64, u64)>,
    /// One tuple per 100 ms bucket: its start time, and its writes, reads and failed requests.
    pub answered: Vec<(u64, u32, u32, u32)>,
}

#[derive(Clone, Debug, Serialize)]
pub struct ContestLine {
    pub(super) by_several: usize,
    pub(super) granted_once: usize,
    pub(super) granted_twice: usize,
    pub(super) sides: Vec<SideLine>,
}

#[derive(Clone, Debug, Serialize)]
pub struct SideLine {
    pub city: String,
    /// The time of each request, and whether it was accepted.
    pub asked: Vec<(u64, bool)>,
}

#[derive(Clone, Debug, Serialize)]
pub struct NodeDigest {
    pub node: String,
    pub log_index: u64,
    pub(super) state_sha256: String,
    /// The version of the node's binary.
    pub version: String,
    /// The rules version in force on the node.
    pub rules_version: u32,
}

/// What all sessions of one command share.
pub struct Setting<'a> {
    pub reports: &'a Path,
    pub alerts: &'a AlertOptions,
    /// Shows a step to the operator.
    pub note: fn(&str),
    /// Becomes true when the operator interrupts the command.
    pub stop: tokio::sync::watch::Receiver<bool>,
}

/// Runs the drill until a run fails, and returns that failure. The sample business spans the first
/// run's fault.
async fn run_all(drill: Drill, rehearsal: &mut Rehearsal, runs: u32) -> Option<String> {
    for run in 1..=runs {
        let ran = async {
            if run == 1 && drill != Drill::Restore {
                rehearsal.business("begin").await?;
                rehearsal.has_open_business = true;
            }
            drill.run(rehearsal).await
        };
        if let Err(error) = ran.await {
            return Some(text!("run {run}: {error:#}"));
        }
    }
    None
}

impl Session {
    /// Runs the drill `runs` times and returns the observations, whether it passed, failed or was
    /// interrupted.
    pub async fn rehearsed(
        drill: Drill,
        target: Target,
        runs: u32,
        of: &Setting<'_>,
    ) -> Result<Self> {
        let Setting { reports, alerts, note, .. } = *of;
        let run_id = &format!("drill-{}", now_ms());
        let before = InitialReadings {
            began_at_ms: now_ms(),
            load_average: load_average(),
            last_log_index: last_log_index(&target).await?,
        };
        let mut rehearsal = Rehearsal::begin(target, run_id, alerts, note).await?;
        let settings_before = rehearsal.record().await?;
        let _running = Running::start(drill, &rehearsal, reports);
        let mut failures = Vec::new();
        let mut stop = of.stop.clone();
        let failure = tokio::select! {
            failure = Box::pin(run_all(drill, &mut rehearsal, runs)) => failure,
            Ok(_) = stop.wait_for(|stop| *stop) => Some("the drill was interrupted".to_owned()),
        };
        if let Some(failure) = failure {
            rehearsal.note(text!("failed: {failure}"));
            failures.push(failure);
            if let Err(error) = rehearsal.target.undo().await {
                failures.push(text!("undoing the drill's changes: {error:#}"));
            }
        }
        if let (Ok(recorder), true) = (&mut rehearsal.recorder, failures.is_empty()) {
            recorder.observe_end(&rehearsal.target).await;
        }
        rehearsal.watch.wait_for_fresh_poll().await?;
        match rehearsal.record().await {
            Ok(after) => failures.extend(settings::changes(&settings_before, &after)),
            Err(error) => failures.push(format!("{error:#}")),
        }
        let lasted = rehearsal.began.elapsed();
        Self::ended(rehearsal, before, lasted, failures, reports, alerts).await
    }

    pub(super) fn ended_at_ms(&self) -> i64 {
        self.began_at_ms.saturating_add_unsigned(self.lasted_ms)
    }

    async fn ended(
        rehearsal: Rehearsal,
        before: InitialReadings,
        lasted: Duration,
        mut failures: Vec<String>,
        reports: &Path,
        alerts: &AlertOptions,
    ) -> Result<Self> {
        let Rehearsal {
            target,
            watch,
            probes,
            contest,
            machine,
            began,
            steps,
            measured,
            beside,
            recorder,
            run_id,
            print,
            traffic,
            ..
        } = rehearsal;
        let contest = contest.stop().await;
        let (load_averages, stalls) = ([before.load_average, load_average()], machine.stalls());
        let mut logs = Vec::new();
        for (probe, city) in probes.into_iter().zip(target.cities()) {
            logs.push((
                city,
                probe.stop().await.context("a probe (the drill's test client) ended abnormally")?,
            ));
        }
        let changes = watch.stop().await?;
        let last_log_index = last_log_index(&target).await?;
        let mut lines = Vec::new();
        let mut lost_positions = BTreeSet::new();
        for (city, log) in &logs {
            let mut line = ProbeLine::of(city, log, began);
            match presence(&target, log).await {
                Ok(found) => {
                    line.lost = found.lost;
                    lost_positions.extend(found.lost_positions);
                }
                Err(error) => failures.push(text!(
                    "could not check that all writes acknowledged to the probe in {city} are \
                     present: {error:#}"
                )),
            }
            let told = log.failures();
            failures
                .extend(told.iter().take(MAX_LISTED_FAILURES).map(|why| format!("{city}: {why}")));
            lines.push(line);
        }
        let traffic = traffic.finish(began).await.unwrap_or_else(|error| {
            failures.push(text!("following the clients' bookings: {error:#}"));
            TrafficLine::default()
        });
        let digests = match digests(&target).await {
            Ok(digests) => digests,
            Err(error) => {
                failures.push(text!("comparing the nodes' states: {error:#}"));
                Vec::new()
            }
        };
        let mut nodes = node_lines(&target.nodes, &changes, began);
        for (other, changes) in &beside {
            let lines = node_lines(&other.nodes, changes, began).into_iter();
            let named = |line: NodeLine| {
                let name = format!("{} {}", other.name, line.name);
                NodeLine { name, ..line }
            };
            nodes.extend(lines.map(named));
        }
        // Evaluate the alerts last, so that `promtool` does not compete with the nodes for CPU time
        // during a measurement.
        let alerts = alerts.evaluate(recorder, reports, &run_id, &mut failures).await;
        if let Some(what) = alerts.warning() {
            print(&what);
            steps.send_modify(|steps| steps.push(Step { at_ms: ms(lasted), what }));
        }
        let logs: Vec<&ProbeLog> = logs.iter().map(|(_, log)| log).collect();
        let interruptions: Vec<_> =
            measured.iter().map(|of| interruption(of, &logs, &stalls, began)).collect();
        Ok(Self {
            began_at_ms: before.began_at_ms,
            lasted_ms: ms(lasted),
            steps: steps.send_replace(Vec::new()),
            phases: (measured.iter().zip(&interruptions))
                .filter_map(|(of, it)| Phases::of(of, it.rto_ms, &changes, &lines, began))
                .collect(),
            measured: interruptions,
            traffic,
            nodes,
            probes: lines,
            contest: ContestLine::of(&contest, began),
            digests,
            rpo_entries: lost_positions.len(),
            log_entries: last_log_index.saturating_sub(before.last_log_index),
            load_averages,
            alerts,
            failures,
        })
    }
}

/// The values recorded at the start of the drill.
struct InitialReadings {
    began_at_ms: i64,
    load_average: String,
    last_log_index: u64,
}

/// Returns the highest last log index of any node, or 0 if no node responds.
async fn last_log_index(target: &Target) -> Result<u64> {
    let nodes = target.watcher()?.statuses(0).await;
    Ok(comparable(&nodes).into_iter().map(|of| of.last_log_index).max().unwrap_or(0))
}

async fn presence(target: &Target, log: &ProbeLog) -> Result<registry_cluster::probe::Presence> {
    let endpoints = target.nodes.iter().map(|node| node.endpoint.clone()).collect();
    let registry = impatient(target.officer()?, endpoints, PATIENCE)?;
    Ok(log.presence(&registry).await?)
}

fn interruption(
    of: &Measured,
    logs: &[&ProbeLog],
    stalls: &Stalls,
    began: Instant,
) -> Interruption {
    let Measured { from, until, .. } = *of;
    let longest = |stalls: &Stalls| match of.whole {
        true => until.saturating_duration_since(from).saturating_sub(stalls.within(from, until)),
        false => {
            let each = logs.iter().map(|log| log.interruption_within(from, until, stalls));
            each.max().unwrap_or_default()
        }
    };
    Interruption {
        event: of.name,
        from_ms: since(began, from),
        until_ms: since(began, until),
        rto_ms: ms(longest(&Stalls::default())),
        rto_own_ms: ms(longest(stalls)),
        machine_stalled_ms: ms(stalls.within(from, until)),
    }
}

fn node_lines(nodes: &[Node], changes: &[Change], began: Instant) -> Vec<NodeLine> {
    let line = |(place, node): (usize, &Node)| NodeLine {
        changes: changes
            .iter()
            .filter(|change| change.node == place && change.state != ALARM)
            .map(|change| StateChange {
                at_ms: since(began, change.at),
                state: change.state,
                more: change.more.clone(),
            })
            .collect(),
        ..NodeLine::of(node)
    };
    nodes.iter().enumerate().map(line).collect()
}

impl NodeLine {
    /// Creates the node's entry in the report, with no state changes yet.
    pub fn of(node: &Node) -> Self {
        Self { id: node.id, name: node.name.clone(), city: node.city.clone(), changes: Vec::new() }
    }
}

impl ProbeLine {
    fn of(city: &str, log: &ProbeLog, began: Instant) -> Self {
        let mut buckets: BTreeMap<u64, (u32, u32, u32)> = BTreeMap::new();
        let mut count = |samples: &[Sample], reads: bool| {
            for sample in samples {
                let at = since(began, sample.ended) / BUCKET_MS * BUCKET_MS;
                let bucket = buckets.entry(at).or_default();
                match &sample.outcome {
                    Err(_) => bucket.2 += 1,
                    Ok(_) if reads => bucket.1 += 1,
                    Ok(_) => bucket.0 += 1,
                }
            }
        };
        count(&log.writes, false);
        count(&log.reads, true);
        let gaps = log.write_gaps(NOTABLE_GAP).into_iter();
        Self {
            city: city.to_owned(),
            account_id: log.account.account_id,
            acknowledged: log.acknowledged(),
            reads: log.reads.iter().filter(|sample| sample.outcome.is_ok()).count(),
            failed: log.failures().len(),
            lost: Vec::new(),
            gaps_ms: gaps.map(|(from, until)| (since(began, from), since(began, until))).collect(),
            answered: buckets
                .into_iter()
                .map(|(at, (writes, reads, failed))| (at, writes, reads, failed))
                .collect(),
        }
    }
}

impl ContestLine {
    fn of(log: &ContestLog, began: Instant) -> Self {
        let counted = log.counted();
        let side = |(city, asked): &(String, BTreeMap<u64, Sample>)| SideLine {
            city: city.clone(),
            asked: asked
                .values()
                .map(|sample| (since(began, sample.began), sample.outcome.is_ok()))
                .collect(),
        };
        Self {
            by_several: counted.by_several,
            granted_once: counted.granted_once,
            granted_twice: counted.granted_twice,
            sides: log.sides.iter().map(side).collect(),
        }
    }
}

/// Polls until every member reports its state digest at the same log index.
async fn digests(target: &Target) -> Result<Vec<NodeDigest>> {
    let operator = target.watcher()?;
    let deadline = Instant::now() + PATIENCE;
    loop {
        let log_index = common_log_index(&operator.statuses_of_all(0).await);
        let nodes = operator.statuses_of_all(log_index).await;
        let digests: Vec<NodeDigest> = comparable(&nodes)
            .into_iter()
            .map(|of| NodeDigest {
                node: of.node_name.clone(),
                log_index,
                state_sha256: hex(&of.digest_at_index),
                version: of.version.clone(),
                rules_version: of.topology.as_ref().map_or(0, |record| record.rules_version),
            })
            .collect();
        if log_index > 0 && digests.iter().all(|of| !of.state_sha256.is_empty()) {
            return Ok(digests);
        }
        let missing = digests.iter().filter(|of| of.state_sha256.is_empty());
        let missing: Vec<&str> = missing.map(|of| of.node.as_str()).collect();
        ensure!(
            Instant::now() < deadline,
            text!(
                "these nodes have not retained their state digest for log index {log_index}: {}",
                missing.join(", ")
            )
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

pub(super) fn since(began: Instant, at: Instant) -> u64 {
    ms(at.saturating_duration_since(began))
}

fn ms(of: Duration) -> u64 {
    u64::try_from(of.as_millis()).unwrap_or(u64::MAX)
}
