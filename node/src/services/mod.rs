//! The client port's gRPC services. They contain no business rules.
//!
//! Each service decodes a request, calls the cluster through `rpc::gateway` and encodes the
//! response. The gate authorises every call before it reaches a service.

pub(crate) mod alarms;
mod backup;
mod cash;
mod cluster;
mod compliance;
mod controls;
pub(crate) mod diagnosis;
mod emissions;
mod encode;
mod freeze;
mod green_finance;
mod holder;
mod http2;
mod inclusive;
mod instrument;
mod lock;
pub(crate) mod messages;
pub(crate) mod metrics;
pub(crate) mod parameters;
mod pledge;
mod pre_trade;
mod preview;
mod proof;
mod query;
pub(crate) mod quota;
mod repo;
mod roster;
pub(crate) mod rpc;
mod settlement;
mod view;

use std::future::{Future, pending};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{join, select};
use registry_proto::dispatch::Dispatcher;
use registry_proto::methods;
use registry_wording::error_texts;
use tokio::sync::watch;
use tonic::body::Body;
use tonic::codegen::http::{HeaderValue, Response};
use tonic::service::Routes;
use tower::util::MapResponse;

use crate::config::Config;
use crate::env::listen;
use crate::raft::{Directory, Replica};
use crate::security::{Certificates, Port, secured};
use crate::storage::{BackupStore, StorageError};
use backup::Pins;
use quota::{Quotas, admit_connections};
use rpc::gate::{CLUSTER_ID, Gate, RECOVERY_EPOCH};
use rpc::gateway::Gateway;
use rpc::pace::RateLimits;
use rpc::requests::Requests;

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
    "registry.v1.PledgeSearchService",
    "registry.v1.PreviewService",
    "registry.v1.RosterService",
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
/// Time allowed for open calls to finish when the node stops.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(3);

/// Why the client port cannot be served.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub(crate) enum ServeError {
    /// The address is in use or does not belong to this host.
    #[error("cannot listen on client port {address}: {source}")]
    Listen {
        /// The value of `node.client_listen`.
        address: std::net::SocketAddr,
        source: std::io::Error,
    },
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
    let standard_services = rpc::reflection::add_to(Routes::new(health_service));
    let routes = dispatcher(&gateway, pins, Arc::clone(&requests), standard_services);
    let routes = MapResponse::new(routes, add_cluster_headers(replica.directory().clone()));
    let trading = replica.clone();
    let paces =
        RateLimits::new(config.limits.calls_per_second_per_caller, move || trading.is_trading());
    let gate = Gate::new(Port::Client, routes)
        .of_cluster(replica.directory().clone())
        .refusing_revoked(Arc::clone(&certificates))
        .refusing_suspended(replica.clone())
        .pacing(paces)
        .within(Arc::clone(&quotas))
        .counting(requests);
    let (stop, stopped) = watch::channel(false);
    let serve = |connections, windows| {
        let settings = http2::settings(windows, config.limits.concurrent_requests_per_connection);
        http2::serve(connections, settings, gate.clone(), stopped.clone())
    };
    let secured = secured(incoming, Arc::clone(&certificates), Port::Client);
    let connections = admit_connections(secured, certificates, quotas);
    let servers = join(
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
        ((), ()) = servers => {}
        () = admitting => {}
        () = ended => {}
        () = cluster::health::report(replica, reporter.clone(), SERVICES, gateway.stopping.clone()) => {}
        () = Box::pin(alarms::share(gateway.clone())) => {}
        () = backup::release_idle(idle_pins) => {}
        () = Box::pin(query::indexer::run(gateway.clone())) => {}
    }
    Ok(())
}

/// Adds the cluster id to every response and, after a recovery, the recovery epoch. A stopped node
/// omits its epoch, because a client that adopted it might be refused by the ledger that continues.
fn add_cluster_headers(directory: Directory) -> impl Fn(Response<Body>) -> Response<Body> + Clone {
    let cluster_id = HeaderValue::from_str(directory.cluster_id()).ok();
    move |mut response| {
        if let Some(cluster_id) = &cluster_id {
            response.headers_mut().insert(CLUSTER_ID, cluster_id.clone());
        }
        let epoch = directory.recovery_epoch();
        if epoch > 0 && directory.later_epoch().is_none() {
            response.headers_mut().insert(RECOVERY_EPOCH, epoch.into());
        }
        response
    }
}

fn dispatcher(
    gateway: &Gateway,
    pins: Option<Pins>,
    requests: Arc<Requests>,
    standard_services: Routes,
) -> Dispatcher {
    let diagnoser = diagnosis::Diagnoser::new(requests);
    let services = [
        methods::account_service::routes(holder::account::Accounts(gateway.clone())),
        methods::cash_service::routes(cash::Cash(gateway.clone())),
        methods::instrument_service::routes(instrument::Instruments(gateway.clone())),
        methods::settlement_service::routes(settlement::Settlement(
            gateway.clone(),
            Arc::default(),
        )),
        methods::pledge_service::routes(pledge::Pledges(gateway.clone())),
        methods::price_service::routes(query::price::Prices(gateway.clone())),
        methods::event_service::routes(query::event::Events(gateway.clone())),
        methods::compliance_service::routes(compliance::Compliance(gateway.clone())),
        methods::parameter_service::routes(parameters::Parameters(gateway.clone())),
        methods::query_service::routes(query::Queries(gateway.clone())),
        methods::cluster_service::routes(cluster::Cluster(gateway.clone(), diagnoser)),
        methods::recovery_service::routes(cluster::recovery::Recovery(gateway.clone())),
        methods::repo_service::routes(repo::Repos(gateway.clone())),
        methods::inclusive_service::routes(inclusive::Inclusive(gateway.clone())),
        methods::backup_service::routes(backup::Backups::new(gateway.clone(), pins)),
        methods::auction_service::routes(settlement::auction::Auctions(gateway.clone())),
        methods::carry_over_service::routes(compliance::carry_over::CarryOvers(gateway.clone())),
        methods::consent_service::routes(holder::consent::Consents(gateway.clone())),
        methods::lock_service::routes(lock::Locks(gateway.clone())),
        methods::offset_service::routes(compliance::offset::Offsets(gateway.clone())),
        methods::publication_service::routes(query::publication::Publications(gateway.clone())),
        methods::pre_trade_service::routes(pre_trade::PreTrade(gateway.clone())),
        methods::proof_service::routes(proof::Proofs(gateway.clone())),
        methods::compliance_file_service::routes(compliance::files::Files(gateway.clone())),
        methods::emissions_service::routes(emissions::Emissions(gateway.clone())),
        methods::green_finance_service::routes(green_finance::GreenFinance(gateway.clone())),
        methods::pledge_search_service::routes(pledge::search::Searches(gateway.clone())),
        methods::roster_service::routes(roster::Roster(gateway.clone())),
    ];
    let control =
        methods::control_service::routes(controls::maker_checker::Control(gateway.clone()));
    let limit = gateway.config.limits.max_message_bytes;
    let previews =
        preview::Previews::new(gateway.clone(), services.iter().flatten().chain(&control));
    let dispatcher = Dispatcher::new(standard_services)
        .with(control, limit + PROPOSAL_FRAME_BYTES)
        .with(methods::preview_service::routes(previews), limit + 2 * PROPOSAL_FRAME_BYTES);
    services.into_iter().fold(dispatcher, |dispatcher, routes| dispatcher.with(routes, limit))
}
