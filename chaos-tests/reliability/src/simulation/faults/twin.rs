//! A machine is copied while its node runs: two processes go by one identity, and one of
//! them must end.

use std::fs;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use anyhow::ensure;
use registry_node::SimulatedDisk;
use turmoil::Sim;

use super::{COPIED, Nemesis};
use crate::simulation::machine::Machine;
use crate::simulation::put_back::OlderCopy;

/// Whoever follows asks the others each five seconds, and is told then.
const PATIENCE: Duration = Duration::from_secs(20);
/// Part of the message with which a process stops if its node runs twice.
const RUNS_TWICE: &str = "is also running as node";

/// A copy that runs beside its original.
pub(super) struct Twin {
    node: usize,
    machine: Machine,
    since: Duration,
    pub(super) is_over: bool,
    /// Whether the original has been restarted after it stopped because of the copy.
    has_restarted_original: bool,
}

impl Twin {
    /// Puts a copy of a node that is down into the network, where it starts.
    fn join(
        (node, original): (usize, &Machine),
        log: &SimulatedDisk,
        sim: &mut Sim<'_>,
    ) -> anyhow::Result<Self> {
        let mut machine = Machine::new(&original.node, &original.world, &original.history);
        machine.name = format!("{} copied", original.name);
        // Nobody else has an address like this.
        machine.node.address = IpAddr::V4(Ipv4Addr::new(10, 0, 1, 1));
        let data = &mut machine.node.config.node.data_dir;
        *data = data.with_extension("copied");
        fs::create_dir_all(data)?;
        let copy = OlderCopy::of(node, &original.node, log)?;
        copy.put_back(&machine.node, &machine.disk())?;
        machine.clone().join(sim);
        Ok(Self {
            node,
            machine,
            since: sim.elapsed(),
            is_over: false,
            has_restarted_original: false,
        })
    }
}

impl Nemesis {
    /// Whether a copy of this node's machine could be told from the original: once in a
    /// simulation, and where others of its city can hear both.
    pub(super) fn can_be_copied(&self, node: usize) -> bool {
        let (of_city, elsewhere) = self.city(self.city_of(node));
        self.twin.is_none() && self.all_are_sound() && of_city.len() > 1 && !elsewhere.is_empty()
    }

    /// The copy reaches its own city only. So it never leads, and what it votes for comes to
    /// nothing: all that it has can go with it.
    pub(super) fn copy_machine(&mut self, sim: &mut Sim<'_>, node: usize) {
        self.count(COPIED);
        self.crash(sim, node, "its machine is copied");
        let twin = Twin::join((node, &self.machines[node]), &self.disks[node], sim);
        let twin = twin.expect("room for a copy of a node");
        let (_, elsewhere) = self.city(self.city_of(node));
        for other in elsewhere {
            sim.partition(twin.machine.node.address, self.machines[other].node.address);
        }
        self.twin = Some(twin);
        self.stage.copy_runs(true);
        self.start(sim, node);
    }

    /// Removes the copy once either process has stopped, and restarts the original if it stops.
    ///
    /// The original can stop after the copy, if a peer heard of the copy last. One restart must be
    /// enough, because every peer accepts a process that it has not seen before.
    pub(super) fn end_twin(&mut self, sim: &mut Sim<'_>) -> anyhow::Result<()> {
        let is_open = |twin: &&mut Twin| !twin.has_restarted_original;
        let Some(twin) = self.twin.as_mut().filter(is_open) else { return Ok(()) };
        let (node, ended) = (twin.node, self.history.why_ended());
        let original = &self.machines[node].name;
        let has_ended = ended.get(original).is_some_and(|why| why.contains(RUNS_TWICE));
        if !twin.is_over {
            if !has_ended && !ended.contains_key(&twin.machine.name) {
                let is_patient = sim.elapsed() < twin.since + PATIENCE;
                ensure!(is_patient, "{original} runs twice, and neither of the two has ended");
                return Ok(());
            }
            twin.is_over = true;
            sim.crash(twin.machine.node.address);
            self.stage.copy_runs(false);
        }
        twin.has_restarted_original = has_ended;
        if has_ended && !self.is_down(node) {
            self.start(sim, node);
        }
        Ok(())
    }

    /// As the history calls the two processes of a machine that was copied.
    pub(in crate::simulation) fn twins(&self) -> Vec<&str> {
        match &self.twin {
            Some(twin) => vec![&*self.machines[twin.node].name, &*twin.machine.name],
            None => Vec::new(),
        }
    }
}
