//! A second fault that strikes while the operators change the cluster.

use std::time::Duration;

use registry_node::DiskFault;
use turmoil::Sim;

use super::begin::HOUR_MS;
use super::{Fault, Nemesis, damage};
use crate::workload::Procedure;

/// The fault strikes at most this long after its trigger.
const DELAY_MS: u64 = 30;

/// The faults that are paired with every procedure.
pub(in crate::simulation) const SECOND_FAULTS: [&str; 14] = [
    "node killed",
    "node without power",
    "city killed",
    "city without power",
    "node isolated",
    "node hears nobody",
    "node is heard by nobody",
    "slow link",
    "link holds everything back",
    "clock jumps",
    "slow disk",
    "fsync fails",
    "disk full",
    damage::WHILE_RUNNING,
];

/// Returns the name under which a pair is counted.
pub(in crate::simulation) fn pair_name(procedure: Procedure, fault: &str) -> String {
    format!("{} + {fault}", procedure.name())
}

/// When the second fault of the current procedure strikes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Trigger {
    /// The procedure has had its fault, or no procedure is under way.
    Never,
    At(Duration),
    /// Shortly after the first node has closed its storage to begin the recovery.
    FirstRestart,
}

impl Nemesis {
    /// Gives each procedure one fault among the nodes that carry it out.
    pub(super) fn pair(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let procedure = self.stage.procedure();
        if std::mem::replace(&mut self.procedure, procedure) != procedure {
            self.trigger = match procedure {
                None => Trigger::Never,
                Some((Procedure::EndOfSplit, _)) => Trigger::At(now),
                Some(_) if self.rng.chance(50) => Trigger::FirstRestart,
                Some(_) => Trigger::At(now + self.delay()),
            };
        }
        match (self.trigger, procedure) {
            (Trigger::FirstRestart, _) if !self.machines[0].world.waiting().is_empty() => {
                self.trigger = Trigger::At(now + self.delay());
            }
            (Trigger::At(due), Some((_, city))) if due <= now => {
                self.trigger = Trigger::Never;
                self.strike(sim, city, now);
            }
            _ => {}
        }
        self.stage.is_nemesis_active.set(!self.under_way.is_empty());
    }

    pub(super) fn is_given_up(&self, node: usize) -> bool {
        self.stage.given_up.borrow().contains(&self.machines[node].name)
    }

    fn delay(&mut self) -> Duration {
        Duration::from_millis(self.rng.below(DELAY_MS))
    }

    /// Injects a fault into a city. It leaves the links to the other city as they are.
    fn strike(&mut self, sim: &mut Sim<'_>, city: &str, now: Duration) {
        let nodes = self.city(city).0;
        let node = *self.rng.pick(&nodes).expect("a city has nodes");
        let kind = *self.rng.pick(&SECOND_FAULTS).expect("a list of faults");
        let siblings: Vec<usize> = nodes.iter().copied().filter(|it| *it != node).collect();
        let fault = match kind {
            "node killed" => self.stop_all(sim, &[node], kind, true),
            "node without power" => self.stop_all(sim, &[node], kind, false),
            "city killed" => self.stop_all(sim, &nodes, kind, true),
            "city without power" => self.stop_all(sim, &nodes, kind, false),
            "node isolated" => Fault::Parted(vec![node], siblings),
            "node hears nobody" => Fault::Deaf(siblings, vec![node]),
            "node is heard by nobody" => Fault::Deaf(vec![node], siblings),
            "slow link" => Fault::Distant(node, siblings[0]),
            "link holds everything back" => Fault::HeldLink(node, siblings[0]),
            "clock jumps" => self.step_clocks(vec![node], HOUR_MS),
            "slow disk" => self.spoil_disk(node, DiskFault::Slow(Duration::from_millis(100))),
            // These two are counted when a write meets them.
            "fsync fails" | "disk full" => {
                self.failing.insert(node, kind);
                let how = if kind == "disk full" { DiskFault::Full } else { DiskFault::SyncFails };
                let fault = self.spoil_disk(node, how);
                return self.end_later(now, fault);
            }
            // A city survives the damage of one node.
            _ if nodes.iter().any(|it| self.is_given_up(*it)) => return,
            _ => {
                self.stage.given_up.borrow_mut().insert(self.name(&[node]));
                return self.damage_while_running(node);
            }
        };
        self.count(kind);
        self.break_links(sim, &fault);
        self.end_later(now, fault);
    }

    fn spoil_disk(&self, node: usize, how: DiskFault) -> Fault {
        self.disks[node].fault(Some(how));
        Fault::SlowDisk(node)
    }
}
