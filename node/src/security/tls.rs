//! Reads and validates the files for mutual TLS. Each port trusts only its own CA.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use registry_core::chain::peer_name;
use registry_wording::{error_texts, text};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{CertificateError, RootCertStore};

use crate::config::{Config, TlsConfig};
use crate::security::{AccessError, Principal, Role};

/// Why certificates or keys cannot be used.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub(crate) enum TlsError {
    /// The file cannot be read.
    #[error("cannot read {path}: {source}")]
    Read { path: PathBuf, source: std::io::Error },
    /// The file does not have the expected PEM content.
    #[error("{path} is not a PEM file with a {expected}")]
    NotPem {
        path: PathBuf,
        /// The expected content.
        expected: &'static str,
    },
    /// The certificate or key is of a type that TLS does not support.
    #[error("{path} cannot be used: {why}")]
    Unusable { path: PathBuf, why: String },
    /// The node's own copy of its revocation lists fails its checksum.
    #[error(
        "the stored revocation list {path} is corrupt: put the CA's current list next to the CA file, then start the node again"
    )]
    StoredListCorrupt { path: PathBuf },
    /// The certificate and the key do not match, for example because only one was replaced.
    #[error("{certificate} does not match the key {key}")]
    NotAPair {
        certificate: PathBuf,
        /// The path of the key.
        key: PathBuf,
    },
    /// The renewed certificate has expired or is not valid yet, while the certificate in use is
    /// still valid.
    #[error("{path} is valid only from {from} to {until}")]
    NotGoodNow {
        path: PathBuf,
        /// The start of the certificate's validity.
        from: String,
        /// The end of the certificate's validity.
        until: String,
    },
    /// The previous peer CA was removed from the file too early.
    #[error("the previous peer CA is still needed: {0}")]
    StillNeeded(String),
    /// This node's certificate does not name this node.
    #[error("the certificate {path} must be issued to node/{node_id}: {problem}")]
    WrongIdentity {
        path: PathBuf,
        /// The value of `node.id` in the configuration.
        node_id: u64,
        /// The name that the certificate was issued to, or why the certificate has no name.
        problem: String,
    },
    /// The peer CA did not issue this node's peer certificate.
    #[error(
        "tls.peer_cert {path} is not a valid peer certificate: the CA {authority} (tls.peer_ca) \
         did not issue it for {name} ({problem}), so every other node would reject this node; \
         set tls.peer_cert to this node's certificate from that CA, which `registryctl pki` \
         names peer.pem"
    )]
    NotOfPeers {
        path: PathBuf,
        /// The path of the peer CA file.
        authority: PathBuf,
        /// The DNS name that peers dial.
        name: String,
        /// Why verification failed.
        problem: String,
    },
}

/// Checks that the client port's and the peer port's certificates both name this node. Mixed-up
/// files then fail at startup, instead of causing rejections by peers.
pub(crate) fn check_own_certificates(config: &Config) -> Result<(), TlsError> {
    let (tls, node_id) = (&config.tls, config.node.id);
    for path in [&tls.client_cert, &tls.peer_cert] {
        check_name(path, &certificates(path, &certificate_pem(path)?)?, node_id)?;
    }
    let authorities = certificates(&tls.peer_ca, &certificate_pem(&tls.peer_ca)?)?;
    let chain = certificates(&tls.peer_cert, &certificate_pem(&tls.peer_cert)?)?;
    check_peer_certificate(tls, &authorities, &chain, node_id)
}

/// Checks that the first certificate in `chain` names this node.
pub(super) fn check_name(
    path: &Path,
    chain: &[CertificateDer<'_>],
    node_id: u64,
) -> Result<(), TlsError> {
    let wrong = |problem: String| TlsError::WrongIdentity { path: path.into(), node_id, problem };
    let leaf = chain.first().ok_or_else(|| not_pem(path, "certificate"))?;
    let principal =
        Principal::from_certificate(leaf).map_err(|error: AccessError| wrong(error.to_string()))?;
    match principal.role == Role::Node && principal.id() == Some(node_id) {
        true => Ok(()),
        false => Err(wrong(text!("it was issued to {}", principal.actor()))),
    }
}

/// Verifies the peer certificate as a dialling peer would.
///
/// This catches a mix-up with the client port's certificate, which names the same node but comes
/// from another CA. An expired certificate passes, because it raises an alarm instead.
pub(super) fn check_peer_certificate(
    tls: &TlsConfig,
    authorities: &[CertificateDer<'static>],
    chain: &[CertificateDer<'static>],
    node_id: u64,
) -> Result<(), TlsError> {
    let name = peer_name(node_id);
    let refused = |problem: String| TlsError::NotOfPeers {
        path: tls.peer_cert.clone(),
        authority: tls.peer_ca.clone(),
        name: name.clone(),
        problem,
    };
    let mut roots = RootCertStore::empty();
    for authority in authorities {
        roots.add(authority.clone()).map_err(|error| refused(error.to_string()))?;
    }
    let provider = Arc::new(registry_core::crypto::crypto_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build();
    let verifier = verifier.map_err(|error| refused(error.to_string()))?;
    let (leaf, intermediates) =
        chain.split_first().ok_or_else(|| not_pem(&tls.peer_cert, "certificate"))?;
    let dialled = ServerName::try_from(name.as_str()).map_err(|e| refused(e.to_string()))?;
    let now = super::time::now();
    match verifier.verify_server_cert(leaf, intermediates, &dialled, &[], now) {
        Ok(_) => Ok(()),
        Err(rustls::Error::InvalidCertificate(
            CertificateError::Expired
            | CertificateError::ExpiredContext { .. }
            | CertificateError::NotValidYet
            | CertificateError::NotValidYetContext { .. },
        )) => Ok(()),
        Err(error) => Err(refused(error.to_string())),
    }
}

/// Parses all certificates in the PEM contents of the file at `path`.
pub(super) fn certificates(
    path: &Path,
    pem: &[u8],
) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    read.map_err(|_| not_pem(path, "certificate"))
}

pub(super) fn key_pem(path: &Path) -> Result<Vec<u8>, TlsError> {
    let pem = read(path)?;
    if !contains(&pem, b"PRIVATE KEY-----") {
        return Err(not_pem(path, "private key"));
    }
    Ok(pem)
}

pub(super) fn certificate_pem(path: &Path) -> Result<Vec<u8>, TlsError> {
    let pem = read(path)?;
    if !contains(&pem, b"-----BEGIN CERTIFICATE-----") {
        return Err(not_pem(path, "certificate"));
    }
    Ok(pem)
}

/// Reads a PEM file as UTF-8 without byte order marks, however an editor saved it.
fn read(path: &Path) -> Result<Vec<u8>, TlsError> {
    let text = registry_core::pem::read(path).map(String::into_bytes);
    text.map_err(|source| TlsError::Read { path: path.to_owned(), source })
}

fn contains(bytes: &[u8], wanted: &[u8]) -> bool {
    bytes.windows(wanted.len()).any(|window| window == wanted)
}

pub(super) fn not_pem(path: &Path, expected: &'static str) -> TlsError {
    TlsError::NotPem { path: path.to_owned(), expected }
}

#[cfg(test)]
#[path = "tls_tests.rs"]
mod tests;
