//! A drill in progress: the actions on the target, and the probes and monitors that observe them.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use registry_client::proto::{GetStatusReply, Topology};
use registry_client::{NodeStatus, RegistryClient};
use registry_cluster::preflight::CAUGHT_UP_ENTRIES;
use registry_cluster::probe::{Contest, Probe, StallMonitor, bound_to, impatient};
use registry_wording::text;
use serde_json::Value;
use tokio::sync::watch;

use crate::alerts::{AlertOptions, Recorder, Situation};
use crate::operators::PERSON_TIMEOUT;
use crate::session::{Step, since};
use crate::target::{Node, Target};
use crate::traffic::Traffic;
use crate::watch::{Change, Watch, leader};

/// Default timeout for any condition that a drill waits for.
pub(super) const PATIENCE: Duration = Duration::from_secs(60);
/// Timeout for one call of a probe, including its retries. It is long enough that no probe gives up
/// before the drill has restored the service.
const PROBE_PATIENCE: Duration = Duration::from_secs(120);
/// Timeout for a client that is restricted to the nodes of one city.
const SINGLE_CITY_CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of writes that each probe must complete to show that the service is available.
const SOME_WRITES: usize = 20;

/// The state of a drill in progress, shared by all of its runs on one cluster.
pub struct Rehearsal {
    pub target: Target,
    pub watch: Watch,
    pub probes: Vec<Probe>,
    pub(super) contest: Contest,
    /// The recorder of the nodes' metrics, or the reason why they are not available.
    pub(super) recorder: Result<Recorder>,
    /// The monitor that detects stalls of the machine that runs the drill.
    pub(super) machine: StallMonitor,
    pub began: Instant,
    pub steps: watch::Sender<Vec<Step>>,
    pub(super) measured: Vec<Measured>,
    /// The observer of the other clients' bookings.
    pub(super) traffic: Traffic,
    /// When the fault of the next measurement was injected.
    pub(super) faulted: Option<Instant>,
    /// When the operators decided to act on that fault.
    pub(super) decided: Option<Instant>,
    /// Whether the sample business has begun, and must be finished after the next measurement.
    pub(super) has_open_business: bool,
    /// Additional clusters that the drill created, with the state changes of their nodes.
    pub(super) beside: Vec<(Target, Vec<Change>)>,
    /// The prefix of every request id, unique to this run.
    pub run_id: String,
    /// Shows a step to the operator.
    pub print: fn(&str),
}

/// An event of a drill, such as a switchover, and the period in which its service interruption is
/// measured.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Measured {
    pub name: &'static str,
    pub from: Instant,
    pub until: Instant,
    /// Whether the entire period from `from` to `until` counts as the service interruption.
    /// Otherwise only the longest gap between two responses counts.
    pub whole: bool,
    pub faulted: Option<Instant>,
    pub decided: Option<Instant>,
}

impl Rehearsal {
    /// Starts the probes and monitors.
    pub async fn begin(
        target: Target,
        run_id: &str,
        alerts: &AlertOptions,
        print: fn(&str),
    ) -> Result<Self> {
        let recorder = Recorder::start(&target, alerts).await;
        // A local cluster stores its data in the target file's directory. For a remote cluster,
        // that directory may be read-only.
        let machine = StallMonitor::start(&target.folder)
            .or_else(|_| StallMonitor::start(&std::env::temp_dir()))
            .context("starting to monitor this machine for stalls")?;
        let watch = Watch::start(&target)?;
        let cities: Vec<String> = target.cities().into_iter().take(2).collect();
        let mut probes = Vec::new();
        let mut sides = Vec::new();
        // The probes must outlast an outage during which a person approves the failover.
        let approval = if target.has_second_operator() { Duration::ZERO } else { PERSON_TIMEOUT };
        for (number, city) in cities.iter().enumerate() {
            let registry = impatient(
                target.officer()?,
                target.endpoints_from(city),
                PROBE_PATIENCE + approval,
            )?;
            let name = format!("{run_id}-{city}");
            probes.push(Probe::start(registry, &name, target.account(number)));
            sides.push((city.clone(), bound(&target, city)?));
        }
        let contest = Contest::start(sides, &format!("{run_id}-both"), target.account(2));
        let traffic = Traffic::observe(&target).await?;
        let began = Instant::now();
        Ok(Self {
            target,
            watch,
            probes,
            contest,
            recorder,
            machine,
            began,
            steps: watch::Sender::default(),
            measured: vec![],
            traffic,
            faulted: None,
            decided: None,
            has_open_business: false,
            beside: vec![],
            run_id: run_id.to_owned(),
            print,
        })
    }

    /// Records a step for the report and prints it.
    pub fn note(&mut self, what: impl Into<String>) {
        let (at_ms, what) = (since(self.began, Instant::now()), what.into());
        let since = Duration::from_millis(at_ms).as_secs_f64();
        (self.print)(&text!("at {} s: {what}", format!("{since:.3}")));
        self.steps.send_modify(|steps| steps.push(Step { at_ms, what }));
    }

    /// Waits until the cluster is healthy and the probes have completed more writes.
    ///
    /// Healthy means that every member responds, follows the same leader, has caught up, and has
    /// the membership that the layout requires.
    pub(super) async fn whole(&self) -> Result<()> {
        let members: Vec<u64> = self.target.members().map(|node| node.id).collect();
        self.watch.wait_for_fresh_poll().await?;
        // A restarted node can be only a few entries behind although the leader has not reconnected
        // to it. As for `cluster can-stop`, each node must therefore receive the newest entry.
        let newest = self.leader().await?.last_log_index;
        let whole = |statuses: &[NodeStatus]| {
            let leader = leader(statuses)?;
            let fit = |id: &u64| {
                let answers = statuses.iter().filter_map(|node| node.status.as_ref().ok());
                answers.filter(|status| status.node_id == *id).any(|status| {
                    status.leader_id == leader.node_id
                        && status.membership_as_layout
                        && status.last_log_index >= newest
                        && status.applied_log_index + CAUGHT_UP_ENTRIES >= leader.last_log_index
                })
            };
            members.iter().all(fit).then_some(())
        };
        self.watch
            .until("every node to respond and to catch up with the log", PATIENCE, whole)
            .await?;
        self.some_writes().await
    }

    pub(super) async fn some_writes(&self) -> Result<()> {
        for probe in &self.probes {
            let wrote = probe.more(SOME_WRITES, PROBE_PATIENCE).await;
            ensure!(
                wrote,
                text!(
                    "fewer than {SOME_WRITES} writes were acknowledged within {PROBE_PATIENCE:?}"
                )
            );
        }
        Ok(())
    }

    /// Ends a measurement that began at `from`, once writes show that the service is available.
    pub(super) async fn measured(&mut self, name: &'static str, from: Instant) -> Result<()> {
        self.some_writes().await?;
        let (until, faulted, decided) = (Instant::now(), self.faulted.take(), self.decided.take());
        self.measured.push(Measured { name, from, until, whole: false, faulted, decided });
        match std::mem::take(&mut self.has_open_business) {
            true => self.business("finish").await,
            false => Ok(()),
        }
    }

    /// Runs a stage of the target's sample business, and records what it reports.
    pub(super) async fn business(&mut self, stage: &str) -> Result<()> {
        for line in self.target.business(stage).await? {
            self.note(line);
        }
        Ok(())
    }

    /// Keeps the present fault until the nodes' metrics show it, so that the alert rules can be
    /// evaluated against them. Returns immediately if the metrics are not available.
    pub async fn observe(&mut self, situation: &'static Situation) {
        if let Ok(recorder) = &mut self.recorder {
            recorder.observe(situation).await;
        }
    }

    /// Moves the leader to a city without changing the preferred city.
    pub(super) async fn switch_over(&mut self, city: &str) -> Result<()> {
        let moved = self.typed(&["failover", "switchover", "--to", city, "--for-now"]).await?;
        let term = moved["term"].as_u64().unwrap_or(u64::MAX);
        // If the other city is preferred, the leadership may have returned there already.
        let leader = self.next_leader(|leader| leader.city == city || leader.term > term).await?;
        self.note(text!("the leader is now {} in {}", leader.node_name, leader.city));
        Ok(())
    }

    /// Records the entire time since `from` as the duration of an event.
    pub(super) fn took(&mut self, name: &'static str, from: Instant) {
        self.measured.push(Measured {
            name,
            from,
            until: Instant::now(),
            whole: true,
            faulted: None,
            decided: None,
        });
    }

    pub async fn leader(&self) -> Result<GetStatusReply> {
        self.watch.until("the cluster to elect a leader", PATIENCE, leader).await
    }

    /// Returns a follower, preferably one in the leader's city.
    pub(super) async fn follower(&self) -> Result<Node> {
        let leader = self.leader().await?;
        let near = self.target.members_in(&leader.city).into_iter();
        let mut followers = near.chain(self.target.members()).filter(|of| of.id != leader.node_id);
        followers.next().context("the cluster has no follower")
    }

    /// Waits for a leader that satisfies `wanted` and is not located at the witness site.
    pub(super) async fn next_leader(
        &self,
        wanted: impl Fn(&GetStatusReply) -> bool,
    ) -> Result<GetStatusReply> {
        let witness = witness(self.record().await?);
        let fits = |of: &GetStatusReply| wanted(of) && of.city != witness;
        let found = |statuses: &[NodeStatus]| leader(statuses).filter(fits);
        self.watch.until("a new leader to be elected", PATIENCE, found).await
    }

    /// Returns the cluster topology that the ledger records.
    pub async fn record(&self) -> Result<Topology> {
        let newest = |statuses: &[NodeStatus]| {
            let answers = statuses.iter().filter_map(|node| node.status.as_ref().ok());
            let newest = answers.max_by_key(|of| (of.recovery_epoch, of.applied_log_index))?;
            newest.topology.clone()
        };
        self.watch.until("a node to report the cluster topology", PATIENCE, newest).await
    }

    /// Returns the main city other than `city`. A witness site is never returned.
    pub(super) async fn other_city(&self, city: &str) -> Result<String> {
        let record = self.record().await?;
        let others = record.cities.into_iter().filter(|of| of.city != city && !of.is_witness);
        others.map(|of| of.city).next().context("the cluster has no second main city")
    }

    /// Waits until the node's own status satisfies `wanted`. `what` describes the condition for the
    /// timeout message.
    pub(super) async fn wait_for_status(
        &self,
        node: &Node,
        what: &str,
        wanted: impl Fn(&GetStatusReply) -> bool,
    ) -> Result<()> {
        let said = |statuses: &[NodeStatus]| {
            let own = statuses.iter().find(|of| of.endpoint == node.endpoint)?;
            own.status.as_ref().ok().filter(|status| wanted(status)).map(|_| ())
        };
        self.watch.until(what, PATIENCE, said).await
    }

    /// Waits until the leader's alarm `code` is active or, if `there` is false, cleared. Records
    /// this as a step.
    pub(super) async fn wait_for_alarm(&mut self, code: &str, there: bool) -> Result<()> {
        let told = |statuses: &[NodeStatus]| {
            let leader = leader(statuses)?;
            (has_alarm(&leader, code) == there).then_some(leader.node_name)
        };
        let what = match there {
            true => text!("the leader to raise the alarm {code}"),
            false => text!("the leader to clear the alarm {code}"),
        };
        let name = self.watch.until(&what, PATIENCE, told).await?;
        self.note(match there {
            true => text!("the leader {name} raises the alarm {code}"),
            false => text!("the leader {name} has cleared the alarm {code}"),
        });
        Ok(())
    }

    pub async fn kill(&mut self, nodes: &[Node]) -> Result<()> {
        self.note(text!("killed {}", names(nodes)));
        self.target.kill(nodes).await?;
        self.down(nodes).await
    }

    /// Kills nodes temporarily. They are started again later, even if the drill fails or is
    /// interrupted.
    pub(super) async fn kill_temporarily(&mut self, nodes: &[Node]) -> Result<()> {
        self.note(text!("killed {}", names(nodes)));
        self.faulted = Some(Instant::now());
        self.target.kill_temporarily(nodes).await?;
        self.down(nodes).await
    }

    pub(super) async fn down(&self, nodes: &[Node]) -> Result<()> {
        let ended = |statuses: &[NodeStatus]| {
            let up = |node: &Node| {
                statuses.iter().any(|of| of.endpoint == node.endpoint && of.status.is_ok())
            };
            (!statuses.is_empty() && !nodes.iter().any(up)).then_some(())
        };
        self.watch.until(&text!("{} to stop", names(nodes)), PATIENCE, ended).await
    }

    pub async fn start(&mut self, nodes: &[Node]) -> Result<()> {
        self.note(text!("started {}", names(nodes)));
        self.target.start(nodes).await?;
        let answering = |statuses: &[NodeStatus]| {
            let up = |node: &Node| {
                statuses.iter().any(|of| of.endpoint == node.endpoint && of.status.is_ok())
            };
            nodes.iter().all(up).then_some(())
        };
        self.watch.until(&text!("{} to respond", names(nodes)), PATIENCE, answering).await
    }

    /// Admits a spare node as a learner, which receives the log but does not vote.
    pub async fn admit(&mut self, node: &Node) -> Result<()> {
        let id = node.id.to_string();
        let admit = [
            "cluster",
            "admit",
            "--node-id",
            &id,
            "--name",
            &node.name,
            "--city",
            &node.city,
            "--peer-address",
            &node.peer_address,
            "--client-address",
            &node.endpoint,
        ];
        self.typed(&admit).await.map(drop)
    }

    /// Runs a `registryctl` command as the first operator.
    pub(super) async fn typed(&mut self, arguments: &[&str]) -> Result<Value> {
        self.run_command_at(0, &self.target.member_endpoints(), arguments).await
    }

    /// Runs a `registryctl` command as the given operator against the given endpoints.
    pub(super) async fn run_command_at(
        &mut self,
        operator: usize,
        endpoints: &[String],
        arguments: &[&str],
    ) -> Result<Value> {
        let target = self.target.clone();
        self.run_command_on(&target, operator, endpoints, arguments).await
    }

    /// Runs a `registryctl` command as an operator of `target`, which may be a different cluster.
    pub(super) async fn run_command_on(
        &mut self,
        target: &Target,
        operator: usize,
        endpoints: &[String],
        arguments: &[&str],
    ) -> Result<Value> {
        self.note_command(operator, arguments);
        target.registryctl(operator, endpoints, arguments, self.print).await
    }

    /// Runs one command as each of the two operators, at the same time.
    pub(super) async fn run_together(&mut self, commands: [&[&str]; 2]) -> Result<()> {
        if !self.target.has_second_operator() {
            self.ask_second(commands[1]);
            return self.typed(commands[0]).await.map(drop);
        }
        for (operator, arguments) in commands.iter().enumerate() {
            self.note_command(operator, arguments);
        }
        let endpoints = self.target.member_endpoints();
        let run = |operator| {
            self.target.registryctl(operator, &endpoints, commands[operator], self.print)
        };
        tokio::try_join!(run(0), run(1)).map(drop)
    }

    pub(super) fn note_command(&mut self, operator: usize, arguments: &[&str]) {
        self.note(text!("operator {}: registryctl {}", operator + 1, arguments.join(" ")));
    }

    /// Returns a client that calls only the nodes of one city.
    pub(super) fn bound_to(&self, city: &str) -> Result<RegistryClient> {
        bound(&self.target, city)
    }
}

fn bound(target: &Target, city: &str) -> Result<RegistryClient> {
    let endpoints = target.members_in(city).into_iter().map(|node| node.endpoint).collect();
    Ok(bound_to(target.officer()?, endpoints, SINGLE_CITY_CALL_TIMEOUT)?)
}

pub(super) fn has_alarm(status: &GetStatusReply, code: &str) -> bool {
    status.alarm_list.iter().any(|alarm| alarm.code == code)
}

fn witness(record: Topology) -> String {
    let third = record.cities.into_iter().find(|city| city.is_witness);
    third.map(|city| city.city).unwrap_or_default()
}

pub(super) fn names(nodes: &[Node]) -> String {
    nodes.iter().map(|node| node.name.as_str()).collect::<Vec<&str>>().join(", ")
}
