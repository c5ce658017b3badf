//! The processes of a running cluster: starting and stopping them, and the resources they used.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail};
use registry_client::proto::{BootstrapReply, GetStatusReply};
use registry_pki as pki;

use super::config::NodeConfig;
use super::plan::{ClusterPlan, PlannedNode};
use super::process::{Managed, TAIL_HEADING, find_binary, tail};
use super::procfs::ProcessUsage;
use super::states::Watcher;
use crate::beijing;
use crate::link::{LinkEmulator, routes_between};
use crate::wait::eventually;

/// Time for every process of a cluster to answer after it was started.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for a node to end when asked to.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for all members to join, and for the first rules.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(120);
/// Log lines shown of each node when something fails.
const TAIL_LINES: usize = 15;

/// Node processes and the link between their cities; all stopped on drop.
#[derive(Debug)]
pub struct Cluster {
    nodes: BTreeMap<u64, Node>,
    links: Option<LinkEmulator>,
    binary: PathBuf,
    plan: ClusterPlan,
    /// How far the clock of each node that is started is ahead of the machine's clock.
    clock_offset_ms: i64,
    pub(super) watcher: Watcher,
}

#[derive(Debug)]
pub(super) struct Node {
    pub(super) planned: PlannedNode,
    pub(super) process: Option<Managed>,
    /// By processes of this node that have ended.
    used_before: ProcessUsage,
}

fn this_build() -> anyhow::Result<PathBuf> {
    find_binary("registry-node", "REGISTRY_NODE_BIN")
}

/// Returns how far a clock that shows this time is ahead of the machine's clock.
fn clock_offset_ms(time_ms: Option<i64>) -> i64 {
    time_ms.map_or(0, |time_ms| time_ms - beijing::now().0)
}

impl Cluster {
    /// Makes the certificates, starts the links in this process (none for a
    /// layout that has none) and every node, and waits until all answer.
    ///
    /// # Errors
    /// When a process does not start or does not answer in time; the message
    /// ends with the tail of its log.
    pub async fn start(plan: ClusterPlan, rtt: Duration) -> anyhow::Result<Self> {
        let configs: Vec<NodeConfig> = plan.configs().cloned().collect();
        let links = LinkEmulator::start(routes_between(&configs)?, rtt).await?;
        Self::start_with(plan, Some(links)).await
    }

    /// The same over links that another process emulates.
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start_without_links(plan: ClusterPlan) -> anyhow::Result<Self> {
        Self::start_with(plan, None).await
    }

    /// Starts a cluster whose certificates already exist. Each node has its own CA files in
    /// `nodes/NAME` of the PKI folder, as `registryctl pki accept` installs them.
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start_certified(mut plan: ClusterPlan, rtt: Duration) -> anyhow::Result<Self> {
        for node in &mut plan.nodes {
            let tls = &mut node.config.tls;
            tls.client_ca = tls.client_cert.replace("client.pem", "client-ca.pem");
            tls.peer_ca = tls.peer_cert.replace("peer.pem", "peer-ca.pem");
            node.write()?;
        }
        let configs: Vec<NodeConfig> = plan.configs().cloned().collect();
        let links = LinkEmulator::start(routes_between(&configs)?, rtt).await?;
        Self::start_nodes(plan, Some(links)).await
    }

    async fn start_with(plan: ClusterPlan, links: Option<LinkEmulator>) -> anyhow::Result<Self> {
        let mut certified = pki::Layout::dual_city();
        let named = |node: &PlannedNode| (node.config.node.id, node.config.node.name.clone());
        certified.nodes = plan.nodes.iter().map(named).collect();
        pki::init(&plan.pki_dir(), &certified).context("making the certificates")?;
        Self::start_nodes(plan, links).await
    }

    async fn start_nodes(plan: ClusterPlan, links: Option<LinkEmulator>) -> anyhow::Result<Self> {
        let binary = match &plan.program {
            Some(program) => program.clone(),
            None => this_build()?,
        };
        let nodes = plan.nodes.iter().map(|planned| {
            let node = Node {
                planned: planned.clone(),
                process: None,
                used_before: ProcessUsage::default(),
            };
            (planned.config.node.id, node)
        });
        let (nodes, watcher) = (nodes.collect(), Watcher::default());
        let clock_offset_ms = clock_offset_ms(plan.start_time_ms);
        let mut cluster = Self { nodes, links, binary, plan, clock_offset_ms, watcher };
        cluster.start_all(&cluster.node_ids()).await?;
        Ok(cluster)
    }

    /// Starts a cluster, bootstraps it, and waits until it has a leader and every node has applied
    /// the bootstrap.
    ///
    /// # Errors
    /// As [`Cluster::start`]; or when the bootstrap is refused or no leader is found.
    pub async fn start_bootstrapped(plan: ClusterPlan, rtt: Duration) -> anyhow::Result<Self> {
        let cluster = Self::start(plan, rtt).await?;
        cluster.bootstrap().await?;
        cluster.leader().await?;
        cluster.agreed_state(BOOTSTRAP_TIMEOUT).await?;
        Ok(cluster)
    }

    /// Forms the cluster of the configured layout.
    ///
    /// # Errors
    /// When no node accepts.
    pub async fn bootstrap(&self) -> anyhow::Result<BootstrapReply> {
        let formed = self.operator()?.with_timeout(BOOTSTRAP_TIMEOUT).bootstrap("").await;
        self.with_logs(formed.context("bootstrap"))
    }

    /// Starts nodes as this program from now on; as this build's when none is named.
    ///
    /// # Errors
    /// When that is not there.
    pub fn run_by(&mut self, program: Option<&Path>) -> anyhow::Result<()> {
        self.binary = program.map_or_else(this_build, |program| Ok(program.to_owned()))?;
        Ok(())
    }

    /// SIGKILL.
    ///
    /// # Errors
    /// When the node does not run.
    pub fn kill(&mut self, id: u64) -> anyhow::Result<()> {
        let node = self.node_mut(id)?;
        let mut process = node.process.take().with_context(|| format!("node {id} does not run"))?;
        node.used_before = node.used_before.and(process.kill()?);
        Ok(())
    }

    /// SIGTERM, and waits for a clean end.
    ///
    /// # Errors
    /// When the node does not run, does not end in time, or ends with an error.
    pub async fn stop(&mut self, id: u64) -> anyhow::Result<()> {
        let node = self.node_mut(id)?;
        let mut process = node.process.take().with_context(|| format!("node {id} does not run"))?;
        node.used_before = node.used_before.and(process.terminate(STOP_TIMEOUT).await?);
        Ok(())
    }

    /// Stops every node that runs, all at once.
    ///
    /// # Errors
    /// When one does not end in time or ends with an error.
    pub async fn stop_all(&mut self) -> anyhow::Result<()> {
        let stopping = self.nodes.values_mut().filter_map(|node| {
            let mut process = node.process.take()?;
            Some(async move {
                node.used_before = node.used_before.and(process.terminate(STOP_TIMEOUT).await?);
                anyhow::Ok(())
            })
        });
        futures::future::try_join_all(stopping).await?;
        Ok(())
    }

    /// Starts these nodes together, and waits until all of them answer.
    ///
    /// # Errors
    /// When a node is already running, or does not answer in time.
    pub async fn start_all(&mut self, ids: &[u64]) -> anyhow::Result<()> {
        ids.iter().try_for_each(|id| self.launch_with(*id, &[]))?;
        for id in ids {
            self.answering(*id, START_TIMEOUT).await?;
        }
        Ok(())
    }

    /// Restarts the running nodes with clocks that show this time, or with the machine's clock for
    /// `None`. Nodes that start later get the same offset, so no node finds its clock wrong. TLS
    /// certificates are checked against the machine's clock, and stay valid.
    ///
    /// # Errors
    /// When a node does not end, or does not answer in time.
    pub async fn restart_at(&mut self, time_ms: impl Into<Option<i64>>) -> anyhow::Result<()> {
        let running: Vec<u64> = self.running().collect();
        self.stop_all().await?;
        self.clock_offset_ms = clock_offset_ms(time_ms.into());
        self.start_all(&running).await
    }

    /// Waits until a node has ended by itself, without an error.
    ///
    /// # Errors
    /// When it does not run, does not end in time, or ends with an error.
    pub async fn ended(&mut self, id: u64, timeout: Duration) -> anyhow::Result<()> {
        let node = self.node_mut(id)?;
        let mut process = node.process.take().with_context(|| format!("node {id} does not run"))?;
        let what = format!("node {id} to end");
        let status = eventually(&what, timeout, || {
            let exited = process.exited();
            async move { exited }
        });
        let status = status.await?;
        if !status.success() {
            bail!("node {id} ended with {status}");
        }
        Ok(())
    }

    /// Waits until a node has ended by itself and answers its exit code.
    ///
    /// # Errors
    /// When it does not run, does not end in time, or was ended by a signal.
    pub async fn exit_code(&mut self, id: u64, timeout: Duration) -> anyhow::Result<i32> {
        let node = self.node_mut(id)?;
        let process = node.process.as_mut().with_context(|| format!("node {id} does not run"))?;
        let what = format!("node {id} to end");
        let status = eventually(&what, timeout, || {
            let exited = process.exited();
            async move { exited }
        });
        let status = status.await;
        let status = self.with_logs(status)?;
        self.node_mut(id)?.process = None;
        status.code().with_context(|| format!("node {id} ended with {status}"))
    }

    /// How a node's process ended by itself, if it did; the node is down from then on.
    ///
    /// # Errors
    /// When it does not run, or the system refuses the question.
    pub fn exited(&mut self, id: u64) -> anyhow::Result<Option<ExitStatus>> {
        let node = self.node_mut(id)?;
        let process = node.process.as_mut().with_context(|| format!("node {id} does not run"))?;
        let exited = process.exited()?;
        if exited.is_some() {
            node.used_before = node.used_before.and(process.usage());
            node.process = None;
        }
        Ok(exited)
    }

    /// The folder of a node's data.
    ///
    /// # Errors
    /// When there is no such node.
    pub fn data_dir(&self, id: u64) -> anyhow::Result<PathBuf> {
        Ok(self.plan.work_dir.join(&self.node(id)?.planned.config.node.data_dir))
    }

    /// What a node has logged since its first start.
    ///
    /// # Errors
    /// When there is no such node, or its log cannot be read.
    pub fn log(&self, id: u64) -> anyhow::Result<String> {
        let path = self.log_path(&self.node(id)?.planned.config);
        fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))
    }

    /// The process that is a node.
    ///
    /// # Errors
    /// When the node does not run.
    pub fn pid(&self, id: u64) -> anyhow::Result<u32> {
        Ok(self.process(id)?.pid())
    }

    /// SIGSTOP: connections stay, nothing answers.
    ///
    /// # Errors
    /// When the node does not run.
    pub fn pause(&self, id: u64) -> anyhow::Result<()> {
        self.process(id)?.pause()
    }

    /// SIGCONT.
    ///
    /// # Errors
    /// When the node does not run.
    pub fn resume(&self, id: u64) -> anyhow::Result<()> {
        self.process(id)?.resume()
    }

    /// Starts a node that is down, with more arguments, and does not wait.
    ///
    /// # Errors
    /// When it runs.
    pub fn launch_with(&mut self, id: u64, more: &[&str]) -> anyhow::Result<()> {
        let node = self.node(id)?;
        if node.process.is_some() {
            bail!("node {id} runs already");
        }
        let config = &node.planned.config;
        let path = node.planned.config_path.to_string_lossy().into_owned();
        let log = self.log_path(config);
        let offset = format!("--clock-offset-ms={}", self.clock_offset_ms);
        let mut arguments = [&["--config", &path], more].concat();
        arguments.extend((self.clock_offset_ms != 0).then_some(offset.as_str()));
        let work_dir = &self.plan.work_dir;
        let process = Managed::start(&config.node.name, &self.binary, &arguments, work_dir, &log)?;
        self.node_mut(id)?.process = Some(process);
        Ok(())
    }

    /// Starts a node that is down and waits until it answers.
    ///
    /// # Errors
    /// When it runs, or does not answer in time.
    pub async fn restart(&mut self, id: u64) -> anyhow::Result<GetStatusReply> {
        self.restart_within(id, START_TIMEOUT).await
    }

    /// The same with a deadline of the caller's.
    ///
    /// # Errors
    /// When it runs, or does not answer in time.
    pub async fn restart_within(
        &mut self,
        id: u64,
        timeout: Duration,
    ) -> anyhow::Result<GetStatusReply> {
        self.launch_with(id, &[])?;
        self.answering(id, timeout).await
    }

    /// Stops a node, starts it with more arguments, and waits until it responds.
    ///
    /// # Errors
    /// When the node does not run, does not end, or does not respond in time.
    pub async fn relaunch_with(
        &mut self,
        id: u64,
        more: &[&str],
    ) -> anyhow::Result<GetStatusReply> {
        self.stop(id).await?;
        self.launch_with(id, more)?;
        self.answering(id, START_TIMEOUT).await
    }

    /// Removes the data of a node that is down.
    ///
    /// # Errors
    /// When it runs, or the folder cannot be removed.
    pub fn wipe(&mut self, id: u64) -> anyhow::Result<()> {
        let node = self.node(id)?;
        if node.process.is_some() {
            bail!("node {id} runs: stop it before its data is removed");
        }
        let data = self.data_dir(id)?;
        fs::remove_dir_all(&data).with_context(|| format!("removing {}", data.display()))
    }

    /// The emulated links, when they run in this process.
    ///
    /// # Errors
    /// When they do not.
    pub fn links(&self) -> anyhow::Result<&LinkEmulator> {
        self.links.as_ref().context("the links run in another process")
    }

    /// The plan this was started from.
    #[must_use]
    pub fn plan(&self) -> &ClusterPlan {
        &self.plan
    }

    /// All nodes that the cluster is formed with, running or not.
    #[must_use]
    pub fn node_ids(&self) -> Vec<u64> {
        self.first_nodes().map(|(id, _)| *id).collect()
    }

    /// Those of a city, running or not.
    #[must_use]
    pub fn nodes_in(&self, city: &str) -> Vec<u64> {
        let nodes = self.first_nodes().filter(|(_, node)| node.planned.config.node.city == city);
        nodes.map(|(id, _)| *id).collect()
    }

    fn first_nodes(&self) -> impl Iterator<Item = (&u64, &Node)> {
        self.nodes.iter().filter(|(_, node)| !node.planned.spare)
    }

    /// What a node, also a spare one, is told.
    ///
    /// # Errors
    /// When there is no such node.
    pub fn config(&self, id: u64) -> anyhow::Result<&NodeConfig> {
        Ok(&self.node(id)?.planned.config)
    }

    /// Where a node answers clients.
    ///
    /// # Errors
    /// When there is no such node.
    pub fn endpoint(&self, id: u64) -> anyhow::Result<String> {
        Ok(self.node(id)?.planned.config.node.client_listen.to_string())
    }

    /// What each node has used so far, ended processes included.
    #[must_use]
    pub fn usage(&self) -> BTreeMap<u64, ProcessUsage> {
        let used = self.nodes.iter().map(|(id, node)| {
            let now = node.process.as_ref().map(Managed::usage).unwrap_or_default();
            (*id, node.used_before.and(now))
        });
        used.collect()
    }

    /// Adds the ends of all nodes' logs to an error that has none yet.
    ///
    /// # Errors
    /// The outcome's own, with more to read.
    pub fn with_logs<T>(&self, outcome: anyhow::Result<T>) -> anyhow::Result<T> {
        outcome.map_err(|error| {
            let message = format!("{error:#}");
            if message.contains(TAIL_HEADING) {
                return error;
            }
            let logs = self
                .nodes
                .values()
                .map(|node| tail(&self.log_path(&node.planned.config), TAIL_LINES));
            anyhow!("{message}\n{}", logs.collect::<String>())
        })
    }

    /// Name and process id of every node that runs.
    #[must_use]
    pub fn processes(&self) -> Vec<(String, u32)> {
        let running = self.nodes.values().filter_map(|node| {
            Some((node.planned.config.node.name.clone(), node.process.as_ref()?.pid()))
        });
        running.collect()
    }

    /// Lets every node, and its data, outlive this process.
    pub fn detach(mut self) {
        self.plan.ports = None;
        for process in self.nodes.values_mut().filter_map(|node| node.process.take()) {
            process.detach();
        }
    }

    /// Nodes whose process has not been stopped or killed.
    pub fn running(&self) -> impl Iterator<Item = u64> {
        self.nodes.iter().filter(|(_, node)| node.process.is_some()).map(|(id, _)| *id)
    }

    /// Waits until a node answers its status; gives up early when it has exited.
    ///
    /// # Errors
    /// When it does not run, has ended, or does not answer in time.
    pub async fn answering(
        &mut self,
        id: u64,
        timeout: Duration,
    ) -> anyhow::Result<GetStatusReply> {
        let operator = self.watching()?;
        let endpoint = self.endpoint(id)?;
        let log = self.log_path(&self.node(id)?.planned.config);
        let process = self
            .node_mut(id)?
            .process
            .as_mut()
            .with_context(|| format!("node {id} does not run"))?;
        let what = format!("node {id} to answer");
        let answered = eventually(&what, timeout, || {
            let exited = process.exited();
            let (operator, endpoint) = (&operator, &endpoint);
            async move {
                if let Some(status) = exited? {
                    return Ok(Some(Err(anyhow::anyhow!("node {id} ended with {status}"))));
                }
                Ok(Some(Ok(operator.status(endpoint, 0).await?)))
            }
        });
        let answered = answered.await.and_then(|answer| answer);
        answered.map_err(|error| anyhow!("{error:#}\n{}", tail(&log, TAIL_LINES)))
    }

    fn log_path(&self, config: &NodeConfig) -> PathBuf {
        log_path(&self.plan.work_dir, &config.node.name)
    }

    fn process(&self, id: u64) -> anyhow::Result<&Managed> {
        self.node(id)?.process.as_ref().with_context(|| format!("node {id} does not run"))
    }

    pub(super) fn node(&self, id: u64) -> anyhow::Result<&Node> {
        self.nodes.get(&id).with_context(|| format!("no node {id}"))
    }

    pub(super) fn node_mut(&mut self, id: u64) -> anyhow::Result<&mut Node> {
        self.nodes.get_mut(&id).with_context(|| format!("no node {id}"))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for node in self.nodes.values_mut() {
            // Dropping a process kills it and waits for its end.
            node.process = None;
        }
        if self.plan.is_disposable() {
            for node in self.nodes.values() {
                let data = self.plan.work_dir.join(&node.planned.config.node.data_dir);
                // What cannot be removed now goes when the test runs again.
                let _ = fs::remove_dir_all(data);
            }
        }
    }
}

/// Where a process of a cluster logs.
#[must_use]
pub(crate) fn log_path(work_dir: &Path, name: &str) -> PathBuf {
    work_dir.join("logs").join(format!("{name}.log"))
}
