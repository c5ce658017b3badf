//! Silent damage to the logs or the ledgers of one or several nodes, which must repair themselves.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::ensure;
use turmoil::Sim;

use super::{Fault, Nemesis};

pub(super) const WHILE_RUNNING: &str = "log damaged while its node runs";
pub(super) const ONE_LEDGER: &str = "ledger damaged unnoticed";
pub(super) const TWO_LEDGERS: &str = "two ledgers damaged unnoticed";
/// The content with which a ledger's file `CURRENT` is overwritten.
const GARBAGE: &[u8] = b"garbage";
pub(super) const SEVERAL: &str = "several logs damaged at once";
/// A simulated node scrubs its log within this time.
const DETECTION_DELAY: Duration = Duration::from_secs(1);

impl Nemesis {
    /// A quorum needs a majority of each city in the layout `dual-city`, and otherwise a majority of all
    /// nodes. Returns for each such group whether the intact nodes other than `node` are its majority.
    pub(super) fn intact_majorities_without(&self, node: usize) -> Vec<bool> {
        let is_intact = |it: &&usize| **it != node && !self.disks[**it].is_damaged();
        let (of_city, others) = self.city(self.city_of(node));
        let groups = match (of_city.len(), others.len()) {
            (3, 3) => vec![of_city, others],
            _ => vec![[of_city, others].concat()],
        };
        groups
            .iter()
            .map(|nodes| nodes.iter().filter(is_intact).count() * 2 > nodes.len())
            .collect()
    }

    /// Returns whether the intact nodes would still meet every quorum if this node were damaged too.
    pub(super) fn can_be_damaged(&self, node: usize) -> bool {
        self.intact_majorities_without(node).contains(&true)
            && !self.has_learner()
            && !self.is_down(node)
            && !self.disks[node].is_damaged()
            && self.older.is_none()
            && self.put_back.is_none()
            && self.twin.is_none()
    }

    /// Damages a node's log, and often the logs of further nodes.
    pub(super) fn damage(&mut self, sim: &mut Sim<'_>, first: usize, now: Duration) {
        self.damage_one(sim, first, now);
        while self.rng.chance(70) {
            let node = self.one();
            if self.can_be_damaged(node) {
                self.damage_one(sim, node, now);
            }
        }
    }

    fn damage_one(&mut self, sim: &mut Sim<'_>, node: usize, now: Duration) {
        // The damage must be visible by the time that the final checks wait for its repair.
        let has_time = self.stage.working_until().is_some_and(|end| now + DETECTION_DELAY < end);
        if has_time && self.rng.chance(40) {
            return self.damage_while_running(node);
        }
        self.crash(sim, node, "killed, and its log rots");
        self.end_later(now, Fault::Down(vec![node]));
        let newest = usize::try_from(1 + self.rng.below(20)).unwrap_or(1);
        if self.disks[node].rot(newest) > 0 {
            self.count_damage(node, "log rots");
        }
    }

    pub(super) fn damage_while_running(&mut self, node: usize) {
        self.history.note(&format!("{}: {WHILE_RUNNING}", self.name(&[node])));
        self.disks[node].spoil();
        self.count_damage(node, WHILE_RUNNING);
    }

    /// Damages ledgers in a way that a simulated node notices only when it opens its storage.
    pub(super) fn damage_ledgers(&mut self, nodes: Vec<usize>) -> Fault {
        for node in &nodes {
            // A node that is installing a snapshot may have no ledger to damage.
            let is_damaged = fs::write(self.ledger_file(*node), GARBAGE).is_ok();
            *self.damaged_ledgers.entry(*node).or_default() += u64::from(is_damaged);
        }
        Fault::Ledgers(nodes)
    }

    /// Restarts the nodes whose ledgers are still damaged.
    pub(super) fn reveal_ledger_damage(&mut self, sim: &mut Sim<'_>, nodes: &[usize]) {
        for node in nodes.iter().copied() {
            if fs::read(self.ledger_file(node)).is_ok_and(|content| content == GARBAGE) {
                self.crash(sim, node, "restarted with a damaged ledger");
                self.start(sim, node);
            }
        }
    }

    fn ledger_file(&self, node: usize) -> PathBuf {
        self.machines[node].node.config.node.data_dir.join("ledger/CURRENT")
    }

    fn count_damage(&mut self, node: usize, kind: &'static str) {
        self.count(kind);
        *self.damaged.entry(node).or_default() += 1;
        if self.disks.iter().filter(|disk| disk.is_damaged()).count() > 1 {
            self.count(SEVERAL);
        }
    }

    /// Checks that every damage was repaired, and that no other node took its data for damaged.
    pub(in crate::simulation) fn check_refills(&self) -> anyhow::Result<()> {
        for (node, disk) in self.disks.iter().enumerate() {
            let (damaged, refills) =
                (self.damaged.get(&node).copied().unwrap_or(0), disk.refills());
            let name = self.name(&[node]);
            // A node that a failover has left behind does not repair itself.
            let is_stopped = self.is_given_up(node) || self.before_split.contains_key(&node);
            let most = damaged + self.damaged_ledgers.get(&node).copied().unwrap_or(0);
            ensure!(
                (damaged.saturating_sub(is_stopped.into())..=most).contains(&refills),
                "{name} was damaged {damaged} times, but refilled {refills} times"
            );
        }
        Ok(())
    }
}
