//! Servers for unit tests that accept connections and never respond.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use registry_core::dial::HTTP_2;

/// A server that keeps its accepted connections open for as long as the test runs.
pub(crate) struct Silent {
    pub(crate) address: String,
    taken: Arc<AtomicUsize>,
}

impl Silent {
    /// Starts a server that accepts TCP connections and sends nothing.
    pub(crate) async fn tcp() -> Self {
        Self::start(None).await
    }

    /// Starts a server that completes the TLS handshake as a node of this PKI folder, and then
    /// sends nothing.
    pub(crate) async fn tls(pki: &Path, node: &str) -> Self {
        Self::start(Some(TlsAcceptor::from(Arc::new(server_config(pki, node))))).await
    }

    async fn start(tls: Option<TlsAcceptor>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("bound").to_string();
        let taken = Arc::new(AtomicUsize::new(0));
        let count = Arc::clone(&taken);
        tokio::spawn(async move {
            let mut held = Vec::new();
            while let Ok((stream, _)) = listener.accept().await {
                count.fetch_add(1, Ordering::Relaxed);
                match &tls {
                    None => held.push((Some(stream), None)),
                    // A client that gives up during the handshake is dropped.
                    Some(tls) => held.push((None, tls.accept(stream).await.ok())),
                }
            }
        });
        Self { address, taken }
    }

    /// Returns the number of connections accepted so far.
    pub(crate) fn taken(&self) -> usize {
        self.taken.load(Ordering::Relaxed)
    }
}

fn server_config(pki: &Path, node: &str) -> ServerConfig {
    let folder = pki.join("nodes").join(node);
    let read = |path: &Path| CertificateDer::from_pem_file(path).expect("made by init");
    let mut roots = RootCertStore::empty();
    roots.add(read(&pki.join("client-ca.pem"))).expect("an authority");
    let provider = Arc::new(crate::crypto_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone());
    let key = PrivateKeyDer::from_pem_file(folder.join("client.key")).expect("made by init");
    let mut config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("ring has them")
        .with_client_cert_verifier(verifier.build().expect("an authority"))
        .with_single_cert(vec![read(&folder.join("client.pem"))], key)
        .expect("a pair");
    config.alpn_protocols.push(HTTP_2.to_vec());
    config
}
