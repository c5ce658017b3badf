//! The client port's HTTP/2 server.
//!
//! `h2` stores each unread DATA frame separately, and closes a connection that has too many small
//! frames, long before flow control stops the sender. `hyper` cannot take a frame from `h2` without
//! also letting the sender send more. This server therefore uses `h2` directly. It moves frames
//! into compact buffers as they arrive, and reopens the window only when the handler reads them.

mod call;
mod request_body;
mod socket;
#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, Stream, StreamExt as _};
use h2::server::{Builder, Connection};
use h2::{Ping, PingPong};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{Request, Response};
use tonic::transport::server::Connected;

use request_body::RequestBody;
use socket::{MeteredSocket, ReadMeter};

/// A connection is pinged at this interval.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);
/// A connection is closed if it is silent for this time while a ping is unanswered.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);
/// How many calls a client may cancel before the node has read them, on one connection. Beyond that,
/// the HTTP/2 library suspects an attack and closes the connection. Its default of 20 is too low: all
/// calls that time out while a node is paused arrive together when it resumes.
const PENDING_RESETS_LIMIT: usize = 4_096;
const MAX_HEADER_BYTES: u32 = 16 << 10;

/// Returns the settings for connections with these flow-control windows, per stream and per
/// connection.
pub(super) fn settings(windows: (u32, u32), concurrent_calls: u32) -> Builder {
    let mut settings = Builder::new();
    settings
        .initial_window_size(windows.0)
        .initial_connection_window_size(windows.1)
        .max_concurrent_streams(concurrent_calls)
        .max_header_list_size(MAX_HEADER_BYTES)
        .max_pending_accept_reset_streams(PENDING_RESETS_LIMIT)
        // This count covers a connection's lifetime, and includes late frames of refused calls.
        .max_local_error_reset_streams(None)
        // `MeteredSocket` bounds the stored frames instead. A finite budget would run out, because
        // `h2` never refunds the frames that it discards after a call was refused.
        .data_frame_budget(usize::MAX);
    settings
}

/// Serves connections until `stopped` is true, and then waits for their open calls.
pub(super) fn serve<T, S>(
    incoming: impl Stream<Item = io::Result<T>> + Send + 'static,
    settings: Builder,
    service: S,
    stopped: watch::Receiver<bool>,
) -> BoxFuture<'static, ()>
where
    T: AsyncRead + AsyncWrite + Connected + Send + Unpin + 'static,
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
    S: Clone + Send + 'static,
    S::Future: Send,
{
    Box::pin(async move {
        let mut incoming = pin!(incoming.take_until(wait_for_stop(stopped.clone())));
        let mut connections = JoinSet::new();
        while let Some(socket) = incoming.next().await {
            let Ok(socket) = socket else { continue };
            while connections.try_join_next().is_some() {}
            let (service, peer) = (service.clone(), socket.connect_info());
            let start_call = move |mut request: Request<Body>, responder| {
                request.extensions_mut().insert(peer.clone());
                tokio::spawn(call::respond(service.clone(), request, responder));
            };
            let served =
                serve_connection(Box::new(socket), settings.clone(), start_call, stopped.clone());
            connections.spawn(served.map(|result| {
                if let Err(error) = result {
                    tracing::debug!(%error, "client connection failed");
                }
            }));
        }
        while connections.join_next().await.is_some() {}
    })
}

async fn wait_for_stop(mut stopped: watch::Receiver<bool>) {
    drop(stopped.wait_for(|stopped| *stopped).await);
}

async fn serve_connection<T: AsyncRead + AsyncWrite + Unpin>(
    socket: T,
    settings: Builder,
    mut start_call: impl FnMut(Request<Body>, call::Responder),
    stopped: watch::Receiver<bool>,
) -> Result<(), h2::Error> {
    let meter = ReadMeter::default();
    let mut stop = pin!(wait_for_stop(stopped).fuse());
    let mut connection: Connection<_, Bytes> = tokio::select! {
        biased;
        opened = settings.handshake(MeteredSocket::new(socket, &meter)) => opened?,
        () = &mut stop => return Ok(()),
    };
    let pings = connection.ping_pong().expect("a new connection has its ping handle");
    let mut silence = pin!(wait_for_silence(pings, &meter));
    let mut receivers = FuturesUnordered::new();
    let result = poll_fn(|cx| {
        if stop.poll_unpin(cx).is_ready() {
            connection.graceful_shutdown();
        }
        loop {
            while let Poll::Ready(accepted) = connection.poll_accept(cx) {
                let Some((request, responder)) = accepted.transpose()? else {
                    return Poll::Ready(Ok(()));
                };
                let request = request.map(|stream| {
                    let (body, receiver) = RequestBody::new(stream);
                    receivers.extend(receiver);
                    Body::new(body)
                });
                start_call(request, responder);
            }
            while let Poll::Ready(Some(_)) = receivers.poll_next_unpin(cx) {}
            if !meter.start_batch() {
                return silence.poll_unpin(cx).map(Ok);
            }
        }
    })
    .await;
    // Closing the connection fails its streams, and the receivers pass that on to the handlers.
    drop(connection);
    while receivers.next().await.is_some() {}
    result
}

/// Resolves when the client neither answers a ping nor sends anything else.
async fn wait_for_silence(mut pings: PingPong, meter: &ReadMeter) {
    loop {
        sleep(KEEPALIVE_INTERVAL).await;
        let mut pong = pin!(pings.ping(Ping::opaque()));
        meter.take_activity();
        while timeout(KEEPALIVE_TIMEOUT, &mut pong).await.is_err() {
            if !meter.take_activity() {
                return;
            }
        }
    }
}
