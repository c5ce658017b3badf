//! The client port's gRPC services. They contain no business rules.
//!
//! Each service decodes a request, calls the cluster through `rpc::gateway` and encodes the
//! response. The gate authorises every call before it reaches a service.

mod alarms;
mod backup;
mod cash;
mod cluster;
mod compliance;
mod controls;
pub(crate) mod diagnosis;
mod emissions;
mod encode;
mod green_finance;
mod holder;
mod inclusive;
mod instrument;
mod lock;
pub(crate) mod metrics;
mod pledge;
mod pre_trade;
mod proof;
mod query;
pub(crate) mod quota;
mod repo;
pub(crate) mod rpc;
mod settlement;

use rpc::gate::{CLUSTER_ID, Gate, RECOVERY_EPOCH};
use std::future::{Future, pending};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use backup::Pins;
use futures::future::{select, try_join};
use quota::{Quotas, admit_connections};
use registry_proto::registry::account_service_server::AccountServiceServer;
use registry_proto::registry::auction_service_server::AuctionServiceServer;
use registry_proto::registry::backup_service_server::BackupServiceServer;
use registry_proto::registry::carry_over_service_server::CarryOverServiceServer;
use registry_proto::registry::cash_service_server::CashServiceServer;
use registry_proto::registry::cluster_service_server::ClusterServiceServer;
use registry_proto::registry::compliance_file_service_server::ComplianceFileServiceServer;
use registry_proto::registry::compliance_service_server::ComplianceServiceServer;
use registry_proto::registry::consent_service_server::ConsentServiceServer;
use registry_proto::registry::control_service_server::ControlServiceServer;
use registry_proto::registry::emissions_service_server::EmissionsServiceServer;
use registry_proto::registry::event_service_server::EventServiceServer;
use registry_proto::registry::green_finance_service_server::GreenFinanceServiceServer;
use registry_proto::registry::inclusive_service_server::InclusiveServiceServer;
use registry_proto::registry::instrument_service_server::InstrumentServiceServer;
use registry_proto::registry::lock_service_server::LockServiceServer;
use registry_proto::registry::offset_service_server::OffsetServiceServer;
use registry_proto::registry::parameter_service_server::ParameterServiceServer;
use registry_proto::registry::pledge_service_server::PledgeServiceServer;
use registry_proto::registry::pre_trade_service_server::PreTradeServiceServer;
use registry_proto::registry::price_service_server::PriceServiceServer;
use registry_proto::registry::proof_service_server::ProofServiceServer;
use registry_proto::registry::publication_service_server::PublicationServiceServer;
use registry_proto::registry::query_service_server::QueryServiceServer;
use registry_proto::registry::recovery_service_server::RecoveryServiceServer;
use registry_proto::registry::repo_service_server::RepoServiceServer;
use registry_proto::registry::settlement_service_server::SettlementServiceServer;
use rpc::gateway::Gateway;
use rpc::pace::RateLimits;
use rpc::requests::Requests;
use tokio::sync::watch;
use tonic::body::Body;
use tonic::codegen::http::{HeaderValue, Response};
use tonic::service::Routes;
use tonic::transport::Server;
use tower::util::MapResponse;

use crate::config::Config;
use crate::env::listen;
use crate::raft::{Directory, Replica};
use crate::security::{Certificates, Port, secured};
use crate::storage::{BackupStore, StorageError};

/// The services of `registry.v1`, by the names that reflection and health checks use.
const SERVICES: &[&str] = &[
    "registry.v1.AccountService",
    "registry.v1.CashService",
    "registry.v1.InstrumentService",
    "registry.v1.SettlementService",
    "registry.v1.PledgeService",
    "registry.v1.PriceService",
    "registry.v1.EventService",
    "registry.v1.ControlService",
    "registry.v1.ComplianceService",
    "registry.v1.QueryService",
    "registry.v1.ClusterService",
    "registry.v1.RecoveryService",
    "registry.v1.BackupService",
    "registry.v1.InclusiveService",
    "registry.v1.RepoService",
    "registry.v1.ParameterService",
    "registry.v1.AuctionService",
    "registry.v1.CarryOverService",
    "registry.v1.ConsentService",
    "registry.v1.LockService",
    "registry.v1.OffsetService",
    "registry.v1.PreTradeService",
    "registry.v1.PublicationService",
    "registry.v1.ProofService",
    "registry.v1.ComplianceFileService",
    "registry.v1.EmissionsService",
    "registry.v1.GreenFinanceService",
];

/// HTTP/2 flow-control windows, per stream and per connection, for the exchange, officers, auditors
/// and operators.
///
/// They hold more than one chunk of trades, so that the latency between the cities does not limit
/// the exchange's throughput.
const INSTITUTION_WINDOWS: (u32, u32) = (2 << 20, 8 << 20);
/// HTTP/2 flow-control windows, per stream and per connection, for firms, banks and other
/// participants.
///
/// They are small because a window bounds the bytes that a caller can make the node buffer. At a
/// round-trip time of 30 ms, one stream still carries 8 MB a second.
const PARTICIPANT_WINDOWS: (u32, u32) = (256 << 10, 512 << 10);
/// Bytes by which a request that submits a proposal may exceed the message size limit. The proposed
/// command alone may be as large as that limit.
const PROPOSAL_FRAME_BYTES: usize = 1 << 10;
/// A dead connection is detected after this interval plus `KEEPALIVE_TIMEOUT`.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);
/// How many calls a client may cancel before the node has read them, on one connection. Beyond that,
/// the HTTP/2 library suspects an attack and closes the connection. Its default of 20 is too low: all
/// calls that time out while a node is paused arrive together when it resumes.
const PENDING_RESETS_LIMIT: usize = 4_096;
/// Time allowed for open calls to finish when the node stops.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(3);

/// Why the client port cannot be served.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ServeError {
    /// The address is in use or does not belong to this host.
    #[error("cannot listen on client port {address}: {source}")]
    Listen {
        /// The value of `node.client_listen`.
        address: std::net::SocketAddr,
        source: std::io::Error,
    },
    /// The HTTP/2 server failed, for example on invalid settings.
    #[error("cannot serve the client port: {0}")]
    Transport(#[from] tonic::transport::Error),
    /// The compiled proto descriptors cannot be loaded.
    #[error("cannot serve reflection: {0}")]
    Reflection(#[from] tonic_reflection::server::Error),
    /// A checkpoint retained for a backup cannot be read.
    #[error("cannot serve backups: {0}")]
    Backups(#[from] StorageError),
}

/// Serves clients until `shutdown` resolves, then briefly waits for open calls to finish.
pub(crate) async fn serve_client_port(
    config: Arc<Config>,
    certificates: Arc<Certificates>,
    replica: Replica,
    requests: Arc<Requests>,
    quotas: Arc<Quotas>,
    shutdown: impl Future<Output = ()> + Send,
) -> Result<(), ServeError> {
    let address = config.node.client_listen;
    let incoming = listen(address).map_err(|source| ServeError::Listen { address, source })?;
    let (reporter, health_service) = tonic_health::server::health_reporter();
    cluster::health::set(&reporter, SERVICES, false).await;
    let (stop_streams, stopping) = watch::channel(false);
    let gateway = Gateway::new(
        Arc::clone(&config),
        Arc::clone(&certificates),
        replica.clone(),
        Arc::clone(&quotas),
        stopping,
    );
    let pins = match &replica {
        Replica::Member(_) => {
            let backups = BackupStore::open(&config.node.data_dir.join("backups"))?;
            Some(Pins::open(backups)?)
        }
        Replica::Copy(_) => None,
    };
    let idle_pins = pins.clone();
    let routes = routes(&gateway, pins, Arc::clone(&requests))?.add_service(health_service);

    let routes =
        MapResponse::new(routes.prepare(), add_cluster_headers(replica.directory().clone()));
    let trading = replica.clone();
    let paces =
        RateLimits::new(config.limits.calls_per_second_per_caller, move || trading.is_trading());
    let gate = Gate::new(Port::Client, routes)
        .of_cluster(replica.directory().clone())
        .refusing_revoked(Arc::clone(&certificates))
        .pacing(paces)
        .within(Arc::clone(&quotas))
        .counting(requests);
    let (stop, stopped) = watch::channel(false);
    let serve = |connections, (stream_window, connection_window): (u32, u32)| {
        let mut stopped = stopped.clone();
        let server = Server::builder()
            .max_concurrent_streams(config.limits.concurrent_requests_per_connection)
            .http2_max_pending_accept_reset_streams(Some(PENDING_RESETS_LIMIT))
            .initial_stream_window_size(stream_window)
            .initial_connection_window_size(connection_window)
            .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
            .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT));
        let stop = async move { drop(stopped.wait_for(|stopped| *stopped).await) };
        Box::pin(server.serve_with_incoming_shutdown(gate.clone(), connections, stop))
    };
    let secured = secured(incoming, Arc::clone(&certificates), Port::Client);
    let connections = admit_connections(secured, certificates, quotas);
    let servers = try_join(
        serve(connections.institutions, INSTITUTION_WINDOWS),
        serve(connections.participants, PARTICIPANT_WINDOWS),
    );
    // Stop accepting connections as soon as the node begins to stop. Calls that are already open
    // may still finish.
    let admitting = async {
        let mut stopped = stopped.clone();
        select(connections.admitting, pin!(stopped.wait_for(|stopped| *stopped))).await;
        pending::<()>().await;
    };
    tracing::info!(%address, "client port open");

    let ended = async {
        shutdown.await;
        stop_streams.send_replace(true);
        cluster::health::set(&reporter, SERVICES, false).await;
        stop.send_replace(true);
        // Health watch streams never end on their own, so the wait needs a limit.
        tokio::time::sleep(DRAIN_TIMEOUT).await;
    };
    tokio::select! {
        result = servers => drop(result?),
        () = admitting => {}
        () = ended => {}
        () = cluster::health::report(replica, reporter.clone(), SERVICES, gateway.stopping.clone()) => {}
        () = backup::release_idle(idle_pins) => {}
        () = Box::pin(query::indexer::run(gateway.clone())) => {}
    }
    Ok(())
}

/// Adds the cluster id to every response and, after a recovery, the recovery epoch.
fn add_cluster_headers(directory: Directory) -> impl Fn(Response<Body>) -> Response<Body> + Clone {
    let cluster_id = HeaderValue::from_str(directory.cluster_id()).ok();
    move |mut response| {
        if let Some(cluster_id) = &cluster_id {
            response.headers_mut().insert(CLUSTER_ID, cluster_id.clone());
        }
        let epoch = directory.recovery_epoch();
        if epoch > 0 {
            response.headers_mut().insert(RECOVERY_EPOCH, epoch.into());
        }
        response
    }
}

fn routes(
    gateway: &Gateway,
    pins: Option<Pins>,
    requests: Arc<Requests>,
) -> Result<Routes, ServeError> {
    let limit = gateway.config.limits.max_message_bytes;
    let accounts = AccountServiceServer::new(holder::account::Accounts(gateway.clone()));
    let cash = CashServiceServer::new(cash::Cash(gateway.clone()));
    let instruments = InstrumentServiceServer::new(instrument::Instruments(gateway.clone()));
    let settlement =
        SettlementServiceServer::new(settlement::Settlement(gateway.clone(), Arc::default()));
    let pledges = PledgeServiceServer::new(pledge::Pledges(gateway.clone()));
    let prices = PriceServiceServer::new(query::price::Prices(gateway.clone()));
    let events = EventServiceServer::new(query::event::Events(gateway.clone()));
    let control = ControlServiceServer::new(controls::maker_checker::Control(gateway.clone()));
    let compliance = ComplianceServiceServer::new(compliance::Compliance(gateway.clone()));
    let parameters = ParameterServiceServer::new(controls::parameter::Parameters(gateway.clone()));
    let queries = QueryServiceServer::new(query::Queries(gateway.clone()));
    let diagnoser = diagnosis::Diagnoser::new(requests);
    let cluster = ClusterServiceServer::new(cluster::Cluster(gateway.clone(), diagnoser));
    let recovery = RecoveryServiceServer::new(cluster::recovery::Recovery(gateway.clone()));
    let repos = RepoServiceServer::new(repo::Repos(gateway.clone()));
    let inclusive = InclusiveServiceServer::new(inclusive::Inclusive(gateway.clone()));
    let backups = BackupServiceServer::new(backup::Backups::new(gateway.clone(), pins));
    let auctions = AuctionServiceServer::new(settlement::auction::Auctions(gateway.clone()));
    let carry_overs =
        CarryOverServiceServer::new(compliance::carry_over::CarryOvers(gateway.clone()));
    let consents = ConsentServiceServer::new(holder::consent::Consents(gateway.clone()));
    let locks = LockServiceServer::new(lock::Locks(gateway.clone()));
    let offsets = OffsetServiceServer::new(compliance::offset::Offsets(gateway.clone()));
    let publications =
        PublicationServiceServer::new(query::publication::Publications(gateway.clone()));
    let pre_trade = PreTradeServiceServer::new(pre_trade::PreTrade(gateway.clone()));
    let proofs = ProofServiceServer::new(proof::Proofs(gateway.clone()));
    let files = ComplianceFileServiceServer::new(compliance::files::Files(gateway.clone()));
    let emissions = EmissionsServiceServer::new(emissions::Emissions(gateway.clone()));
    let green_finance =
        GreenFinanceServiceServer::new(green_finance::GreenFinance(gateway.clone()));
    let routes = Routes::new(accounts.max_decoding_message_size(limit))
        .add_service(cash.max_decoding_message_size(limit))
        .add_service(instruments.max_decoding_message_size(limit))
        .add_service(settlement.max_decoding_message_size(limit))
        .add_service(pledges.max_decoding_message_size(limit))
        .add_service(prices.max_decoding_message_size(limit))
        .add_service(events.max_decoding_message_size(limit))
        .add_service(control.max_decoding_message_size(limit + PROPOSAL_FRAME_BYTES))
        .add_service(compliance.max_decoding_message_size(limit))
        .add_service(parameters.max_decoding_message_size(limit))
        .add_service(queries.max_decoding_message_size(limit))
        .add_service(cluster.max_decoding_message_size(limit))
        .add_service(recovery.max_decoding_message_size(limit))
        .add_service(inclusive.max_decoding_message_size(limit))
        .add_service(backups.max_decoding_message_size(limit))
        .add_service(auctions.max_decoding_message_size(limit))
        .add_service(carry_overs.max_decoding_message_size(limit))
        .add_service(consents.max_decoding_message_size(limit))
        .add_service(locks.max_decoding_message_size(limit))
        .add_service(offsets.max_decoding_message_size(limit))
        .add_service(publications.max_decoding_message_size(limit))
        .add_service(pre_trade.max_decoding_message_size(limit))
        .add_service(proofs.max_decoding_message_size(limit))
        .add_service(files.max_decoding_message_size(limit))
        .add_service(emissions.max_decoding_message_size(limit))
        .add_service(green_finance.max_decoding_message_size(limit))
        .add_service(repos.max_decoding_message_size(limit));
    Ok(rpc::reflection::add_to(routes)?)
}
