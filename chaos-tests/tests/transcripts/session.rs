//! Executes the steps of a transcript on six real nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use registry_chaos_tests::beijing;
use registry_chaos_tests::ccer::{ReferenceRegistry, item};
use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection, find_binary};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use crate::pattern::Detail;
use crate::transcript::{Outcome, released_path};

const TIMEOUT: Duration = Duration::from_secs(120);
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

pub(crate) struct Session {
    cluster: Cluster,
    programs: Programs,
    /// The value of `cluster bootstrap --rules`, if the default is not wanted.
    first_rules: Option<u32>,
    clock_offset_ms: i64,
    /// The latest value of each JSON key, for `{key}` in a later step.
    variables: BTreeMap<String, String>,
    offsets_registry: ReferenceRegistry,
    called_methods: BTreeSet<String>,
}

/// A command of a transcript: `[option]... USER ARGUMENT...`.
struct Call {
    user: String,
    arguments: Vec<String>,
    detail: Detail,
    /// Repeat the command until this JSON pointer, or `exit`, has this value.
    until: Option<(String, String)>,
    /// The command never ends, so only its first line is read.
    is_feed: bool,
}

impl Session {
    pub(crate) async fn start(
        name: &str,
        programs: Programs,
        first_rules: Option<u32>,
    ) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, Layout::DualCity, RaftSection::keep_leader)?;
        let plan = plan.with_spares(&SPARE_NODES)?.with_metrics()?.run_by(&programs.node);
        let offsets_registry = ReferenceRegistry::start(1)?;
        let mut variables = BTreeMap::from([("ccer".to_owned(), offsets_registry.address())]);
        for node in plan.configs().map(|config| &config.node) {
            variables.insert(format!("client-{}", node.id), node.client_listen.to_string());
            variables.insert(format!("peer-{}", node.id), node.peer_listen.to_string());
            variables.insert(format!("port-{}", node.id), node.client_listen.port().to_string());
        }
        variables.insert("node-program".to_owned(), programs.node.display().to_string());
        let cluster = Cluster::start(plan, Duration::ZERO).await?;
        let (clock_offset_ms, called_methods) = (0, BTreeSet::new());
        Ok(Self {
            cluster,
            programs,
            first_rules,
            clock_offset_ms,
            variables,
            offsets_registry,
            called_methods,
        })
    }

    /// Runs a command, and returns its outcome and how much of the outcome is to be recorded.
    pub(crate) async fn run(&mut self, command: &str) -> anyhow::Result<(Outcome, Detail)> {
        let call = self.parse(command)?;
        let outcome = match &call.until {
            None => tokio::time::timeout(TIMEOUT, self.call(&call)).await??,
            Some((pointer, wanted)) => {
                let reached = eventually(command, TIMEOUT, || async {
                    let outcome = self.call(&call).await?;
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
        outcome.output.iter().for_each(|value| remember(value, &mut self.variables));
        Ok((outcome, call.detail))
    }

    pub(crate) async fn direct(&mut self, directive: &str, content: &str) -> anyhow::Result<()> {
        match directive.split(' ').collect::<Vec<_>>()[..] {
            ["file", name] => {
                fs::write(self.cluster.plan().work_dir().join(name), self.expand(content)?)?;
            }
            ["clock", time] => self.restart_at(time).await?,
            ["start", id] => {
                self.launch(id.parse()?)?;
                self.cluster.answering(id.parse()?, TIMEOUT).await?;
            }
            ["kill", id] => {
                self.collect_called_methods().await?;
                self.cluster.kill(id.parse()?)?;
            }
            // Only a recording stores its data.
            ["store", ..] => {}
            ["unpack", archive] => self.unpack(archive).await?,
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

    /// Packs the nodes' data and these files. Wuhan's nodes are killed, so they must replay their
    /// logs when the data is opened.
    pub(crate) async fn store(&mut self, archive: &str, files: &[&str]) -> anyhow::Result<()> {
        self.cluster.agreed_state(TIMEOUT).await?;
        self.cluster.nodes_in("wuhan").into_iter().try_for_each(|id| self.cluster.kill(id))?;
        self.cluster.stop_all().await?;
        let directory = self.cluster.plan().work_dir();
        fs::copy(directory.join("pki/peer-ca.pem"), directory.join("stored-peer-ca.pem"))?;
        // RocksDB's text logs name this machine, and no program reads them.
        let options = ["--exclude=LOG*", "--owner=0", "--group=0", "data", "stored-peer-ca.pem"];
        self.tar("-czf", archive, &[&options, files].concat()).await?;
        self.start_all(&self.cluster.node_ids()).await
    }

    /// Replaces the nodes' data with the data that a release stored.
    async fn unpack(&mut self, archive: &str) -> anyhow::Result<()> {
        self.cluster.stop_all().await?;
        fs::remove_dir_all(self.cluster.plan().work_dir().join("data"))?;
        self.tar("-xzf", archive, &[]).await?;
        self.start_all(&self.cluster.node_ids()).await
    }

    async fn tar(&self, action: &str, archive: &str, more: &[&str]) -> anyhow::Result<()> {
        let mut tar = Command::new("tar");
        tar.current_dir(self.cluster.plan().work_dir());
        let status = tar.arg(action).arg(released_path(archive)).args(more).status().await?;
        ensure!(status.success(), "tar ended with {status}");
        Ok(())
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
        let nodes: Vec<u64> = self.cluster.running().collect();
        self.cluster.stop_all().await?;
        self.clock_offset_ms = match time {
            "now" => 0,
            _ => OffsetDateTime::parse(time, &Rfc3339)?.unix_timestamp() * 1_000 - beijing::now().0,
        };
        self.start_all(&nodes).await
    }

    async fn start_all(&mut self, nodes: &[u64]) -> anyhow::Result<()> {
        nodes.iter().try_for_each(|id| self.launch(*id))?;
        let mut is_bootstrapped = false;
        for id in nodes {
            is_bootstrapped |= self.cluster.answering(*id, TIMEOUT).await?.last_log_index > 0;
        }
        if is_bootstrapped {
            self.cluster.leader().await?;
        }
        Ok(())
    }

    fn launch(&mut self, id: u64) -> anyhow::Result<()> {
        self.cluster.launch_with(id, &[&format!("--clock-offset-ms={}", self.clock_offset_ms)])
    }

    fn parse(&self, command: &str) -> anyhow::Result<Call> {
        let (mut detail, mut until, mut is_feed) = (Detail::Values, None, false);
        let command = self.expand(command)?;
        let mut rest = command.as_str();
        while let Some((option, after)) = rest.strip_prefix('[').and_then(|it| it.split_once("] "))
        {
            match (option, option.strip_prefix("until ").and_then(|it| it.split_once('='))) {
                ("keys", _) => detail = Detail::Keys,
                ("stored", _) => detail = Detail::Stored,
                ("feed", _) => is_feed = true,
                (_, Some((pointer, value))) => until = Some((pointer.to_owned(), value.to_owned())),
                _ => bail!("unknown option [{option}]"),
            }
            rest = after;
        }
        let (user, line) = rest.split_once(' ').context("a user and a command")?;
        let mut arguments = shlex::split(line).context("unbalanced quotes")?;
        if let Some(rules) = self.first_rules.filter(|_| line.starts_with("cluster bootstrap")) {
            arguments.push(format!("--rules={rules}"));
        }
        Ok(Call { user: user.to_owned(), arguments, detail, until, is_feed })
    }

    fn expand(&self, text: &str) -> anyhow::Result<String> {
        let mut parts = text.split('{');
        let mut expanded = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (key, rest) = part.split_once('}').context("an unclosed brace")?;
            expanded += self.variables.get(key).with_context(|| format!("no output had {key}"))?;
            expanded += rest;
        }
        Ok(expanded)
    }

    async fn call(&self, call: &Call) -> anyhow::Result<Outcome> {
        let mut command = Command::new(&self.programs.registryctl);
        command.current_dir(self.cluster.plan().work_dir()).stdin(Stdio::null()).kill_on_drop(true);
        command.args(["--output", "json"]).args(&call.arguments);
        command.env("REGISTRYCTL_CONFIG", "contexts.toml");
        if call.user != "-" {
            command.env("REGISTRY_ENDPOINTS", self.cluster.plan().endpoints().join(","));
            command.env("REGISTRY_IDENTITY", format!("pki/{}", call.user));
        }
        if call.is_feed {
            let mut child = command.stdout(Stdio::piped()).spawn()?;
            let output = BufReader::new(child.stdout.take().context("a pipe")?);
            let line = output.lines().next_line().await?.context("the feed ended")?;
            return Ok(Outcome { output: json_values(line.as_bytes()), ..Outcome::default() });
        }
        let done = command.output().await?;
        let work_dir = self.cluster.plan().work_dir().display().to_string();
        let output = String::from_utf8(done.stdout)?.replace(&work_dir, "WORK");
        let is_error = |value: &Value| value.get("message").is_some();
        Ok(Outcome {
            exit_code: done.status.code().context("ended by a signal")?,
            output: json_values(output.as_bytes()),
            error: json_values(&done.stderr).into_iter().rfind(is_error),
        })
    }
}

/// The JSON values at the start of a stream.
fn json_values(bytes: &[u8]) -> Vec<Value> {
    serde_json::Deserializer::from_slice(bytes).into_iter().map_while(Result::ok).collect()
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Stores every scalar under its key. An outer key replaces an inner key of the same name.
fn remember(value: &Value, variables: &mut BTreeMap<String, String>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| remember(item, variables)),
        Value::Object(fields) => {
            fields.values().for_each(|inner| remember(inner, variables));
            let scalars = fields.iter().filter(|(_, value)| value.is_string() || value.is_number());
            variables.extend(scalars.map(|(key, value)| (key.clone(), plain(value))));
        }
        _ => {}
    }
}
