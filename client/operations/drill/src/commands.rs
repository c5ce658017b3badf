//! Runs the shell commands of a target file, with which drills inject and repair faults.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures::future::{join_all, try_join_all};
use registry_wording::text;
use tokio::process::Command;

use crate::course::Fault;
use crate::target::{Node, Target};

/// Maximum run time of one command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);
/// Validity in days of a TLS certificate that is about to expire. `DAYS` is the normal validity.
const SHORT_VALIDITY_DAYS: u32 = 10;
const DAYS: u32 = 365;

impl Target {
    pub async fn kill(&self, nodes: &[Node]) -> Result<()> {
        self.at_each("kill", nodes).await
    }

    pub async fn stop(&self, node: &Node) -> Result<()> {
        self.at("stop", node, []).await
    }

    /// Kills nodes temporarily. They are started again later, even if the drill fails or is
    /// interrupted.
    pub(super) async fn kill_temporarily(&self, nodes: &[Node]) -> Result<()> {
        let each = nodes.iter().map(async |node| {
            self.at("kill", node, []).await?;
            self.course.begins(Fault::Down(node.clone()));
            anyhow::Ok(())
        });
        // Wait for every kill command, even if one fails, so that every killed node is recorded.
        join_all(each).await.into_iter().collect()
    }

    /// Stops a node temporarily. It is started again later, even if the drill fails or is
    /// interrupted.
    pub(super) async fn stop_temporarily(&self, node: &Node) -> Result<()> {
        self.stop(node).await?;
        self.course.begins(Fault::Down(node.clone()));
        Ok(())
    }

    /// Removes these nodes from the list of stopped nodes, so that [`Self::undo`] does not start
    /// them.
    pub(super) fn forget_down(&self, nodes: &[Node]) {
        for node in nodes {
            self.course.is_over(&Fault::Down(node.clone()));
        }
    }

    pub async fn start(&self, nodes: &[Node]) -> Result<()> {
        // Remove the nodes from the list of stopped nodes first, so that the cleanup after an
        // interruption never starts a node twice.
        self.forget_down(nodes);
        self.at_each("start", nodes).await
    }

    pub async fn restore(
        &self,
        node: &Node,
        backup: &Path,
        archive: &Path,
        position: u64,
    ) -> Result<()> {
        let more = [
            ("BACKUP", backup.display().to_string()),
            ("ARCHIVE", archive.display().to_string()),
            ("POSITION", position.to_string()),
        ];
        self.at("restore", node, more).await
    }

    /// Sets the node's clock ahead by `offset_ms`, or back if it is negative. An offset of 0
    /// restores the correct time.
    pub(super) async fn set_clock(&self, node: &Node, offset_ms: i64) -> Result<()> {
        let fault = Fault::Clock(node.clone());
        self.course.begins(fault.clone());
        self.at("set_clock", node, [("OFFSET_MS", offset_ms.to_string())]).await?;
        if offset_ms == 0 {
            self.course.is_over(&fault);
        }
        Ok(())
    }

    /// Issues new TLS certificates for both ports of a running node. They are valid for a year, or
    /// only for a few days with `ending`.
    pub(super) async fn renew_certificates(&self, node: &Node, ending: bool) -> Result<()> {
        let fault = Fault::EndingCertificates(node.clone());
        if ending {
            self.course.begins(fault.clone());
        }
        let days = if ending { SHORT_VALIDITY_DAYS } else { DAYS };
        self.at("renew_certificates", node, [("DAYS", days.to_string())]).await?;
        if !ending {
            self.course.is_over(&fault);
        }
        Ok(())
    }

    /// Returns whether the target can move a node to a small disk, so that the drill does not fill
    /// a disk that is shared with others.
    pub(super) fn has_small_disks(&self) -> bool {
        self.commands.contains_key("start_on_small_disk")
    }

    /// Starts a stopped node on a small disk that is safe to fill.
    pub(super) async fn start_on_small_disk(&self, node: &Node) -> Result<()> {
        self.course.begins(Fault::SmallDisk(node.clone()));
        self.at("start_on_small_disk", node, []).await
    }

    /// Stops a node that runs on a small disk, and starts it on its original disk.
    pub(super) async fn leave_small_disk(&self, node: &Node) -> Result<()> {
        self.stop(node).await?;
        self.start(std::slice::from_ref(node)).await?;
        self.course.is_over(&Fault::SmallDisk(node.clone()));
        Ok(())
    }

    pub(super) async fn fill_disk(&self, node: &Node) -> Result<()> {
        self.course.begins(Fault::FullDisk(node.clone()));
        self.at("fill_disk", node, []).await
    }

    pub(super) async fn free_disk(&self, node: &Node) -> Result<()> {
        self.at("free_disk", node, []).await?;
        self.course.is_over(&Fault::FullDisk(node.clone()));
        Ok(())
    }

    /// Saves a copy of a stopped node's disk.
    pub(super) async fn copy_disk(&self, node: &Node) -> Result<()> {
        self.at("copy_disk", node, []).await
    }

    /// Replaces the node's disk with the saved copy.
    pub(super) async fn put_back_disk(&self, node: &Node) -> Result<()> {
        self.at("put_back_disk", node, []).await
    }

    pub(super) async fn isolate(&self, city: &str) -> Result<()> {
        self.run("isolate", &BTreeMap::from([("CITY", city.to_owned())])).await
    }

    /// Starts new nodes on the machines of a city's old nodes.
    pub(super) async fn renew_city(&self, city: &str, old: &[Node]) -> Result<()> {
        let names: Vec<&str> = old.iter().map(|node| node.name.as_str()).collect();
        let variables = [("CITY", city.to_owned()), ("NODE_NAMES", names.join(" "))];
        self.run("renew_city", &variables.into()).await
    }

    /// Runs one stage of the target's sample business, and returns the lines that it prints. A
    /// target without that command has only its real traffic.
    pub(super) async fn business(&self, stage: &str) -> Result<Vec<String>> {
        if !self.commands.contains_key("business") {
            return Ok(Vec::new());
        }
        let endpoints: Vec<String> = self.members().map(|node| node.endpoint).collect();
        let variables = [("STAGE", stage.to_owned()), ("ENDPOINTS", endpoints.join(","))];
        let printed = self.output("business", &variables.into(), Stdio::piped()).await?;
        Ok(printed.lines().map(str::to_owned).collect())
    }

    pub(super) async fn heal(&self) -> Result<()> {
        self.run("heal", &BTreeMap::new()).await
    }

    /// Ends the isolation and every other fault that a drill has begun, as far as possible.
    pub async fn undo(&self) -> Result<()> {
        let mut outcome = self.heal().await;
        for fault in self.course.faults() {
            let undone = match &fault {
                Fault::Clock(node) => self.set_clock(node, 0).await,
                Fault::EndingCertificates(node) => self.renew_certificates(node, false).await,
                Fault::FullDisk(node) => self.free_disk(node).await,
                Fault::SmallDisk(node) => self.leave_small_disk(node).await,
                Fault::Down(node) => self.start(std::slice::from_ref(node)).await,
                Fault::CityOut(city) => self.bring_back(city).await,
                Fault::PreferredCity(city) => self.restore_preferred_city(city).await,
            };
            outcome = outcome.and(undone);
        }
        outcome
    }

    async fn at_each(&self, command: &'static str, nodes: &[Node]) -> Result<()> {
        let each = nodes.iter().map(|node| self.at(command, node, []));
        try_join_all(each).await.map(|_| ())
    }

    async fn at(
        &self,
        command: &'static str,
        node: &Node,
        more: impl IntoIterator<Item = (&'static str, String)>,
    ) -> Result<()> {
        let mut variables = BTreeMap::from([
            ("NODE_ID", node.id.to_string()),
            ("NODE_NAME", node.name.clone()),
            ("CITY", node.city.clone()),
        ]);
        variables.extend(more);
        self.run(command, &variables).await.with_context(|| text!("node {}", node.name))
    }

    async fn run(&self, key: &'static str, variables: &BTreeMap<&str, String>) -> Result<()> {
        self.output(key, variables, Stdio::null()).await.map(drop)
    }

    async fn output(
        &self,
        key: &'static str,
        variables: &BTreeMap<&str, String>,
        stdout: Stdio,
    ) -> Result<String> {
        let command = self.commands.get(key);
        let command = command.with_context(|| text!("the target file has no command `{key}`"))?;
        let mut child = Command::new("sh");
        child.args(["-c", command]).current_dir(&self.folder).envs(variables);
        child.stdin(Stdio::null()).stdout(stdout).stderr(Stdio::piped()).kill_on_drop(true);
        let ended = tokio::time::timeout(COMMAND_TIMEOUT, async {
            child.spawn()?.wait_with_output().await
        })
        .await;
        let what = || text!("the target file's command `{command}`");
        let ended = ended.with_context(|| text!("{} timed out", what()))?;
        let ended = ended.with_context(what)?;
        let told = String::from_utf8_lossy(&ended.stderr);
        ensure!(ended.status.success(), text!("{} failed with {}: {told}", what(), ended.status));
        Ok(String::from_utf8_lossy(&ended.stdout).into_owned())
    }
}

#[cfg(test)]
mod tests {
    use crate::target::tests::{FILE, written};

    #[tokio::test]
    async fn undo_starts_exactly_the_nodes_that_are_still_down() {
        let file = FILE.replacen("echo no such node >&2; exit 3", "echo $NODE_NAME >> started", 1);
        let (folder, target) = written(&file.replacen("rm isolated", "true", 1));
        let target = target.expect("a target");
        target.kill_temporarily(&target.nodes).await.expect("killed");
        target.start(&target.members_in("wuhan")).await.expect("started");
        target.undo().await.expect("undone");
        target.undo().await.expect("nothing is left");
        let started = std::fs::read_to_string(folder.path().join("started")).expect("a file");
        assert_eq!(started, "wh-1\nsh-1\n");
    }

    #[tokio::test]
    async fn what_a_drill_has_begun_is_undone_also_when_it_was_interrupted() {
        let commands = r#"
            heal = "echo healed >> done"
            set_clock = "echo $NODE_NAME $OFFSET_MS >> done"
            fill_disk = "echo full >> done"
            free_disk = "echo room >> done"
            renew_certificates = "echo $DAYS >> done"
        "#;
        let (folder, target) = written(&FILE.replacen("heal = \"rm isolated\"", commands, 1));
        let target = target.expect("a target");
        let node = target.members_in("wuhan").remove(0);
        let drilled = target.clone();
        drilled.set_clock(&node, -5_000).await.expect("wrong");
        drilled.renew_certificates(&node, true).await.expect("ending");
        drilled.fill_disk(&node).await.expect("full");
        target.undo().await.expect("undone");
        target.undo().await.expect("nothing is left but the network");
        let done = std::fs::read_to_string(folder.path().join("done")).expect("a file");
        let done: Vec<&str> = done.lines().collect();
        let (begun, undone) = done.split_at(3);
        assert_eq!(begun, ["wh-1 -5000", "10", "full"]);
        assert_eq!(undone, ["healed", "room", "365", "wh-1 0", "healed"]);
    }
}
