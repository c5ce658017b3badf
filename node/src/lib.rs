//! One member of the two-city registry.
//!
//! Modules in reading order: `config` (what the node is told), `services`
//! (what clients call), `security` (who may), `decode` (requests to ledger
//! commands), `raft` (one log in both cities), `storage` (all of it on disk),
//! `env` (network, clock and chance: real ones or a simulation's).
//! The rules live in the package `registry-ledger`.

#[cfg(feature = "planted")]
use registry_ledger::planted;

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
mod operations;
mod raft;
mod restore;
mod security;
mod services;
mod storage;

use std::net::TcpListener;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use futures::future::LocalBoxFuture;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

pub use config::{Config, LogFormat};
pub use env::{Connection, Incoming, Simulation, simulate};
use env::{Hangups, open_files};
pub use raft::RunsTwice;
use raft::{Closed, CorruptLedger, LaterRules, OtherFolder, Replica};
pub use restore::{NotMade, RestoreOrder, RestoreRefused, RestoreReport, restore};
use security::Certificates;
use security::tls::TlsError;
use services::quota::Quotas;
use services::requests::Requests;
pub use storage::{
    DiskCopy, DiskFault, SimulatedDisk, SimulatedDisks, commands_in, simulate_disks,
};
use storage::{StorageError, StorageThreads, data_dir};

/// How long a stopping leader tries to transfer the leadership; then the others elect.
const STEP_DOWN: Duration = Duration::from_secs(3);
/// How long a stopping node waits for open calls.
const DRAIN: Duration = Duration::from_secs(5);
/// The same before a recovery: nobody gets an answer from this node meanwhile.
const RECOVERY_DRAIN: Duration = Duration::from_millis(300);

/// Runs a node until it is told to stop (SIGTERM or Ctrl-C) or cannot go on. One that
/// leads transfers the leadership before it stops. Returns once its storage is closed. A
/// recovery closes the storage as well, and then the node starts again.
///
/// # Errors
/// When storage cannot be trusted, a port cannot be opened, or consensus stops.
pub fn run(config: Config) -> anyhow::Result<()> {
    open_files::raise_limit();
    // A second process for a running node must fail before it touches a file or calls a peer.
    check_ports_are_free(&config)?;
    let _lock = data_dir::lock(&config.node.data_dir)?;
    let config = Arc::new(config);
    loop {
        let threads = StorageThreads::default();
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
        let ended = runtime.block_on(serve(config.clone(), &threads, Box::pin(stop_asked())));
        // Ends every task, and with them whoever could still use the storage.
        drop(runtime);
        threads.join_when_idle();
        let Some(closed) = ended? else { return Ok(()) };
        if !with_storage_closed(&config, closed)? {
            return Ok(());
        }
    }
}

/// Binds and releases each port. The ports stay closed while the storage opens, so that callers
/// go to another node immediately.
fn check_ports_are_free(config: &Config) -> anyhow::Result<()> {
    let ports = [
        ("node.peer_listen", Some(config.node.peer_listen)),
        ("node.client_listen", Some(config.node.client_listen)),
        ("node.metrics_listen", config.node.metrics_listen),
    ];
    for (key, address) in ports {
        let Some(address) = address else { continue };
        TcpListener::bind(address).with_context(|| {
            format!("cannot listen on {key} {address}; check that this machine has the address, and that the node is not already running")
        })?;
    }
    Ok(())
}

/// Does what nobody may use the storage meanwhile for; whether the node starts again.
fn with_storage_closed(config: &Config, closed: Closed) -> anyhow::Result<bool> {
    let data = &config.node.data_dir;
    match closed {
        Closed::Recover(begun) => {
            match storage::recovery::begin(data, config.node.id, &begun)? {
                Ok(copy) => {
                    tracing::warn!(copy = %copy.display(), "storage copied; starting again")
                }
                Err(why) => tracing::error!(%why, "no recovery begins here; starting again"),
            }
            Ok(true)
        }
        Closed::Wipe => {
            data_dir::wipe(data)?;
            tracing::warn!(
                node = config.node.name,
                "data removed; give this node a new id before it is started again"
            );
            Ok(false)
        }
    }
}

/// Whether a node ended because a certificate or key cannot be used: starting it again with the
/// same files changes nothing.
#[must_use]
pub fn needs_other_certificates(error: &anyhow::Error) -> bool {
    error.is::<TlsError>()
}

/// Whether a node ended because another version of the program must run here:
/// starting the same one again changes nothing.
#[must_use]
pub fn needs_other_version(error: &anyhow::Error) -> bool {
    error.downcast_ref::<LaterRules>().is_some()
        || matches!(error.downcast_ref(), Some(StorageError::OtherFormat { .. }))
}

/// Whether a node ended because of its data folder, which is damaged or not its own, or
/// because its ledger is corrupt. An operator must look at it before it starts again.
#[must_use]
pub fn needs_other_folder(error: &anyhow::Error) -> bool {
    error.downcast_ref::<OtherFolder>().is_some()
        || error.downcast_ref::<CorruptLedger>().is_some()
        || matches!(
            error.downcast_ref(),
            Some(
                StorageError::Corrupt { .. }
                    | StorageError::LogTailLost { .. }
                    | StorageError::UnfinishedRestore(_)
            )
        )
}

/// Work on a node's closed storage; answers whether the node starts again.
pub type BetweenRuns = Box<dyn FnOnce() -> anyhow::Result<bool>>;

/// Runs a node in the simulation that this thread belongs to, until it is dropped, which
/// is a crash. Answers what is to be done once nothing of it is left and before it starts
/// again, if it ended for that.
///
/// # Errors
/// As [`run`].
pub fn run_simulated(
    config: Config,
) -> LocalBoxFuture<'static, anyhow::Result<Option<BetweenRuns>>> {
    Box::pin(async {
        let config = Arc::new(config);
        let threads = StorageThreads::default();
        let ended = serve(config.clone(), &threads, Box::pin(std::future::pending())).await?;
        Ok(ended.map(|closed| {
            let between: BetweenRuns = Box::new(move || with_storage_closed(&config, closed));
            between
        }))
    })
}

/// Serves until the end; says what is to be done with the storage closed.
///
/// Boxed, as is what it waits for: a future is compiled by whoever names its type, and
/// this one has the whole node in it.
fn serve<'a>(
    config: Arc<Config>,
    threads: &'a StorageThreads,
    stop_asked: LocalBoxFuture<'a, anyhow::Result<()>>,
) -> LocalBoxFuture<'a, anyhow::Result<Option<Closed>>> {
    Box::pin(serve_until(config, threads, stop_asked))
}

async fn serve_until(
    config: Arc<Config>,
    threads: &StorageThreads,
    stop_asked: LocalBoxFuture<'_, anyhow::Result<()>>,
) -> anyhow::Result<Option<Closed>> {
    let certificates = Arc::new(Certificates::load(&config)?);
    tokio::spawn(certificates.clone().follow_files(Hangups::listen()?));
    let running = raft::start(config.clone(), certificates.clone(), threads).await?;
    let (stop, stopping) = oneshot::channel::<()>();
    let (requests, quotas) = (Requests::new(), Quotas::new(&config.limits));
    let mut peer_port = pin!(running.serve_peer_port(config.clone()));
    let client_port = services::serve_client_port(
        config.clone(),
        certificates.clone(),
        Replica::Member(running.consensus.clone()),
        Arc::clone(&requests),
        Arc::clone(&quotas),
        // An error means that the sender is gone, which is a stop as well.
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
        ended = &mut peer_port => return ended.and(Err(anyhow!("the peer port closed"))),
        ended = &mut client_port => return Ok(ended?).and(Err(anyhow!("the client port closed"))),
        failure = running.failure() => return Err(failure),
        asked = stop_asked => { asked?; None },
        closed = running.consensus.to_be_closed() => Some(closed),
    };
    if closed.is_none() {
        let consensus = &running.consensus;
        let leaving = Box::pin(async {
            let stepping = tokio::time::timeout(STEP_DOWN, consensus.step_down(|_| true));
            tokio::join!(stepping, consensus.say_stopping()).0
        });
        // Both ports are served meanwhile: whoever asks is told who leads now.
        tokio::select! {
            ended = &mut peer_port => return ended.and(Err(anyhow!("the peer port closed"))),
            ended = &mut client_port => return Ok(ended?).and(Err(anyhow!("the client port closed"))),
            stepped = leaving => {
                if stepped.is_err() {
                    tracing::warn!("stopping as the leader; the others will elect");
                }
            }
        }
    }
    drop(stop);
    let drain = if closed.is_some() { RECOVERY_DRAIN } else { DRAIN };
    // Open calls get their answers before the node leaves the consensus, which
    // needs the peer port until then.
    tokio::select! {
        ended = &mut peer_port => ended?,
        drained = tokio::time::timeout(drain, client_port) => match drained {
            Ok(ended) => ended?,
            Err(_) => tracing::warn!("calls were still open after {drain:?}"),
        },
    }
    metrics.shutdown().await;
    running.stop().await?;
    tracing::info!("node stopped");
    Ok(closed)
}

/// Answers reads from a copy of a node's data folder, or from one of its
/// snapshots, until it is told to stop (SIGTERM or Ctrl-C). Not a byte of the
/// folder changes, and no other node is asked. Of the configuration only the
/// client port, its certificates, the limits and the members' names count.
///
/// # Errors
/// When the folder is in use, damaged, of another format or of another cluster,
/// or the client port cannot be opened. `despite_damage` serves what can be read
/// of altered records, so that an audit finds them.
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
            asked = stop_asked() => asked?,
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

async fn stop_asked() -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        _ = terminate.recv() => Ok(()),
        interrupted = tokio::signal::ctrl_c() => Ok(interrupted?),
    }
}
