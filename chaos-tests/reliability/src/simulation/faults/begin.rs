//! Which fault comes next.

use std::time::Duration;

use registry_node::DiskFault;
use turmoil::Sim;

use super::{COPIED, Fault, HELD_IN_TURN, LARGE_LOST, Nemesis};
use crate::simulation::put_back::OlderCopy;

pub(super) const HOUR_MS: i64 = 3_600_000;
/// Answers are remembered for a day more.
const WEEKS_MS: i64 = 29 * 24 * HOUR_MS;
/// The step of all clocks exceeds the downtime guard's 30 days, because only that guard can stop a
/// step during which all nodes restart.
const SHARED_STEP_MS: i64 = 40 * 24 * HOUR_MS;

impl Nemesis {
    /// A node, its city or all are killed, or have no power.
    fn take_down(&mut self, sim: &mut Sim<'_>, node: usize) -> Fault {
        let of_city = self.city(self.city_of(node)).0;
        let (kinds, nodes): (_, Vec<usize>) = match self.rng.below(100) {
            0..70 => (["node killed", "node without power"], vec![node]),
            70..90 => (["city killed", "city without power"], of_city),
            _ => (["all killed", "all without power"], (0..self.machines.len()).collect()),
        };
        let has_power = self.rng.chance(50);
        let kind = if has_power { kinds[0] } else { kinds[1] };
        self.count(kind);
        let alive: Vec<usize> = nodes.into_iter().filter(|it| !self.is_down(*it)).collect();
        let fault = self.stop_all(sim, &alive, kind, has_power);
        if let [node] = alive[..]
            && self.can_be_put_back(node)
            && self.rng.chance(40)
        {
            let copy = OlderCopy::of(node, &self.machines[node].node, &self.disks[node]);
            self.older = Some(copy.expect("room for a copy of a node"));
            self.history.note("its disks are copied");
        }
        if kind.starts_with("all") && self.history.pass(WEEKS_MS).is_some() {
            self.count("weeks without a node");
        }
        fault
    }

    /// Kills these running nodes. Without power, their disks also lose unsynced writes.
    pub(super) fn stop_all(
        &mut self,
        sim: &mut Sim<'_>,
        nodes: &[usize],
        why: &str,
        has_power: bool,
    ) -> Fault {
        for node in nodes {
            self.crash(sim, *node, why);
            if !has_power {
                self.cut_power(*node);
            }
        }
        Fault::Down(nodes.to_vec())
    }

    /// Steps the clock of a node, or the clocks of its city.
    fn step_some_clocks(&mut self, node: usize) -> Fault {
        let (of_city, others) = self.city(self.city_of(node));
        let have_one_source = of_city.len() > 1 && of_city.len() <= others.len();
        let (kind, wrong) = match have_one_source && self.rng.chance(40) {
            true => ("clocks of a city jump", of_city),
            false => ("clock jumps", vec![node]),
        };
        self.count(kind);
        self.step_clocks(wrong, HOUR_MS)
    }

    /// Steps the clocks of the nodes `wrong`, forwards or backwards.
    pub(super) fn step_clocks(&mut self, wrong: Vec<usize>, step_ms: i64) -> Fault {
        let by_ms = if self.rng.chance(50) { step_ms } else { -step_ms };
        wrong.iter().for_each(|node| self.machines[*node].clock.set(by_ms));
        Fault::Clocks(wrong)
    }

    /// Brings another fault about, often to the node that leads.
    pub(super) fn begin(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let node = self.victim();
        if self.is_down(node) {
            return;
        }
        let fault = match self.rng.below(111) {
            0..6 if self.can_be_damaged(node) => return self.damage(sim, node, now),
            0..42 => self.take_down(sim, node),
            42..55 => {
                let (one, other) = self.city(self.city_of(node));
                if other.iter().all(|it| self.is_down(*it)) {
                    return;
                }
                self.count("cities parted");
                Fault::Parted(one, other)
            }
            55..68 => {
                self.count("node isolated");
                Fault::Parted(vec![node], self.others(node))
            }
            68..78 => {
                self.count("node hears nobody");
                Fault::Deaf(self.others(node), vec![node])
            }
            78..84 => {
                self.count("node is heard by nobody");
                Fault::Deaf(vec![node], self.others(node))
            }
            84..87 => {
                self.count("link holds everything back");
                Fault::HeldBack(node)
            }
            87..90 => {
                let other = (node + 1) % self.machines.len();
                self.count("slow link");
                Fault::Distant(node, other)
            }
            90..92 if !self.is_some_clock_wrong() => self.step_some_clocks(node),
            90..94 => {
                self.count("slow disk");
                let delay = Duration::from_millis(1 + self.rng.below(100));
                self.disks[node].fault(Some(DiskFault::Slow(delay)));
                Fault::SlowDisk(node)
            }
            94..97 => {
                self.failing.insert(node, "fsync fails");
                self.disks[node].fault(Some(DiskFault::SyncFails));
                return;
            }
            97..100 => {
                self.failing.insert(node, "disk full");
                self.disks[node].fault(Some(DiskFault::Full));
                return;
            }
            100..103 if self.all_are_sound() && self.may_have(LARGE_LOST) => {
                let leader = self.leader().filter(|leader| !self.is_down(*leader));
                let Some(leader) = leader else { return };
                self.count(LARGE_LOST);
                (self.lost_packets, self.lost_at) = (0, None);
                Fault::Narrow(leader)
            }
            103..106 if self.may_have(HELD_IN_TURN) => {
                self.hold_in_turn(self.leader().unwrap_or(node), now);
                return;
            }
            106..108 if self.can_be_copied(node) && self.may_have(COPIED) => {
                self.copy_machine(sim, node);
                return;
            }
            108..111 if !self.is_some_clock_wrong() => {
                let all = (0..self.machines.len()).collect();
                self.count("all clocks jump");
                self.step_clocks(all, SHARED_STEP_MS)
            }
            _ => return,
        };
        self.break_links(sim, &fault);
        self.end_later(now, fault);
    }
}
