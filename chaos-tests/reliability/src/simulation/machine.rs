//! A machine of the simulated network, and the node that stands there.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use registry_node::{SimulatedDisk, SimulatedDisks as _, TrustedClock};
use turmoil::Sim;

use super::plan::Node;
use super::world::{Clock, World};
use crate::history::History;

/// All that a node needs to be started again and again.
#[derive(Clone)]
pub(super) struct Machine {
    /// As the history calls whoever runs there.
    pub(super) name: String,
    pub(super) node: Node,
    pub(super) clock: Clock,
    /// The trusted clock of the node's process. A new process has an unconfirmed clock, as after a
    /// boot, but a recovery or a repair restarts the node within its process.
    trusted_clock: Rc<RefCell<Rc<TrustedClock>>>,
    /// The newest rules that the installed release knows.
    pub(super) rules_known: Rc<Cell<u32>>,
    pub(super) world: Rc<World>,
    pub(super) history: Rc<History>,
}

impl Machine {
    pub(super) fn new(node: &Node, world: &Rc<World>, history: &Rc<History>) -> Self {
        Self {
            name: node.config.node.name.clone(),
            node: node.clone(),
            clock: Clock::default(),
            trusted_clock: Rc::default(),
            rules_known: Rc::new(node.config.rules_known.into()),
            world: world.clone(),
            history: history.clone(),
        }
    }

    /// The disk of the node's log.
    pub(super) fn disk(&self) -> SimulatedDisk {
        self.world.log_disk(&self.node.log())
    }

    /// Puts it into the network, where its node starts.
    pub(super) fn join(self, sim: &mut Sim<'_>) {
        sim.host(self.node.address, move || self.clone().run());
    }

    /// One process of the node, from its start to its end.
    async fn run(self) -> turmoil::Result {
        let disk = self.disk();
        let Self { name, node, clock, trusted_clock, rules_known, world, history } = self;
        let Node { mut config, address, .. } = node;
        config.rules_known = rules_known.get();
        if !world.waiting().contains(&address) {
            trusted_clock.take();
        }
        world.goes_by(clock, trusted_clock.borrow().clone());
        history.started(&name);
        let runs = async {
            world.before_run(address)?;
            registry_node::run_simulated(config).await
        };
        match runs.await {
            // A real one would have ended at once, before it could say anything.
            _ if disk.has_failed() => std::future::pending().await,
            Ok(Some(work)) => world.between_runs(address, work),
            ended => history.ended(&name, ended.map(drop)),
        }
        Ok(())
    }
}
