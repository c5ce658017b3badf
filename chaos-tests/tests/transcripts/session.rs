//! Executes the steps of a transcript or a scenario on real nodes.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use registry_chaos_tests::ccer::{ReferenceRegistry, item};
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, RaftSection, find_binary};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use crate::call::{Call, Kind};
use crate::pattern::Detail;
use crate::transcript::Outcome;
use crate::variables::{Variables, plain};
use crate::{grpc, stored_data};

pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);
/// Nodes that a transcript can start and admit.
const SPARE_NODES: [(u64, &str, &str); 2] = [(14, "sh-4", "shanghai"), (24, "wh-4", "wuhan")];

/// The programs that a session runs.
pub(crate) struct Programs {
    node: PathBuf,
    registryctl: PathBuf,
}

impl Programs {
    pub(crate) fn of_this_build() -> anyhow::Result<Self> {
        let node = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
        Ok(Self { node, registryctl: find_binary("registryctl", "REGISTRYCTL_BIN")? })
    }

    pub(crate) fn in_directory(directory: &Path) -> Self {
        Self { node: directory.join("registry-node"), registryctl: directory.join("registryctl") }
    }
}

/// A command's outcome, and the texts from which the outcome was read.
#[derive(Default)]
pub(crate) struct Response {
    pub(crate) outcome: Outcome,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

pub(crate) struct Session {
    pub(crate) cluster: Cluster,
    programs: Programs,
    pub(crate) variables: Variables,
    pub(crate) offsets_registry: ReferenceRegistry,
    called_methods: BTreeSet<String>,
}

impl Session {
    /// Starts six nodes, and plans two spare nodes.
    pub(crate) async fn start(name: &str, programs: Programs) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, Layout::DualCity, RaftSection::keep_leader)?;
        Self::start_on(plan.with_spares(&SPARE_NODES)?, programs).await
    }

    /// Starts the nodes of a plan, without a bootstrap.
    pub(crate) async fn start_on(plan: ClusterPlan, programs: Programs) -> anyhow::Result<Self> {
        let plan = plan.with_metrics()?.run_by(&programs.node);
        let offsets_registry = ReferenceRegistry::start(1)?;
        let mut variables = Variables::default();
        variables.set("ccer", &offsets_registry.address());
        variables.set("node-program", &programs.node.display());
        for node in plan.configs().map(|config| &config.node) {
            variables.set(&format!("client-{}", node.id), &node.client_listen);
            variables.set(&format!("peer-{}", node.id), &node.peer_listen);
            variables.set(&format!("port-{}", node.id), &node.client_listen.port());
        }
        let cluster = Cluster::start(plan, Duration::ZERO).await?;
        let called_methods = BTreeSet::new();
        Ok(Self { cluster, programs, variables, offsets_registry, called_methods })
    }

    /// Runs a command, and returns its outcome and how much of the outcome is to be recorded.
    pub(crate) async fn run(&mut self, command: &str) -> anyhow::Result<(Outcome, Detail)> {
        let call = Call::parse(&self.variables.expand(command)?)?;
        let outcome = match &call.until {
            None => self.call(&call).await?.outcome,
            Some((pointer, wanted)) => {
                let reached = eventually(command, TIMEOUT, || async {
                    let outcome = self.call(&call).await?.outcome;
                    let found = match outcome.output.first() {
                        _ if pointer == "exit" => Some(outcome.exit_code.to_string()),
                        output => output.and_then(|value| value.pointer(pointer)).map(plain),
                    };
                    ensure!(found.as_ref() == Some(wanted), "{outcome:?}");
                    Ok(Some(outcome))
                });
                reached.await?
            }
        };
        outcome.output.iter().for_each(|value| self.variables.remember(value));
        Ok((outcome, call.detail))
    }

    pub(crate) async fn direct(&mut self, directive: &str, content: &str) -> anyhow::Result<()> {
        match directive.split(' ').collect::<Vec<_>>()[..] {
            ["file", name] => {
                let path = self.cluster.plan().work_dir().join(name);
                fs::write(path, self.variables.expand(content)?)?;
            }
            ["let", name, ref words @ ..] => {
                let value = self.variables.expand(&words.join(" "))?;
                self.variables.set(name, &value);
            }
            ["clock", time] => self.restart_at(time).await?,
            ["restart"] => {
                self.collect_called_methods().await?;
                let running: Vec<u64> = self.cluster.running().collect();
                self.cluster.stop_all().await?;
                self.cluster.start_all(&running).await?;
                self.cluster.leader().await?;
            }
            ["start", id] => self.cluster.start_all(&[id.parse()?]).await?,
            ["kill", id] => {
                self.collect_called_methods().await?;
                self.cluster.kill(id.parse()?)?;
            }
            // Only a recording stores its data.
            ["store", ..] => {}
            ["unpack", archive] => stored_data::unpack(&mut self.cluster, archive).await?,
            ["settle"] => self.settle().await?,
            ["offset", reference, account, tonnes] => {
                let offset = item(reference, account.parse()?, "2025-03-06", tonnes.parse()?);
                self.offsets_registry.books().buy_and_freeze(offset)?;
            }
            _ => bail!("unknown directive"),
        }
        Ok(())
    }

    /// Waits until no change of voters is in progress and all nodes have the same state.
    async fn settle(&self) -> anyhow::Result<()> {
        eventually("the voters to be as commanded", TIMEOUT, || async {
            let topology = self.cluster.leader().await?.topology.context("no topology")?;
            let is_returning = topology.one_city.is_some_and(|city| city.returning);
            Ok((topology.commanded == topology.in_force && !is_returning).then_some(()))
        })
        .await?;
        self.cluster.agreed_state(TIMEOUT).await.map(drop)
    }

    /// The gRPC methods that the nodes have counted so far.
    pub(crate) async fn collect_called_methods(&mut self) -> anyhow::Result<&BTreeSet<String>> {
        for id in self.cluster.running().collect::<Vec<_>>() {
            if self.cluster.exited(id)?.is_some() {
                continue;
            }
            let metrics = self.cluster.metrics(id).await?;
            let methods = metrics.keys().filter_map(|series| {
                series
                    .strip_prefix("request_duration_seconds_count{method=\"")?
                    .strip_suffix("\"}")?
                    .rsplit('/')
                    .next()
            });
            self.called_methods.extend(methods.map(str::to_owned));
        }
        Ok(&self.called_methods)
    }

    /// Restarts all nodes with clocks that show this time, so no outcome depends on today's date.
    async fn restart_at(&mut self, time: &str) -> anyhow::Result<()> {
        self.collect_called_methods().await?;
        let time_ms = parse_time(&self.variables.expand(time)?)?;
        self.cluster.restart_at(time_ms).await?;
        let first = self.cluster.running().next().context("no node runs")?;
        if self.cluster.answering(first, TIMEOUT).await?.last_log_index > 0 {
            self.cluster.leader().await?;
        }
        Ok(())
    }

    /// Runs a command once, and does not change the variables.
    pub(crate) async fn call(&self, call: &Call) -> anyhow::Result<Response> {
        tokio::time::timeout(TIMEOUT, self.execute(call))
            .await
            .context("the command did not end")?
    }

    async fn execute(&self, call: &Call) -> anyhow::Result<Response> {
        if call.kind == Kind::Grpc {
            let outcome = grpc::call(&self.cluster, &call.user, &call.arguments).await?;
            return Ok(Response { outcome, ..Response::default() });
        }
        // The nodes' operators accept every policy that a script proposes.
        if let Some(words) = call.arguments.windows(3).find(|it| it[..2] == ["policy", "set"])
            && let Ok(policy) = std::fs::read_to_string(self.cluster.path_argument(&words[2]))
        {
            registry_chaos_tests::proving::accept_policy(&self.cluster.plan().pki_dir(), &policy)?;
        }
        let mut command = Command::new(&self.programs.registryctl);
        command.current_dir(self.cluster.plan().work_dir()).stdin(Stdio::null()).kill_on_drop(true);
        if !call.arguments.iter().any(|word| word.split('=').next() == Some("--output")) {
            command.args(["--output", "json"]);
        }
        // Scenarios look for sentences, which must not be wrapped.
        command.args(&call.arguments).env("COLUMNS", "10000");
        command.env("REGISTRYCTL_CONFIG", "contexts.toml");
        command.env("XDG_STATE_HOME", self.cluster.path_argument("state"));
        if call.user != "-" {
            command.env("REGISTRY_ENDPOINTS", self.cluster.plan().endpoints().join(","));
            command.env("REGISTRY_IDENTITY", format!("pki/{}", call.user));
        }
        if call.kind == Kind::Feed {
            let mut child = command.stdout(Stdio::piped()).spawn()?;
            let output = BufReader::new(child.stdout.take().context("a pipe")?);
            let line = output.lines().next_line().await?.context("the feed ended")?;
            let outcome = Outcome { output: json_values(line.as_bytes()), ..Outcome::default() };
            return Ok(Response { outcome, stdout: line, ..Response::default() });
        }
        let done = command.output().await?;
        let work_dir = self.cluster.plan().work_dir().display().to_string();
        let stdout = String::from_utf8(done.stdout)?.replace(&work_dir, "WORK");
        let is_error = |value: &Value| value.get("message").is_some();
        let outcome = Outcome {
            exit_code: done.status.code().context("ended by a signal")?,
            output: json_values(stdout.as_bytes()),
            error: json_values(&done.stderr).into_iter().rfind(is_error),
        };
        Ok(Response { outcome, stdout, stderr: String::from_utf8_lossy(&done.stderr).into_owned() })
    }
}

/// Parses a time in RFC 3339 or in Unix milliseconds. `now`, the machine's clock, is `None`.
pub(crate) fn parse_time(text: &str) -> anyhow::Result<Option<i64>> {
    Ok(match (text, text.parse()) {
        ("now", _) => None,
        (_, Ok(time_ms)) => Some(time_ms),
        _ => Some(OffsetDateTime::parse(text, &Rfc3339)?.unix_timestamp() * 1_000),
    })
}

/// The JSON values at the start of a stream.
fn json_values(bytes: &[u8]) -> Vec<Value> {
    serde_json::Deserializer::from_slice(bytes).into_iter().map_while(Result::ok).collect()
}
