//! Serves this node's metrics in the Prometheus text format, over plain HTTP on a separate port.
//!
//! The only market data exposed are call counts by method, and the state and trade counts of the
//! latest settlement day.
//!
//! Process supervisors use `/serving` on the same port to check the node's health.

mod day;
mod families;
pub(super) mod text;

use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};

use super::quota::Quotas;
use super::rpc::requests::Requests;
use crate::config::Config;
use crate::env::now_ms;
use crate::raft::Replica;
use crate::security::Certificates;

/// Time allowed for a request's headers to arrive. Slower clients are disconnected.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum lifetime of one connection.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum concurrent connections. At the limit, the oldest is closed to admit a new one.
const CONNECTIONS: usize = 64;

/// The HTTP endpoints of the metrics port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Endpoint {
    Metrics,
    Serving,
}

impl Endpoint {
    fn at(path: &str) -> Option<Self> {
        match path {
            "/metrics" => Some(Self::Metrics),
            "/serving" => Some(Self::Serving),
            _ => None,
        }
    }
}

/// The status and body of an HTTP response.
type StatusAndBody = (StatusCode, String);

/// Reports the same status as the gRPC health service, without requiring a client certificate.
fn serving(is_serving: bool) -> StatusAndBody {
    match is_serving {
        true => (StatusCode::OK, "serving\n".to_owned()),
        false => (StatusCode::SERVICE_UNAVAILABLE, "not serving\n".to_owned()),
    }
}

/// Opens the metrics port, if one is configured. Dropping the returned set stops the server.
pub(crate) async fn serve(
    config: &Arc<Config>,
    certificates: &Arc<Certificates>,
    replica: Replica,
    requests: Arc<Requests>,
    quotas: Arc<Quotas>,
) -> io::Result<JoinSet<()>> {
    let mut task = JoinSet::new();
    if let Some(address) = config.node.metrics_listen {
        let listener = TcpListener::bind(address).await.map_err(|error| {
            io::Error::new(error.kind(), format!("node.metrics_listen {address}: {error}"))
        })?;
        tracing::info!(%address, "metrics port open");
        let (config, certificates) = (Arc::clone(config), Arc::clone(certificates));
        let started_at_ms = now_ms();
        task.spawn(accept(listener, move |asked| {
            let (config, replica) = (Arc::clone(&config), replica.clone());
            let (certificates, requests) = (Arc::clone(&certificates), Arc::clone(&requests));
            let quotas = Arc::clone(&quotas);
            async move {
                if asked == Endpoint::Serving {
                    return serving(replica.is_serving());
                }
                let text =
                    text::of(&config, &certificates, &replica, &requests, &quotas, started_at_ms);
                (StatusCode::OK, text.await)
            }
        }));
    }
    Ok(task)
}

/// Accepts connections and serves one request on each, with the response from `tell`.
async fn accept<T, F>(listener: TcpListener, tell: T)
where
    T: Fn(Endpoint) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = StatusAndBody> + Send + 'static,
{
    let mut connections = JoinSet::new();
    let mut oldest_first: VecDeque<AbortHandle> = VecDeque::new();
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // Probably out of file descriptors, so wait before retrying.
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        oldest_first.retain(|connection| !connection.is_finished());
        if oldest_first.len() >= CONNECTIONS
            && let Some(oldest) = oldest_first.pop_front()
        {
            oldest.abort();
        }
        oldest_first.push_back(connections.spawn(connection(stream, tell.clone())));
    }
}

async fn connection<T, F>(stream: TcpStream, tell: T)
where
    T: Fn(Endpoint) -> F,
    F: Future<Output = StatusAndBody>,
{
    let answer = service_fn(|request| answered(request, &tell));
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(REQUEST_TIMEOUT)
        .keep_alive(false)
        .serve_connection(TokioIo::new(stream), answer);
    // The client disconnected or was too slow. The next scrape will retry.
    let _ = tokio::time::timeout(CONNECTION_TIMEOUT, served).await;
}

async fn answered<T, F>(
    request: Request<Incoming>,
    tell: &T,
) -> Result<Response<Full<Bytes>>, Infallible>
where
    T: Fn(Endpoint) -> F,
    F: Future<Output = StatusAndBody>,
{
    let mut response = Response::new(Full::default());
    let asked = Endpoint::at(request.uri().path()).filter(|_| request.method() == Method::GET);
    if let Some(asked) = asked {
        let (status, text) = tell(asked).await;
        *response.status_mut() = status;
        *response.body_mut() = Full::from(text);
        let form = hyper::header::HeaderValue::from_static("text/plain; version=0.0.4");
        response.headers_mut().insert(hyper::header::CONTENT_TYPE, form);
    } else {
        *response.status_mut() = StatusCode::NOT_FOUND;
    }
    Ok(response)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// Starts a metrics port that serves one line, and returns its address.
    async fn port() -> std::net::SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("bound");
        tokio::spawn(accept(listener, |asked| async move {
            match asked {
                Endpoint::Metrics => (StatusCode::OK, "registry_alarms 0\n".to_owned()),
                Endpoint::Serving => serving(false),
            }
        }));
        address
    }

    async fn begun(address: std::net::SocketAddr) -> TcpStream {
        let mut stream = TcpStream::connect(address).await.expect("connected");
        stream.write_all(b"GET /metrics HTTP/1.1\r\nHost:").await.expect("sent");
        stream
    }

    async fn scraped(address: std::net::SocketAddr) -> String {
        answer(address, "GET /metrics").await
    }

    async fn answer(address: std::net::SocketAddr, request: &str) -> String {
        let mut stream = TcpStream::connect(address).await.expect("connected");
        let request = format!("{request} HTTP/1.1\r\nHost: node\r\n\r\n");
        stream.write_all(request.as_bytes()).await.expect("sent");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.expect("answered");
        answer
    }

    #[tokio::test]
    async fn connections_that_ask_slowly_keep_nobody_waiting() {
        let address = port().await;
        let mut slow = Vec::new();
        for _ in 0..2 * CONNECTIONS {
            slow.push(begun(address).await);
        }
        let answer = tokio::time::timeout(REQUEST_TIMEOUT, scraped(address)).await;
        let answer = answer.expect("before the slow ones lose their places");
        assert!(answer.starts_with("HTTP/1.1 200") && answer.ends_with("alarms 0\n"), "{answer}");
        drop(slow);
    }

    #[tokio::test]
    async fn a_node_that_does_not_serve_says_so_by_the_status() {
        let address = port().await;
        let serves = answer(address, "GET /serving").await;
        assert!(
            serves.starts_with("HTTP/1.1 503") && serves.ends_with("not serving\n"),
            "{serves}"
        );
        for request in ["GET /", "POST /serving"] {
            let refused = answer(address, request).await;
            assert!(refused.starts_with("HTTP/1.1 404"), "{request}: {refused}");
        }
        assert_eq!(serving(true).0, StatusCode::OK);
    }

    #[tokio::test]
    async fn whoever_sends_no_whole_request_is_cut_off() {
        let mut stream = begun(port().await).await;
        let mut answer = Vec::new();
        let closed =
            tokio::time::timeout(CONNECTION_TIMEOUT, stream.read_to_end(&mut answer)).await;
        // The connection may be closed or reset, with or without an error response.
        assert!(closed.is_ok(), "it kept its place");
    }
}
