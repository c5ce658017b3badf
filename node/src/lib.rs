//! One node of the two-city registry.
//!
//! The modules, in reading order:
//!
//! - `config`: the node's settings
//! - `services`: the client RPCs
//! - `security`: authentication and authorization
//! - `decode`: conversion of requests to ledger commands
//! - `raft`: the log that is replicated across both cities
//! - `storage`: all data on disk
//! - `env`: network, clock and randomness, either real or simulated
//!
//! The business rules are in the `registry-ledger` package.

#[cfg(feature = "planted")]
use registry_ledger::planted;
use registry_wording::text;

mod config;
mod consensus_types;
mod decode;
mod env;
#[doc(hidden)]
pub mod fuzz;
#[cfg(test)]
mod layers_tests;
#[doc(hidden)]
pub mod measure;
#[cfg(test)]
mod messages_tests;
mod operations;
mod raft;
mod restore;
mod security;
mod services;
mod storage;

use std::io;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use futures::future::LocalBoxFuture;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

pub use config::{Config, LogFormat};
pub use env::recent_log::RecentLog;
pub use env::{ClockReading, Connection, Incoming, Simulation, TrustedClock, simulate};
use env::{Hangups, open_files};
pub use raft::RunsTwice;
use raft::{Closed, CorruptLedger, LaterRules, OtherFolder, Replica};
pub use restore::{NotMade, RestoreOrder, RestoreRefused, RestoreReport, restore};
use security::Certificates;
pub use security::key_module::serve_key_module;
use security::tls::TlsError;
pub use services::diagnosis::{HostReport, check_host};
use services::quota::Quotas;
use services::rpc::requests::Requests;
use storage::repair::RepairFolders;
pub use storage::{
    DiskCopy, DiskFault, SimulatedDisk, SimulatedDisks, commands_in, simulate_disks,
};
use storage::{StorageError, StorageThreads, data_dir};

/// How long a stopping leader tries to transfer leadership. After that, the other nodes hold an
/// election.
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a stopping node waits for open calls.
const DRAIN: Duration = Duration::from_secs(5);
/// How long a node waits for open calls before a recovery, or if it stops as the leader. The wait
/// is short because the whole cluster accepts no writes in the meantime.
const SHORT_DRAIN_TIMEOUT: Duration = Duration::from_millis(300);

/// Runs a node until it receives SIGTERM or Ctrl-C, or fails.
///
/// A leader transfers leadership before it stops. The function returns once the storage is closed.
/// A recovery or a repair also closes the storage, but then restarts the node within this call.
///
/// # Errors
/// If the storage is corrupt, a port cannot be opened, or Raft stops.
pub fn run(config: Config) -> anyhow::Result<()> {
    open_files::raise_limit();
    // If this node is already running, the second process must fail before it touches a file or
    // calls a peer.
    check_ports_are_free(&config)?;
    let config = Arc::new(config);
    loop {
        // Lock the folder for each run, because the last run may have ended with its deletion.
        let _lock = data_dir::lock(&config.node.data_dir)?;
        let was_requested = RepairFolders::of(&config.node.data_dir).requested().is_some();
        let threads = StorageThreads::default();
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
        let ended = runtime.block_on(serve(config.clone(), &threads, listen_for_stop));
        // Dropping the runtime ends every task that could still use the storage.
        drop(runtime);
        threads.join_when_idle();
        let Some(closed) = repair_if_requested(&config, was_requested, ended)? else {
            return Ok(());
        };
        if !with_storage_closed(&config, closed)? {
            return Ok(());
        }
    }
}

/// Turns the failure of a run into a repair, if a damaged record or log entry has stopped the node.
/// A run that fails although it began with such a request must end the process, or it would repeat.
fn repair_if_requested(
    config: &Config,
    was_requested: bool,
    ended: anyhow::Result<Option<Closed>>,
) -> anyhow::Result<Option<Closed>> {
    match (ended, RepairFolders::of(&config.node.data_dir).requested()) {
        (Err(error), Some(damage)) if !was_requested && raft::has_peers(config) => {
            tracing::error!(error = format!("{error:#}"), "damaged data has stopped this node");
            Ok(Some(Closed::Repair(damage)))
        }
        (ended, _) => ended,
    }
}

/// Checks that every port is free, by binding and releasing it. The ports stay closed while the
/// storage opens, so that callers fail fast and try another node.
fn check_ports_are_free(config: &Config) -> anyhow::Result<()> {
    let ports = [
        ("node.peer_listen", Some(config.node.peer_listen)),
        ("node.client_listen", Some(config.node.client_listen)),
        ("node.metrics_listen", config.node.metrics_listen),
    ];
    for (key, address) in ports {
        let Some(address) = address else { continue };
        env::ports::bind_without_listening(address).with_context(|| {
            text!("cannot listen on {key} {address}; check that this machine has the address, and that the node is not already running")
        })?;
    }
    Ok(())
}

/// Runs a recovery, a wipe or a step of a repair, all of which need the storage to be closed.
/// Returns whether the node should restart.
fn with_storage_closed(config: &Config, closed: Closed) -> anyhow::Result<bool> {
    let data = &config.node.data_dir;
    match closed {
        Closed::Recover(begun) => {
            match storage::recovery::begin(data, config.node.id, &begun)? {
                Ok(copy) => {
                    tracing::warn!(copy = %copy.display(), "the data folder was copied before the recovery; restarting")
                }
                Err(why) => {
                    tracing::error!(%why, "the recovery was not started on this node; restarting")
                }
            }
            Ok(true)
        }
        Closed::Repair(damage) => {
            RepairFolders::of(data).request(&damage)?;
            tracing::warn!("restarting, to replace the damaged data with a copy from a peer");
            Ok(true)
        }
        Closed::Refilled => {
            RepairFolders::of(data).install()?;
            tracing::warn!(
                "the damaged data was replaced, and moved to the folder `damaged`; restarting"
            );
            Ok(true)
        }
        Closed::Chosen => {
            tracing::warn!("operators have chosen this node's ledger; restarting");
            Ok(true)
        }
        Closed::Wipe => {
            data_dir::wipe(data)?;
            tracing::warn!(
                node = config.node.name,
                "this node's data was removed; give the node a new id before it is started again"
            );
            Ok(false)
        }
    }
}

/// Returns whether the node exited because a certificate or key is unusable. Restarting with the
/// same files does not help.
#[must_use]
pub fn needs_other_certificates(error: &anyhow::Error) -> bool {
    error.is::<TlsError>()
}

/// Returns whether the node exited because its data needs a different release. Restarting the same
/// binary does not help.
#[must_use]
pub fn needs_other_version(error: &anyhow::Error) -> bool {
    error.downcast_ref::<LaterRules>().is_some()
        || matches!(error.downcast_ref(), Some(StorageError::OtherFormat { .. }))
}

/// Returns whether the node exited because its data folder is damaged or belongs to another node,
/// or because its ledger is corrupt. An operator must investigate before a restart.
#[must_use]
pub fn needs_other_folder(error: &anyhow::Error) -> bool {
    error.downcast_ref::<OtherFolder>().is_some()
        || error.downcast_ref::<CorruptLedger>().is_some()
        || matches!(
            error.downcast_ref(),
            Some(
                StorageError::Corrupt { .. }
                    | StorageError::LogTailLost { .. }
                    | StorageError::Unrepairable { .. }
                    | StorageError::UnfinishedRestore(_)
            )
        )
}

/// Work to run while a node's storage is closed. It returns whether the node should restart.
pub type BetweenRuns = Box<dyn FnOnce() -> anyhow::Result<bool>>;

/// Runs a node in this thread's simulation. Dropping the future simulates a crash.
///
/// If the node stopped for a recovery or a wipe, the result is the work to run after all its tasks
/// have ended and before it restarts.
///
/// # Errors
/// See [`run`].
pub fn run_simulated(
    config: Config,
) -> LocalBoxFuture<'static, anyhow::Result<Option<BetweenRuns>>> {
    Box::pin(async {
        let config = Arc::new(config);
        let threads = StorageThreads::default();
        let was_requested = RepairFolders::of(&config.node.data_dir).requested().is_some();
        let ended = serve(config.clone(), &threads, || Ok(Box::pin(std::future::pending()))).await;
        Ok(repair_if_requested(&config, was_requested, ended)?.map(|closed| {
            let between: BetweenRuns = Box::new(move || with_storage_closed(&config, closed));
            between
        }))
    })
}

/// Serves until the node stops. Returns the recovery or wipe, if any, to run once the storage is
/// closed.
///
/// This future is boxed to save compile time. A future is compiled again wherever its type is named,
/// and this future contains the whole node.
fn serve<'a>(
    config: Arc<Config>,
    threads: &'a StorageThreads,
    listen_for_stop: fn() -> io::Result<StopSignal>,
) -> LocalBoxFuture<'a, anyhow::Result<Option<Closed>>> {
    Box::pin(serve_until(config, threads, listen_for_stop))
}

async fn serve_until(
    config: Arc<Config>,
    threads: &StorageThreads,
    listen_for_stop: fn() -> io::Result<StopSignal>,
) -> anyhow::Result<Option<Closed>> {
    let certificates = Arc::new(Certificates::load(&config)?);
    tokio::spawn(certificates.clone().follow_files(Hangups::listen()?));
    let running = raft::start(config.clone(), certificates.clone(), threads).await?;
    let stop_asked = listen_for_stop()?;
    let (stop, stopping) = oneshot::channel::<()>();
    let (requests, quotas) = (Requests::new(), Quotas::new(&config.limits));
    let mut peer_port = pin!(running.serve_peer_port(config.clone()));
    let client_port = services::serve_client_port(
        config.clone(),
        certificates.clone(),
        Replica::Member(running.consensus.clone()),
        Arc::clone(&requests),
        Arc::clone(&quotas),
        // Stop on an error too, because an error means that the sender was dropped.
        async move { drop(stopping.await) },
    );
    let mut client_port = Box::pin(async {
        running.consensus.wait_for_revocation_lists().await;
        client_port.await
    });
    let replica = Replica::Member(running.consensus.clone());
    let mut metrics =
        services::metrics::serve(&config, &certificates, replica, requests, quotas).await?;
    tracing::info!(
        node = config.node.name,
        city = config.node.city,
        client_port = %config.node.client_listen,
        peer_port = %config.node.peer_listen,
        "node started"
    );
    let closed = tokio::select! {
        ended = &mut peer_port => return ended.and(Err(anyhow!("the peer port closed unexpectedly"))),
        ended = &mut client_port => return Ok(ended?).and(Err(anyhow!("the client port closed unexpectedly"))),
        failure = running.failure() => return Err(failure),
        () = stop_asked => None,
        closed = running.consensus.to_be_closed() => Some(closed),
    };
    if closed.is_none() {
        let consensus = &running.consensus;
        let leaving = Box::pin(async {
            let stepping = tokio::time::timeout(STEP_DOWN_TIMEOUT, consensus.step_down(|_| true));
            tokio::join!(stepping, consensus.say_stopping()).0
        });
        // Keep serving both ports during the transfer, so that callers are redirected to the new
        // leader.
        tokio::select! {
            ended = &mut peer_port => return ended.and(Err(anyhow!("the peer port closed unexpectedly"))),
            ended = &mut client_port => return Ok(ended?).and(Err(anyhow!("the client port closed unexpectedly"))),
            _timed_out = leaving => {}
        }
    }
    drop(stop);
    let blocks_writes = closed.is_some() || running.consensus.abandon_leadership();
    let drain = if blocks_writes { SHORT_DRAIN_TIMEOUT } else { DRAIN };
    // Let open calls finish before the node leaves Raft. They need the peer port to commit.
    tokio::select! {
        ended = &mut peer_port => ended?,
        drained = tokio::time::timeout(drain, client_port) => match drained {
            Ok(ended) => ended?,
            Err(_) => tracing::warn!("calls were still open after {drain:?}"),
        },
    }
    metrics.shutdown().await;
    match closed {
        // A damaged ledger is not flushed, because it will be replaced and the flush could fail.
        Some(Closed::Repair(_)) => running.abandon().await,
        _ => running.stop().await?,
    }
    tracing::info!("node stopped");
    Ok(closed)
}

/// Serves reads from a copy of a data folder, or from a snapshot, until SIGTERM or Ctrl-C.
///
/// The folder is never modified and no other node is contacted. Only the client port, its
/// certificates, the limits and the member names are used from the configuration.
///
/// # Errors
/// If the client port cannot be opened, or the folder is in use, damaged, in another format or from
/// another cluster.
///
/// With `despite_damage`, altered records are not an error. They are served as far as they are
/// readable, so that an audit can identify them.
pub fn serve_copy(config: Config, folder: &Path, despite_damage: bool) -> anyhow::Result<()> {
    open_files::raise_limit();
    let config = Arc::new(config);
    let copy = raft::StoredCopy::open(config.clone(), folder, despite_damage)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(Box::pin(async {
        let certificates = Arc::new(Certificates::load_for_copy(&config, folder)?);
        tokio::spawn(certificates.clone().follow_files(Hangups::listen()?));
        let (stop, stopping) = oneshot::channel::<()>();
        let stopped = async move { drop(stopping.await) };
        let mut client_port = pin!(services::serve_client_port(
            config.clone(),
            certificates,
            Replica::Copy(copy),
            Requests::new(),
            Quotas::new(&config.limits),
            stopped
        ));
        tokio::select! {
            ended = &mut client_port => return Ok(ended?),
            () = listen_for_stop()? => {}
        }
        drop(stop);
        match tokio::time::timeout(DRAIN, client_port).await {
            Ok(ended) => ended?,
            Err(_) => tracing::warn!("calls were still open after {DRAIN:?}"),
        }
        tracing::info!("copy closed");
        Ok(())
    }))
}

/// Resolves when the node is asked to stop.
type StopSignal = LocalBoxFuture<'static, ()>;

/// Installs the handlers of SIGTERM and Ctrl-C. Call it before a port opens, so that a node which
/// has been seen running always stops in order.
fn listen_for_stop() -> io::Result<StopSignal> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    Ok(Box::pin(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    }))
}
