//! What simulated nodes find around themselves.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use futures::StreamExt as _;
use registry_client::{BoxedDuplex, Dialler};
use registry_node::{
    BetweenRuns, ClockReading, Connection, Incoming, SimulatedDisk, SimulatedDisks, Simulation,
    TrustedClock,
};
use tokio::runtime::{self, Handle};
use turmoil::net::{TcpListener, TcpStream};

use crate::history::History;

/// The network is turmoil's; every log has a disk of its own, every node a clock.
pub(super) struct World {
    history: Rc<History>,
    disks: RefCell<BTreeMap<PathBuf, SimulatedDisk>>,
    clocks: RefCell<HashMap<runtime::Id, Clock>>,
    trusted_clocks: RefCell<HashMap<runtime::Id, Rc<TrustedClock>>>,
    /// Of nodes that ended to begin anew.
    between_runs: RefCell<BTreeMap<IpAddr, BetweenRuns>>,
}

/// How far a node's clock runs ahead, ms.
pub(super) type Clock = Rc<Cell<i64>>;

impl World {
    pub(super) fn new(history: Rc<History>) -> Self {
        let (disks, clocks, trusted_clocks, between_runs) = Default::default();
        Self { history, disks, clocks, trusted_clocks, between_runs }
    }

    /// Gives the node that runs in this runtime its machine's clock and its process's trusted clock.
    pub(super) fn goes_by(&self, clock: Clock, trusted: Rc<TrustedClock>) {
        self.clocks.borrow_mut().insert(Handle::current().id(), clock);
        self.trusted_clocks.borrow_mut().insert(Handle::current().id(), trusted);
    }

    /// A node ended, and wants this done before it starts again.
    pub(super) fn between_runs(&self, node: IpAddr, work: BetweenRuns) {
        self.between_runs.borrow_mut().insert(node, work);
    }

    /// Drops the work that a process had left to do when it was killed.
    pub(super) fn forget(&self, node: IpAddr) {
        self.between_runs.borrow_mut().remove(&node);
    }

    /// Whoever waits to be started again.
    pub(super) fn waiting(&self) -> Vec<IpAddr> {
        self.between_runs.borrow().keys().copied().collect()
    }

    /// Does what a node wanted done, if it did.
    pub(super) fn before_run(&self, node: IpAddr) -> anyhow::Result<()> {
        let work = self.between_runs.borrow_mut().remove(&node);
        work.map_or(Ok(()), |work| work().map(drop))
    }
}

/// How everybody in the simulated network dials.
pub(super) fn dialler() -> Dialler {
    Dialler::new(|address| {
        Box::pin(async move {
            let stream = TcpStream::connect(address.as_str()).await?;
            let stream: BoxedDuplex = Box::new(stream);
            Ok(stream)
        })
    })
}

impl Simulation for World {
    fn read_clocks(&self) -> ClockReading {
        let clocks = self.clocks.borrow();
        let ahead_ms = clocks.get(&Handle::current().id()).map_or(0, |clock| clock.get());
        let steady_ms = self.history.wall_ms(self.history.now());
        ClockReading { wall_ms: steady_ms.saturating_add(ahead_ms), steady_ms }
    }

    fn trusted_clock(&self) -> Rc<TrustedClock> {
        self.trusted_clocks.borrow_mut().entry(Handle::current().id()).or_default().clone()
    }

    fn dialler(&self) -> Dialler {
        dialler()
    }

    fn listen(&self, address: SocketAddr) -> Incoming {
        futures::stream::unfold(None, move |listener| async move {
            let listener = match listener {
                Some(listener) => listener,
                None => match TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port())).await {
                    Ok(listener) => listener,
                    Err(error) => return Some((Err(error), None)),
                },
            };
            let accepted = listener.accept().await;
            let accepted = accepted.map(|(stream, _)| Connection::Simulated(Box::new(stream)));
            Some((accepted, Some(listener)))
        })
        .boxed()
    }
}

impl SimulatedDisks for World {
    fn log_disk(&self, folder: &Path) -> SimulatedDisk {
        self.disks.borrow_mut().entry(folder.to_owned()).or_default().clone()
    }
}
