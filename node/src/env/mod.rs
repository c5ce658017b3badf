//! What a node finds around itself: network, clock and threads.
//!
//! They are real, unless a simulation owns the thread: then one seed decides all of
//! them, and every node of a cluster runs on that thread. Whatever could differ
//! between two runs is asked for here, or drawn by `registry_core::ids::random_bytes`.
//!
//! The log's disk is replaced behind the trait of `storage::log_disk`: a simulated one loses what
//! was not synced, rots, fills up, refuses or takes its time. The ledger's records stay in RocksDB,
//! which merges no files in a simulation, so that its threads decide nothing.

mod connection;
pub(crate) mod open_files;

use std::cell::RefCell;
use std::convert::Infallible;
use std::future::{Future, pending};
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures::executor::block_on;
use registry_core::dial::Dialler;
use registry_core::ids::random_bytes;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::{JoinError, JoinHandle, block_in_place, spawn_blocking};

pub(crate) use connection::listen;
pub use connection::{Connection, Incoming};

/// What a simulation puts in the place of the real environment.
pub trait Simulation {
    /// The clock of the node that asks, ms since 1970-01-01 UTC.
    fn now_ms(&self) -> i64;
    /// How the node that asks reaches others.
    fn dialler(&self) -> Dialler;
    /// Connections that reach the node that asks.
    fn listen(&self, address: SocketAddr) -> Incoming;
}

thread_local! {
    static SIMULATION: RefCell<Option<Rc<dyn Simulation>>> = const { RefCell::new(None) };
}

/// Gives this thread to a simulation, or takes it back.
pub fn simulate(simulation: Option<Rc<dyn Simulation>>) {
    SIMULATION.set(simulation);
}

pub(crate) fn simulation() -> Option<Rc<dyn Simulation>> {
    SIMULATION.with_borrow(Clone::clone)
}

/// The clock of the wall, ms since 1970-01-01 UTC.
pub(crate) fn now_ms() -> i64 {
    match simulation() {
        Some(simulation) => simulation.now_ms(),
        None => {
            let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
            i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
        }
    }
}

/// SIGHUP, by which a process is told to look at its files again. None comes in a
/// simulation.
pub(crate) struct Hangups(Option<Signal>);

impl Hangups {
    /// From now on the signal does not end the process.
    pub(crate) fn listen() -> io::Result<Self> {
        let signal = simulation().is_none().then(|| signal(SignalKind::hangup()));
        signal.transpose().map(Self)
    }

    /// Resolves at the next one.
    pub(crate) async fn next(&mut self) {
        let came = match &mut self.0 {
            Some(signal) => signal.recv().await,
            None => None,
        };
        if came.is_none() {
            pending().await
        }
    }
}

/// Work that would hold up the runtime, on a thread of its own.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    if simulation().is_some() { Ok(work()) } else { spawn_blocking(work).await }
}

/// A task that holds up its thread between its waits, on a thread of its own.
pub(crate) fn spawn_busy<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    match simulation() {
        Some(_) => tokio::spawn(work),
        None => spawn_blocking(|| block_on(work)),
    }
}

/// The same on this thread, which other tasks leave meanwhile.
pub(crate) fn in_place<T>(work: impl FnOnce() -> T) -> T {
    if simulation().is_some() { work() } else { block_in_place(work) }
}

/// Work takes no time in a simulation: sometimes others go on meanwhile all the same, as
/// they do on threads of their own.
pub(crate) async fn take_time() {
    let drawn = simulation().and_then(|_| random_bytes().ok());
    if let Some([drawn @ 0..8]) = drawn {
        tokio::time::sleep(Duration::from_millis(4 * u64::from(drawn))).await;
    }
}

/// Ends the process at once, as a power cut would. In a simulation the node only stands
/// still, until it is seen that its disk has failed.
pub(crate) fn end_process() -> impl Future<Output = Infallible> {
    if simulation().is_none() {
        std::process::abort();
    }
    std::future::pending()
}
