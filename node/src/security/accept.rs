//! Accepts mutual TLS connections on both ports. Each handshake uses the certificates that are
//! current at that time.

use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::{BoxStream, unfold};
use rustls::Error as RustlsError;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tonic::transport::server::Connected as _;

use super::Port;
use super::certificates::Certificates;
use super::handshakes::Handshakes;
use super::open::ClosableConnection;
use crate::env::{Connection, Incoming, open_files};

/// Timeout for a handshake, so that a silent connection does not stay open.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay before the next attempt after `accept` has failed, for example with too many open
/// connections.
const PAUSE: Duration = Duration::from_millis(100);

/// A connection with an authenticated remote end.
pub(crate) type Secured = TlsStream<ClosableConnection>;

/// Accepts a port's connections. Handshakes run concurrently, so a slow one does not delay the
/// others.
pub(crate) fn secured(
    incoming: Incoming,
    certificates: Arc<Certificates>,
    port: Port,
) -> BoxStream<'static, io::Result<Secured>> {
    let begun = (incoming, Handshakes::new(), certificates);
    let connections = unfold(
        begun,
        move |(mut incoming, mut handshakes, certificates)| async move {
            loop {
                tokio::select! {
                    biased;
                    Some(ended) = handshakes.next() => {
                        if let Some(secured) = ended {
                            return Some((Ok(secured), (incoming, handshakes, certificates)));
                        }
                    }
                    connection = incoming.next() => match connection? {
                        Ok(connection) => {
                            let from = connection.connect_info().remote_addr().map(|from| from.ip());
                            let handshake = handshake(connection, certificates.clone(), port);
                            handshakes.start(from, open_files::for_handshakes(), handshake).await;
                        }
                        Err(error) => refused(error).await,
                    },
                }
            }
        },
    );
    connections.boxed()
}

/// Handles a failed `accept`. Pauses unless the client merely disconnected, because any other error
/// is likely to recur immediately.
async fn refused(error: io::Error) {
    tracing::debug!(%error, "cannot accept a connection");
    if !matches!(error.kind(), ErrorKind::ConnectionAborted | ErrorKind::ConnectionReset) {
        tokio::time::sleep(PAUSE).await;
    }
}

async fn handshake(
    connection: Connection,
    certificates: Arc<Certificates>,
    port: Port,
) -> Option<Secured> {
    let in_use = certificates.of(port)?;
    let from = connection.connect_info().remote_addr();
    let secured = TlsAcceptor::from(in_use.server()).accept(ClosableConnection::new(connection));
    match tokio::time::timeout(HANDSHAKE_TIMEOUT, secured).await {
        Ok(Ok(secured)) => {
            let (connection, tls) = secured.get_ref();
            let chain = tls.peer_certificates().unwrap_or_default();
            // Only a revoked node is rejected here. A revoked client is rejected at its first call,
            // where it can be told the reason.
            if port == Port::Peer && in_use.revoked.has(chain) {
                tracing::warn!(
                    ?from,
                    "refused a connection from a node whose certificate is revoked"
                );
                return None;
            }
            if port == Port::Peer && !in_use.peer_rules().admit_caller(chain) {
                tracing::warn!(
                    ?from,
                    "refused a connection to the peer port with a certificate for the client port"
                );
                return None;
            }
            certificates.opened(port, connection, chain.to_vec());
            Some(secured)
        }
        Ok(Err(error)) => {
            let why = error.get_ref().and_then(|inner| inner.downcast_ref::<RustlsError>());
            match why {
                // Log this here, because the caller gets only a TLS alert and may not report it.
                Some(why @ RustlsError::InvalidCertificate(_)) => {
                    tracing::warn!(?from, %why, "a caller's certificate was rejected");
                }
                _ => tracing::debug!(?from, %error, "no TLS"),
            }
            None
        }
        Err(_) => {
            tracing::debug!(?from, "the TLS handshake timed out");
            None
        }
    }
}
