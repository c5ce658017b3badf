//! The cluster as the nemesis has it before it: machines, who stands there, who leads.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, anyhow, bail, ensure};
use registry_chaos_tests::cluster::{Cluster, TimeSource, machine_of};
use registry_chaos_tests::link::LinkEmulator;
use registry_chaos_tests::model::Rng;
use registry_chaos_tests::wait::eventually;
use registry_client::OperatorClient;
use registry_client::proto::GetStatusReply;
use tokio::sync::Mutex;

use super::disk::Disk;
use crate::history::History;

/// The signal of a process that is killed.
const SIGKILL: i32 = 9;

/// For whatever must come about although links are broken meanwhile.
pub(super) const DEADLINE: Duration = Duration::from_secs(90);

/// Machines are named by the first node there.
pub(super) struct Bed {
    pub(super) cluster: Cluster,
    pub(super) links: Rc<Links>,
    pub(super) history: Rc<History>,
    pub(super) rng: Rng,
    /// Of each machine; none where nobody may mount any.
    pub(super) disks: BTreeMap<u64, Disk>,
    /// The wall clock of all nodes. An upgrade runs without it.
    pub(super) time_source: Option<TimeSource>,
}

/// The links, and the right to break them: who needs them whole, or broken in a certain
/// way, keeps others from them.
pub(super) struct Links {
    pub(super) emulator: LinkEmulator,
    pub(super) free: Mutex<()>,
    /// Machines with a node, running or not; in each city one has none.
    pub(super) manned: RefCell<Vec<u64>>,
}

impl Bed {
    /// Returns the deadline for a copy of the ledger, which grows throughout the run.
    pub(super) fn copy_deadline(&self) -> Duration {
        DEADLINE + self.history.now() / 20
    }

    /// As [`Links::manned`].
    pub(super) fn manned(&self) -> Vec<u64> {
        self.links.manned.borrow().clone()
    }

    /// Returns the machines of a city that have a node.
    pub(super) fn manned_in(&self, city: &str) -> Vec<u64> {
        self.manned().into_iter().filter(|it| self.machines_in(city).contains(it)).collect()
    }

    /// All machines of a city.
    pub(super) fn machines_in(&self, city: &str) -> Vec<u64> {
        let configs = self.cluster.plan().configs();
        configs.filter(|of| of.node.city == city).map(|of| of.node.id).collect()
    }

    /// The city of a machine.
    pub(super) fn city_of(&self, machine: u64) -> anyhow::Result<String> {
        Ok(self.cluster.config(machine)?.node.city.clone())
    }

    /// The machine's name: that of its first node.
    pub(super) fn name_of(&self, machine: u64) -> String {
        let mut configs = self.cluster.plan().configs();
        configs.find(|of| of.node.id == machine).map_or_else(String::new, |of| of.node.name.clone())
    }

    /// Where a machine's node has its data.
    pub(super) fn data(&self, machine: u64) -> anyhow::Result<PathBuf> {
        self.cluster.data_dir(machine)
    }

    pub(super) fn disk(&self, machine: u64) -> anyhow::Result<&Disk> {
        self.disks.get(&machine).context("a disk of its own")
    }

    /// Another disk for a machine that is down.
    pub(super) fn empty(&mut self, machine: u64) -> anyhow::Result<()> {
        match self.disks.get(&machine) {
            Some(disk) => disk.wipe(),
            None if self.data(machine)?.exists() => self.cluster.wipe(machine)?,
            None => {}
        }
        Ok(())
    }

    /// A node of another machine stands in the place of one that was let go.
    pub(super) fn moved(&self, old: u64, new: u64) {
        self.history.started(&self.name_of(new));
        self.history.ended(&self.name_of(old), Err(anyhow!("another took its place")));
        for machine in self.links.manned.borrow_mut().iter_mut().filter(|it| **it == old) {
            *machine = new;
        }
    }

    pub(super) fn note(&self, machine: u64, what: &str) {
        self.history.note(&format!("{}: {what}", self.name_of(machine)));
    }

    pub(super) fn operator(&self) -> anyhow::Result<OperatorClient> {
        self.cluster.operator()
    }

    /// What a node says of itself.
    pub(super) async fn status(&self, machine: u64) -> anyhow::Result<GetStatusReply> {
        Ok(self.operator()?.status(&self.cluster.endpoint(machine)?, 0).await?)
    }

    /// Waits for a leader that most of those that answer name; answers its machine too.
    pub(super) async fn leader(&self) -> anyhow::Result<(u64, GetStatusReply)> {
        let found = eventually("a leader that the others name", DEADLINE, || async {
            let statuses = self.cluster.statuses(0).await?;
            let newest_term = statuses.iter().map(|status| status.term).max();
            let leader = statuses
                .into_iter()
                .find(|status| status.raft_state == "leader" && Some(status.term) == newest_term);
            Ok(leader.filter(|leader| (0..1_500).contains(&leader.quorum_age_ms)))
        });
        let leader = self.cluster.with_logs(found.await)?;
        Ok((machine_of(leader.node_id), leader))
    }

    /// One that follows.
    pub(super) async fn follower(&mut self) -> anyhow::Result<u64> {
        let (leader, _) = self.leader().await?;
        let others: Vec<u64> = self.manned().into_iter().filter(|it| *it != leader).collect();
        self.rng.pick(&others).copied().context("no follower")
    }

    /// For how long a fault lasts.
    pub(super) async fn for_a_while(&mut self, least_ms: u64, most_ms: u64) {
        let lasts = least_ms + self.rng.below(most_ms.saturating_sub(least_ms));
        tokio::time::sleep(Duration::from_millis(lasts)).await;
    }

    /// SIGKILL.
    pub(super) fn kill(&mut self, machine: u64, why: &str) -> anyhow::Result<()> {
        self.stands(machine)?;
        self.note(machine, &format!("killed, {why}"));
        // A power cut sends the signal first, so `stands` may already have seen the process end.
        let is_running = self.cluster.running().any(|running| running == machine);
        if is_running { self.cluster.kill(machine) } else { Ok(()) }
    }

    /// Starts a node that is down and waits until it answers.
    pub(super) async fn start(&mut self, machine: u64) -> anyhow::Result<GetStatusReply> {
        self.cluster.launch_with(machine, &[])?;
        let status = self.cluster.answering(machine, DEADLINE).await?;
        // A repair from the peers must not hide that a crash or a power cut has damaged the data.
        let is_damaged = status.raft_state == "repairing";
        anyhow::ensure!(!is_damaged, "node {machine} came back damaged: {:?}", status.alarms);
        self.note(machine, "answers again");
        Ok(status)
    }

    /// No node may have ended by itself.
    pub(super) fn all_stand(&mut self) -> anyhow::Result<()> {
        let running: Vec<u64> = self.cluster.running().collect();
        running.into_iter().try_for_each(|machine| self.stands(machine))
    }

    /// A part of a node that panicked is missed by nobody until it is needed.
    pub(super) fn nobody_panicked(&self) -> anyhow::Result<()> {
        let logs = self.cluster.plan().work_dir().join("logs");
        for item in fs::read_dir(&logs).with_context(|| format!("listing {}", logs.display()))? {
            let path = item?.path();
            let log = fs::read(&path).with_context(|| format!("reading {}", path.display()))?;
            let log = String::from_utf8_lossy(&log);
            let panicked = log.lines().find(|line| line.contains("panicked at"));
            ensure!(panicked.is_none(), "{}: {panicked:?}", path.display());
        }
        Ok(())
    }

    /// Whether it runs, or was killed.
    fn stands(&mut self, machine: u64) -> anyhow::Result<()> {
        match self.cluster.exited(machine)? {
            Some(status) if status.signal() != Some(SIGKILL) => {
                let told = Err(anyhow!("{} ended by itself, with {status}", self.name_of(machine)));
                self.cluster.with_logs(told)
            }
            _ => Ok(()),
        }
    }

    /// Whether nothing is committed at the moment, as far as those that stand know.
    pub(super) async fn stands_still(&self) -> anyhow::Result<bool> {
        let newest = async || -> anyhow::Result<Option<u64>> {
            let statuses = self.cluster.statuses(0).await?;
            Ok(statuses.iter().map(|status| status.applied_log_index).max())
        };
        let before = newest().await?;
        tokio::time::sleep(Duration::from_millis(300)).await;
        Ok(before == newest().await?)
    }

    /// Starts whoever is down and is to stand.
    pub(super) async fn heal(&mut self) -> anyhow::Result<()> {
        let running: BTreeSet<u64> = self.cluster.running().collect();
        for machine in self.manned() {
            if !running.contains(&machine) {
                self.start(machine).await?;
            }
        }
        let missing = self.manned().len() != self.cluster.running().count();
        if missing {
            bail!(
                "{:?} run, {:?} should",
                self.cluster.running().collect::<Vec<_>>(),
                self.manned()
            );
        }
        Ok(())
    }
}
