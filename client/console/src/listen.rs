//! Accepts browser connections, with limits, because a wall display runs on an untrusted network.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

/// The maximum number of open connections. One browser opens six.
const CONNECTIONS: usize = 512;
/// The timeout for a TLS handshake, and for the headers of each request.
const HANDSHAKE_AND_HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// The delay after a failed `accept`, for example when the process has no file descriptor left.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

pub(super) async fn serve(
    listener: &TcpListener,
    tls: Option<TlsAcceptor>,
    router: Router,
) -> Infallible {
    let room = Arc::new(Semaphore::new(CONNECTIONS));
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        let Ok(place) = Arc::clone(&room).try_acquire_owned() else { continue };
        let (tls, router) = (tls.clone(), router.clone());
        tokio::spawn(async move {
            let _ = stream.set_nodelay(true);
            match tls {
                None => answer(stream, router).await,
                Some(tls) => {
                    if let Ok(Ok(stream)) =
                        timeout(HANDSHAKE_AND_HEADER_TIMEOUT, tls.accept(stream)).await
                    {
                        answer(Box::new(stream), router).await;
                    }
                }
            }
            drop(place);
        });
    }
}

/// Serves one connection. Errors are ignored, because they affect only that browser.
async fn answer(stream: impl AsyncRead + AsyncWrite + Unpin + 'static, router: Router) {
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HANDSHAKE_AND_HEADER_TIMEOUT);
    let _ = http.serve_connection(TokioIo::new(stream), TowerToHyperService::new(router)).await;
}
