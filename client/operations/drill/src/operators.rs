//! Runs the operators' commands. If this machine lacks the second operator's key, the drill shows
//! that operator's command, and waits for its effect.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use registry_client::proto::Topology;
use registry_wording::text;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use crate::rehearsal::{PATIENCE, Rehearsal};
use crate::target::Target;
use crate::watch::leader;

/// Timeout for a `registryctl` command that the drill runs as an operator.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(900);
/// Timeout for a step that a person takes on another computer.
pub(super) const PERSON_TIMEOUT: Duration = Duration::from_secs(600);

impl Target {
    /// Runs `registryctl` as an operator, and returns its result. `show` gets each message of the
    /// command that asks the second operator to approve.
    pub(super) async fn registryctl(
        &self,
        operator: usize,
        endpoints: &[String],
        arguments: &[&str],
        show: fn(&str),
    ) -> Result<Value> {
        let program = std::env::current_exe().context("finding the path of registryctl")?;
        let mut child = Command::new(program);
        child.arg("--endpoints").arg(endpoints.join(","));
        child.arg("--identity").arg(self.operator_path(operator));
        child.args(["--output", "json"]).args(arguments);
        // The user's own context may point to a different cluster.
        child.env("REGISTRYCTL_CONFIG", "/dev/null");
        child.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = child.kill_on_drop(true).spawn()?;
        let stderr = child.stderr.take();
        let messages = async {
            let (mut lines, mut all) = (BufReader::new(stderr?).lines(), String::new());
            while let Ok(Some(line)) = lines.next_line().await {
                let note = serde_json::from_str::<Value>(&line).unwrap_or_default();
                note["note"]
                    .as_str()
                    .filter(|it| it.contains("failover approve "))
                    .inspect(|it| show(it));
                all.extend([&line, "\n"]);
            }
            Some(all)
        };
        let both = async { tokio::join!(child.wait_with_output(), messages) };
        let command = arguments.join(" ");
        let ended = tokio::time::timeout(COMMAND_TIMEOUT, both).await;
        let (ended, told) = ended.with_context(|| text!("`{command}` timed out"))?;
        let (ended, told) = (ended?, told.unwrap_or_default());
        if !ended.status.success() {
            bail!(text!("`registryctl {command}` failed with {}: {}", ended.status, told.trim()));
        }
        serde_json::from_slice(&ended.stdout)
            .with_context(|| text!("parsing the output of `{command}`"))
    }

    pub(super) fn member_endpoints(&self) -> Vec<String> {
        self.members().map(|node| node.endpoint).collect()
    }

    /// Proposes a command as the first operator, and returns the command that approves it.
    pub(super) async fn propose(&self, arguments: &[&str]) -> Result<Vec<String>> {
        let proposed = self.registryctl(0, &self.member_endpoints(), arguments, |_| {}).await?;
        let id = proposed["proposal_id"].to_string();
        let sha256 = proposed["content_sha256"].as_str().unwrap_or_default();
        Ok(["control", "approve", "--proposal", &id, "--sha256", sha256].map(str::to_owned).into())
    }
}

impl Rehearsal {
    /// Runs a command as the second operator, or asks that operator to run it.
    pub(super) async fn as_second(&mut self, arguments: &[&str]) -> Result<()> {
        if self.target.has_second_operator() {
            return self
                .run_command_at(1, &self.target.member_endpoints(), arguments)
                .await
                .map(drop);
        }
        self.ask_second(arguments);
        Ok(())
    }

    pub(super) fn ask_second(&mut self, arguments: &[&str]) {
        self.note(text!("waiting for operator 2 to run: registryctl {}", arguments.join(" ")));
    }

    /// Has both operators change the cluster, and waits until the topology shows `what`.
    pub(super) async fn by_two(
        &mut self,
        arguments: &[&str],
        what: &str,
        is_done: impl Fn(&Topology) -> bool,
    ) -> Result<()> {
        self.note_command(0, arguments);
        let approval = self.target.propose(arguments).await?;
        self.as_second(&approval.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        let timeout = if self.target.has_second_operator() { PATIENCE } else { PERSON_TIMEOUT };
        self.wait_for_topology(what, timeout, is_done).await
    }

    pub(super) async fn wait_for_topology(
        &self,
        what: &str,
        timeout: Duration,
        wanted: impl Fn(&Topology) -> bool,
    ) -> Result<()> {
        let found = |statuses: &[_]| leader(statuses)?.topology.filter(|it| wanted(it)).map(drop);
        self.watch.until(what, timeout, found).await
    }
}
