//! The TLS certificate that a wall display's server presents to browsers. The certificate can be
//! replaced without a restart.

use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use anyhow::{Context as _, Result};
use registry_client::crypto_provider;
use registry_client::pem;
use registry_presentation::say;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio_rustls::TlsAcceptor;

#[derive(Debug)]
pub(crate) struct ServerCertificate {
    cert_file: PathBuf,
    key_file: PathBuf,
    current: RwLock<Arc<CertifiedKey>>,
}

impl ServerCertificate {
    pub(super) fn load(cert_file: &Path, key_file: &Path) -> Result<Self> {
        let current = RwLock::new(Arc::new(read(cert_file, key_file)?));
        Ok(Self { cert_file: cert_file.to_owned(), key_file: key_file.to_owned(), current })
    }

    /// Reads the files again, and returns whether the certificate has changed. After an error the
    /// previous certificate stays in use.
    pub(super) fn reload(&self) -> Result<bool> {
        let found = read(&self.cert_file, &self.key_file)?;
        let mut current = self.current.write().unwrap_or_else(PoisonError::into_inner);
        let has_changed = found.cert != current.cert;
        if has_changed {
            *current = Arc::new(found);
        }
        Ok(has_changed)
    }

    /// Returns an acceptor that presents the current certificate in each handshake.
    pub(super) fn acceptor(self: Arc<Self>) -> Result<TlsAcceptor> {
        let config = ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(self);
        Ok(Arc::new(config).into())
    }
}

impl ResolvesServerCert for ServerCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.current.read().unwrap_or_else(PoisonError::into_inner)))
    }
}

fn read(cert: &Path, key: &Path) -> Result<CertifiedKey> {
    let text = pem::read(cert).with_context(|| say!("--tls-cert {}", cert.display()))?;
    let chain = CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>();
    let chain = chain.with_context(|| say!("--tls-cert {}", cert.display()))?;
    let text = pem::read(key).with_context(|| say!("--tls-key {}", key.display()))?;
    let key = PrivateKeyDer::from_pem_slice(text.as_bytes())
        .with_context(|| say!("--tls-key {}", key.display()))?;
    CertifiedKey::from_der(chain, key, &crypto_provider())
        .context("the key in --tls-key does not match the certificate in --tls-cert")
}
