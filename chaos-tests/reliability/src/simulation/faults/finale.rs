//! Carries out the steps with which a run ends: the loss of a city, its return, or an upgrade.

use registry_ledger::RULES_KNOWN;
use turmoil::Sim;

use super::Nemesis;
use crate::simulation::DISTANCE;
use crate::workload::Step;

pub(super) const CITY_LOST: &str = "city lost for good";
pub(super) const BOTH_FAIL_OVER: &str = "both cities fail over";

impl Nemesis {
    /// Carries out the step that the clients wait for, if any.
    pub(super) fn take_step(&mut self, sim: &mut Sim<'_>) {
        let Some(step) = self.stage.step.take() else { return };
        let (lost, others) = self.city(Step::LOST_CITY);
        match step {
            Step::OneLags => {
                let node = *self.rng.pick(&others).expect("a city has nodes");
                self.crash(sim, node, "killed before a city is lost");
                self.lags = Some(node);
            }
            Step::CityGone => {
                lost.iter().for_each(|node| self.crash(sim, *node, "lost with its city"));
                self.lags.take().into_iter().for_each(|node| self.start(sim, node));
                self.count(CITY_LOST);
            }
            Step::TurnsUp => lost.into_iter().for_each(|node| self.start(sim, node)),
            Step::TurnsUpCutOff => {
                self.connect_city(sim, Step::LOST_CITY, false);
                if self.before_split.is_empty() {
                    self.count(BOTH_FAIL_OVER);
                    let log = |node: usize| self.disks[node].committed().expect("an intact log");
                    self.before_split = lost.iter().map(|node| (*node, log(*node))).collect();
                } else {
                    lost.iter().for_each(|node| self.crash(sim, *node, "killed after the split"));
                }
                lost.into_iter().for_each(|node| self.start(sim, node));
            }
            Step::Reconnects => self.connect_city(sim, Step::LOST_CITY, true),
            Step::NewNodes => {
                lost.iter().for_each(|node| self.crash(sim, *node, "switched off"));
                self.switched_off = lost;
                for machine in std::mem::take(&mut self.spares) {
                    machine.clone().join(sim);
                    for other in &others {
                        sim.set_link_latency(machine.node.address, self.address(*other), DISTANCE);
                    }
                    self.disks.push(machine.disk());
                    self.machines.push(machine);
                }
            }
            Step::Upgrade(node) => {
                self.machines[node].rules_known.set(RULES_KNOWN);
                if !self.is_down(node) {
                    self.crash(sim, node, "stopped for its upgrade");
                    self.start(sim, node);
                }
            }
        }
    }
}
