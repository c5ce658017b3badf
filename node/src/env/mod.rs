//! The node's environment: network, clock and threads.
//!
//! In production, the node uses the real network, clock and threads. In a simulation, every node of
//! the cluster runs on one thread, and one random seed determines the whole run. Every source of
//! nondeterminism must therefore go through this module or `registry_core::ids::random_bytes`.
//!
//! A simulation replaces the log's disk through the trait in `storage::log::disk`. A simulated disk
//! can lose unsynced writes, corrupt data, fill up, fail or be slow. The ledger's records stay in
//! RocksDB. Compaction is disabled in a simulation, so that RocksDB's background threads cannot
//! affect the run.

mod connection;
pub(crate) mod memory;
pub(crate) mod open_files;
pub(crate) mod ports;
pub(crate) mod recent_log;
mod trusted_clock;

use std::cell::RefCell;
use std::convert::Infallible;
use std::future::{Future, pending};
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures::executor::block_on;
use registry_core::dial::Dialler;
use registry_core::ids::random_bytes;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::{JoinError, JoinHandle, block_in_place, spawn_blocking};

pub(crate) use connection::listen;
pub use connection::{Connection, Incoming};
pub use trusted_clock::{ClockReading, TrustedClock};
pub(crate) use trusted_clock::{Reference, TrustedTime};

/// The parts of the environment that a simulation replaces.
pub trait Simulation {
    /// Reads the clocks of the calling node's machine.
    fn read_clocks(&self) -> ClockReading;
    /// Returns the trusted clock of the calling node's process.
    fn trusted_clock(&self) -> Rc<TrustedClock>;
    /// Returns the dialler for the calling node's outgoing connections.
    fn dialler(&self) -> Dialler;
    /// Returns the calling node's incoming connections on `address`.
    fn listen(&self, address: SocketAddr) -> Incoming;
}

thread_local! {
    static SIMULATION: RefCell<Option<Rc<dyn Simulation>>> = const { RefCell::new(None) };
}

/// Installs a simulation on this thread. `None` restores the real environment.
pub fn simulate(simulation: Option<Rc<dyn Simulation>>) {
    SIMULATION.set(simulation);
}

pub(crate) fn simulation() -> Option<Rc<dyn Simulation>> {
    SIMULATION.with_borrow(Clone::clone)
}

/// The trusted clock outside a simulation. It belongs to the process, so it outlives the restart of
/// Raft in a failover.
static TRUSTED_CLOCK: TrustedClock = TrustedClock::unconfirmed();

/// Calls `action` with this node's trusted clock.
pub(crate) fn with_trusted_clock<T>(action: impl FnOnce(&TrustedClock) -> T) -> T {
    match simulation() {
        Some(simulation) => action(&simulation.trusted_clock()),
        None => action(&TRUSTED_CLOCK),
    }
}

/// Returns the trusted time, together with the clock readings from which it was derived.
pub(crate) fn time() -> TrustedTime {
    let reading = simulation().map_or_else(ClockReading::of_machine, |it| it.read_clocks());
    with_trusted_clock(|clock| clock.time(reading))
}

/// Returns the trusted time, in ms since 1970-01-01 UTC.
pub(crate) fn now_ms() -> i64 {
    time().now_ms
}

/// Returns the trusted time for checking certificates and dating signatures, in ms since 1970-01-01
/// UTC. A simulation does not replace this time, because it uses real certificates.
pub(crate) fn certificate_time_ms() -> i64 {
    TRUSTED_CLOCK.time(ClockReading::of_machine()).now_ms
}

/// Returns a TLS certificate as the log records it. A simulation records a placeholder, because its
/// certificates have random keys and lengths.
pub(crate) fn recorded_certificate(der: &[u8]) -> Bytes {
    Bytes::copy_from_slice(if simulation().is_some() { b"simulated" } else { der })
}

/// Returns an identifier of the machine's current boot, or `None` if it is unknown. In a simulation,
/// every start of a node counts as a new boot.
pub(crate) fn boot_id() -> Option<String> {
    if simulation().is_some() {
        return None;
    }
    // The systemd unit hides /proc/sys from the node, and sets the variable instead.
    let from_kernel = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok();
    let id = from_kernel.or_else(|| std::env::var("REGISTRY_BOOT_ID").ok())?;
    Some(id.trim().replace('-', "")).filter(|id| !id.is_empty())
}

/// Receives SIGHUP, which makes the process reload its certificate files. A simulation never sends
/// it.
pub(crate) struct Hangups(Option<Signal>);

impl Hangups {
    /// Installs the handler, so that SIGHUP does not terminate the process.
    pub(crate) fn listen() -> io::Result<Self> {
        let signal = simulation().is_none().then(|| signal(SignalKind::hangup()));
        signal.transpose().map(Self)
    }

    /// Waits for the next SIGHUP.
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

/// Runs blocking work on a separate thread, or inline in a simulation.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    if simulation().is_some() { Ok(work()) } else { spawn_blocking(work).await }
}

/// Spawns a task that blocks between its await points. It gets its own thread, except in a
/// simulation.
pub(crate) fn spawn_busy<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    match simulation() {
        Some(_) => tokio::spawn(work),
        None => spawn_blocking(|| block_on(work)),
    }
}

/// Runs blocking work on the current thread, after moving other tasks off that thread.
pub(crate) fn in_place<T>(work: impl FnOnce() -> T) -> T {
    if simulation().is_some() { work() } else { block_in_place(work) }
}

/// In a simulation, sometimes sleeps briefly so that other tasks can run. Simulated work takes no
/// time, so tasks would otherwise never interleave with it. Does nothing in production.
pub(crate) async fn take_time() {
    let drawn = simulation().and_then(|_| random_bytes().ok());
    if let Some([drawn @ 0..8]) = drawn {
        tokio::time::sleep(Duration::from_millis(4 * u64::from(drawn))).await;
    }
}

/// Aborts the process, like a power failure. In a simulation the future never resolves, and the
/// node hangs until the simulation notices the disk failure.
pub(crate) fn end_process() -> impl Future<Output = Infallible> {
    if simulation().is_none() {
        std::process::abort();
    }
    std::future::pending()
}
