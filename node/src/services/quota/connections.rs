//! Admits the client port's connections within their callers' quotas.

use std::convert::Infallible;
use std::future::ready;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::channel::mpsc::{UnboundedReceiver, unbounded};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::task::JoinSet;
use tonic::body::Body;

use super::{Identity, LimitReached, Quotas, Resource};
use crate::security::accept::Secured;
use crate::security::{Certificates, Port, Principal};
use crate::services::rpc::status;

/// How long a refused connection stays open, so that its first calls get an error with the reason.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of refused connections that stay open briefly, so that the caller can be told the
/// reason. Any further refused connection is closed immediately.
const MAX_EXPLAINED_REFUSALS: usize = 32;

type Admissions = UnboundedReceiver<io::Result<Secured>>;

/// The admitted connections, in two groups that get different HTTP/2 windows.
pub(in crate::services) struct Connections {
    pub(in crate::services) participants: Admissions,
    pub(in crate::services) institutions: Admissions,
    /// The task that admits connections. It must be polled for as long as the port is open.
    pub(in crate::services) admitting: BoxFuture<'static, ()>,
}

/// Divides authenticated connections into those of participants and those of institutions, and
/// refuses connections beyond a limit.
pub(in crate::services) fn admit_connections(
    mut secured: BoxStream<'static, io::Result<Secured>>,
    certificates: Arc<Certificates>,
    quotas: Arc<Quotas>,
) -> Connections {
    // The queues need no bound of their own, because every queued connection holds a quota permit.
    let (to_participants, participants) = unbounded();
    let (to_institutions, institutions) = unbounded();
    let admitting = Box::pin(async move {
        let mut refusals = JoinSet::new();
        while let Some(connection) = secured.next().await {
            let Ok(mut connection) = connection else { continue };
            let caller = identify(&connection, &certificates);
            match quotas.acquire(&caller, Resource::Connections, 1) {
                Ok(permit) => {
                    connection.get_mut().0.hold_until_closed(permit);
                    let to =
                        if caller.is_participant() { &to_participants } else { &to_institutions };
                    // Ignore the error: sending fails only while the node is stopping.
                    let _ = to.unbounded_send(Ok(connection));
                }
                Err(reached) => {
                    while refusals.try_join_next().is_some() {}
                    if refusals.len() < MAX_EXPLAINED_REFUSALS {
                        refusals.spawn(explain_refusal(connection, reached));
                    }
                }
            }
        }
    });
    Connections { participants, institutions, admitting }
}

fn identify(connection: &Secured, certificates: &Certificates) -> Identity {
    let chain = connection.get_ref().1.peer_certificates().unwrap_or_default();
    let is_revoked = certificates.of(Port::Client).is_some_and(|in_use| in_use.revoked.has(chain));
    let principal = chain.first().and_then(|own| Principal::from_certificate(own).ok());
    match principal {
        Some(principal) if !is_revoked => Identity::of(&principal),
        _ => Identity::refused_certificates(),
    }
}

async fn explain_refusal(connection: Secured, reached: LimitReached) {
    let refuse = service_fn(move |_| {
        ready(Ok::<_, Infallible>(status::refused_at_limit(&reached).into_http::<Body>()))
    });
    let builder = http2::Builder::new(TokioExecutor::new());
    let mut served = Box::pin(builder.serve_connection(TokioIo::new(connection), refuse));
    if tokio::time::timeout(REFUSAL_TIMEOUT, &mut served).await.is_err() {
        // GOAWAY tells the client that later calls were not processed.
        served.as_mut().graceful_shutdown();
        let _ = tokio::time::timeout(REFUSAL_TIMEOUT, served).await;
    }
}
