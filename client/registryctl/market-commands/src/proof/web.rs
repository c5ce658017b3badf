//! Sends single HTTP requests to a server that the user has named: a published log or a witness.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Bytes;
use hyper::header::{CACHE_CONTROL, HOST};
use hyper::{Method, Request, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use registry_client::BoxedDuplex;
use registry_presentation::say;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// Maximum size of an HTTP response. A tile, the largest file of hashes, has 8 KiB.
const MAX_INPUT_BYTES: usize = 256 << 10;
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);
/// The usual paths of the system's CA bundle, used unless `SSL_CERT_FILE` is set.
const CA_BUNDLE_PATHS: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];

pub(super) fn is_address(text: &str) -> bool {
    text.starts_with("https://") || text.starts_with("http://")
}

/// Sends a GET request for `path` below `base`, or a POST request if `posted` is given. Redirects
/// are not followed.
pub(super) async fn ask(
    base: &str,
    path: &str,
    posted: Option<String>,
) -> Result<(StatusCode, Bytes)> {
    let address = format!("{}/{path}", base.trim_end_matches('/'));
    let answer = tokio::time::timeout(RESPONSE_TIMEOUT, Box::pin(exchange(&address, posted))).await;
    let answer = answer.unwrap_or_else(|_| Err(anyhow!("the request timed out")));
    answer.with_context(|| say!("cannot read {address}"))
}

async fn exchange(address: &str, posted: Option<String>) -> Result<(StatusCode, Bytes)> {
    let uri: Uri = address.parse()?;
    let (Some(authority), true) = (uri.authority(), is_address(address)) else {
        bail!("the address must begin with https:// or http://");
    };
    let (host, is_tls) = (authority.host().trim_matches(['[', ']']), address.starts_with("https"));
    let port = authority.port_u16().unwrap_or(if is_tls { 443 } else { 80 });
    let tcp = TcpStream::connect((host, port)).await?;
    let stream: BoxedDuplex = match is_tls {
        true => Box::new(connector()?.connect(ServerName::try_from(host.to_owned())?, tcp).await?),
        false => Box::new(tcp),
    };
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let request = Request::builder()
        .method(if posted.is_some() { Method::POST } else { Method::GET })
        .uri(uri.path())
        .header(HOST, authority.as_str())
        .header(CACHE_CONTROL, "no-cache")
        .body(Full::new(Bytes::from(posted.unwrap_or_default())))?;
    let (head, body) = sender.send_request(request).await?.into_parts();
    let body = Limited::new(body, MAX_INPUT_BYTES).collect().await.map_err(|why| anyhow!(why))?;
    Ok((head.status, body.to_bytes()))
}

fn connector() -> Result<TlsConnector> {
    let usual =
        || CA_BUNDLE_PATHS.iter().map(Path::new).find(|path| path.exists()).map(Path::to_owned);
    let file = std::env::var_os("SSL_CERT_FILE").map(PathBuf::from).or_else(usual);
    let file = file.context("the system's CA certificates were not found: set SSL_CERT_FILE")?;
    let mut roots = RootCertStore::empty();
    let text = registry_client::pem::read(&file)?;
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(text.as_bytes()).flatten());
    let provider = Arc::new(registry_client::crypto_provider());
    let config =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    Ok(Arc::new(config.with_root_certificates(roots).with_no_client_auth()).into())
}
