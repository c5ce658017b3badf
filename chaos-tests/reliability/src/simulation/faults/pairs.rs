//! A second fault that strikes while the operators change the cluster.

use std::time::Duration;

use registry_node::{DiskFault, SimulatedDisk};
use turmoil::Sim;

use super::begin::HOUR_MS;
use super::{Fault, Nemesis, damage};
use crate::workload::{Procedure, Step};

/// The fault strikes at most this long after its trigger.
const DELAY_MS: u64 = 30;
const SLEW: &str = "clocks of a city are slewed";
/// A slewed clock moves by this much at every tick. No single step is large enough for a hold.
const SLEW_MS: i64 = 200;

/// The faults that are paired with every procedure.
pub(in crate::simulation) const SECOND_FAULTS: [&str; 17] = [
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
    SLEW,
    "slow disk",
    "fsync fails",
    "disk full",
    damage::WHILE_RUNNING,
    damage::ONE_LEDGER,
    damage::TWO_LEDGERS,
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
    /// Shortly after the procedure has begun to change the cluster. A failover does so when its
    /// first node closes its storage.
    Climax,
}

impl Nemesis {
    /// Gives each procedure one fault among the nodes that carry it out.
    pub(super) fn pair(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let procedure = self.stage.procedure.get();
        if std::mem::replace(&mut self.procedure, procedure) != procedure {
            self.trigger = match procedure {
                None => Trigger::Never,
                Some(Procedure::EndOfSplit) => Trigger::At(now),
                Some(_) if self.rng.chance(50) => Trigger::Climax,
                Some(_) => Trigger::At(now + self.delay()),
            };
        }
        let is_at_climax =
            self.stage.is_at_climax.get() || !self.machines[0].world.waiting().is_empty();
        match (self.trigger, procedure) {
            (Trigger::Climax, _) if is_at_climax => self.trigger = Trigger::At(now + self.delay()),
            (Trigger::At(due), Some(procedure)) if due <= now => {
                self.trigger = Trigger::Never;
                let is_in_lost_city = match procedure {
                    Procedure::Failover => false,
                    Procedure::Split | Procedure::EndOfSplit => true,
                    Procedure::Return | Procedure::Upgrade => self.rng.chance(50),
                };
                let city = if is_in_lost_city { Step::LOST_CITY } else { Step::SURVIVING_CITY };
                self.strike(sim, city, now);
            }
            _ => {}
        }
        for (_, fault) in &self.under_way {
            if let Fault::Slew(nodes, by_ms) = fault {
                nodes.iter().for_each(|node| self.machines[*node].clock.update(|ms| ms + by_ms));
            }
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
        let mut nodes = self.city(city).0;
        nodes.retain(|node| !self.is_given_up(*node));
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
            SLEW => {
                self.history.clocks_are_slewed();
                Fault::Slew(nodes, if self.rng.chance(75) { SLEW_MS } else { -SLEW_MS })
            }
            "slow disk" => self.spoil_disk(node, DiskFault::Slow(Duration::from_millis(100))),
            // These two are counted when a write meets them.
            "fsync fails" | "disk full" => {
                self.failing.insert(node, kind);
                let how = if kind == "disk full" { DiskFault::Full } else { DiskFault::SyncFails };
                let fault = self.spoil_disk(node, how);
                return self.end_later(now, fault);
            }
            damage::ONE_LEDGER => self.damage_ledgers(vec![node]),
            damage::TWO_LEDGERS => self.damage_ledgers(vec![node, siblings[0]]),
            // A log can be refilled only from two intact logs.
            _ if siblings.len() < 2 || self.disks.iter().any(SimulatedDisk::is_damaged) => return,
            _ => return self.damage_while_running(node),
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
