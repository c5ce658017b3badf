//! Connects to a node, with a timeout on every step: DNS lookup, TCP, TLS and the node's first
//! bytes.
//!
//! A [`Dialler`] replaces TCP, for example in a simulated network.

use std::error::Error as StdError;
use std::fmt;
use std::future::{Future, poll_fn};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use registry_wording::error_texts;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite};
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;
use tonic::codegen::Service;
use tonic::codegen::http::Uri;

/// The ALPN protocol id of HTTP/2.
pub const HTTP_2: &[u8] = b"h2";

/// How long a node waits for a client's handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

type BoxError = Box<dyn StdError + Send + Sync>;

/// A bidirectional byte stream.
pub trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

/// A type-erased connection.
pub type BoxedDuplex = Box<dyn Duplex>;

type Dial = dyn Fn(String) -> BoxFuture<'static, io::Result<BoxedDuplex>> + Send + Sync;

/// Opens connections to `host:port` over a transport other than TCP.
#[derive(Clone)]
pub struct Dialler(Arc<Dial>);

impl Dialler {
    /// Creates a dialler that opens connections by calling `dial`.
    pub fn new(
        dial: impl Fn(String) -> BoxFuture<'static, io::Result<BoxedDuplex>> + Send + Sync + 'static,
    ) -> Self {
        Self(Arc::new(dial))
    }
}

/// Allows a `Dialler` to be the connector of a tonic channel.
impl Service<Uri> for Dialler {
    type Response = TokioIo<BoxedDuplex>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<Self::Response>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let opened = (self.0)(uri.authority().map(ToString::to_string).unwrap_or_default());
        Box::pin(async move { Ok(TokioIo::new(opened.await?)) })
    }
}

impl fmt::Debug for Dialler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Dialler")
    }
}

/// A step of connection setup timed out.
#[error_texts]
#[derive(Debug, thiserror::Error)]
#[error("{step} within {} ms", within.as_millis())]
pub struct Hangs {
    step: &'static str,
    within: Duration,
}

/// Opens the connections of a gRPC channel to a node.
///
/// In TLS 1.3, a node checks the client's certificate only after the client has completed its
/// handshake. The node sends its HTTP/2 settings only to clients that it accepts, so the connector
/// waits for these first bytes before any request is sent. A failure up to that point therefore
/// means that no request reached the node, and the error gives the actual cause.
#[derive(Clone)]
pub struct NodeConnector {
    dialler: Option<Dialler>,
    tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
    within: Duration,
    /// Whether the last attempt stalled after TCP had connected. The next attempt then gets a
    /// longer timeout, because a merely slow node would otherwise never be reached.
    hung: Arc<AtomicBool>,
    is_patient: bool,
}

impl NodeConnector {
    /// Creates a connector that expects the server name in `tls`. Without TLS, the node is not
    /// authenticated.
    ///
    /// The timeout `within` applies twice: first to the TCP connection, and then to the TLS
    /// handshake together with the node's first bytes. If the handshake stalls, the next attempt
    /// allows it at least 5 s, which is the node's own handshake timeout.
    #[must_use]
    pub fn new(
        dialler: Option<Dialler>,
        tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
        within: Duration,
    ) -> Self {
        Self { dialler, tls, within, hung: Arc::default(), is_patient: false }
    }

    /// Returns the timeout for the TLS handshake plus the node's first bytes.
    fn patience(&self) -> Duration {
        match self.hung.load(Ordering::Relaxed) {
            true => self.within.max(HANDSHAKE_TIMEOUT),
            false => self.within,
        }
    }

    /// Returns a connector that uses the longer handshake timeout from the first attempt on.
    #[must_use]
    pub fn patient(self) -> Self {
        Self { hung: Arc::new(AtomicBool::new(true)), is_patient: true, ..self }
    }

    async fn open(&self, uri: Uri) -> Result<BoxedDuplex, BoxError> {
        let stream = within("no connection", self.within, self.dial(uri)).await?;
        let Some((config, name)) = self.tls.clone() else { return Ok(stream) };
        let patience = self.patience();
        let begun = Instant::now();
        // Record the attempt as stalled until it succeeds, because the caller may drop this future
        // during the handshake.
        self.hung.store(true, Ordering::Relaxed);
        let handshake = TlsConnector::from(config).connect(name, stream);
        let step = "the node accepted the connection but did not complete the TLS handshake";
        let mut stream = within(step, patience, handshake).await?;
        if stream.get_ref().1.alpn_protocol() != Some(HTTP_2) {
            return Err("the server does not support HTTP/2".into());
        }
        let left = patience.saturating_sub(begun.elapsed());
        let said = within(
            "the node completed the TLS handshake but sent no data",
            left,
            stream.fill_buf(),
        )
        .await?;
        if said.is_empty() {
            return Err("the node closed the connection without sending any data".into());
        }
        self.hung.store(self.is_patient, Ordering::Relaxed);
        Ok(Box::new(stream))
    }

    async fn dial(&self, uri: Uri) -> Result<BoxedDuplex, BoxError> {
        if let Some(Dialler(dial)) = &self.dialler {
            let address = uri.authority().map(ToString::to_string).unwrap_or_default();
            return Ok(dial(address).await?);
        }
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        // If the host name has several addresses, each gets a share of the timeout, so one dead
        // address cannot use it all.
        tcp.set_connect_timeout(Some(self.within));
        poll_fn(|context| tcp.poll_ready(context)).await?;
        Ok(Box::new(tcp.call(uri).await?.into_inner()))
    }
}

async fn within<T, E: Into<BoxError>>(
    step: &'static str,
    within: Duration,
    work: impl Future<Output = Result<T, E>>,
) -> Result<T, BoxError> {
    match timeout(within, work).await {
        Ok(done) => done.map_err(Into::into),
        Err(_) => Err(Hangs { step, within }.into()),
    }
}

impl Service<Uri> for NodeConnector {
    type Response = TokioIo<BoxedDuplex>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, Self::Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connector = self.clone();
        Box::pin(async move {
            loop {
                let (begun, least) = (Instant::now(), connector.within);
                let longest = least + connector.patience();
                let opened = connector.open(uri.clone()).await;
                // This future advances only while a caller polls it. If it was suspended for a long
                // time, its result is stale and the peer has dropped the connection, so connect
                // again.
                if begun.elapsed() <= longest + least {
                    return opened.map(TokioIo::new);
                }
            }
        })
    }
}

#[cfg(test)]
#[path = "dial_tests.rs"]
mod tests;
