//! The files of mutual TLS: whose they must be, and what is wrong with them. Each port
//! trusts its own authority only.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, RootCertStore};

use crate::config::{Config, TlsConfig};
use crate::security::identity::{AccessError, Principal, Role};

/// Why certificates or keys cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TlsError {
    /// The file cannot be read.
    #[error("cannot read {path}: {source}")]
    Read { path: PathBuf, source: std::io::Error },
    /// The file holds something else.
    #[error("{path} is not a PEM file with a {expected}")]
    NotPem {
        path: PathBuf,
        /// What should be in it.
        expected: &'static str,
    },
    /// Certificate or key are of a kind that TLS does not take.
    #[error("{path} cannot be used: {why}")]
    Unusable { path: PathBuf, why: String },
    /// The node's own copy of its revocation lists fails its checksum.
    #[error(
        "the stored revocation list {path} is corrupt: put the CA's current list next to the CA file, then start the node again"
    )]
    StoredListCorrupt { path: PathBuf },
    /// Only one of both was replaced, or the wrong one.
    #[error("{certificate} is not the certificate of the key {key}")]
    NotAPair {
        certificate: PathBuf,
        /// The key's.
        key: PathBuf,
    },
    /// A renewed certificate that would be refused, while the one before is not.
    #[error("{path} is good from {from} to {until} only")]
    NotGoodNow {
        path: PathBuf,
        /// As in the certificate.
        from: String,
        /// As in the certificate.
        until: String,
    },
    /// A former authority is gone from the file too early.
    #[error("the former peer authority is needed: {0}")]
    StillNeeded(String),
    /// This node's own certificate names somebody else.
    #[error("{path} must name node/{node_id}, but: {problem}")]
    WrongIdentity {
        path: PathBuf,
        /// `node.id` of the configuration.
        node_id: u64,
        /// What it names.
        problem: String,
    },
    /// The peer port's authority did not certify what is to stand for this node there.
    #[error(
        "tls.peer_cert {path} is no certificate of the peer port: the authority {authority} (tls.peer_ca) did not certify it for {name} ({problem}), so every other node would refuse this one; configure the node's own certificate of that authority, which `registryctl pki` names peer.pem"
    )]
    NotOfPeers {
        path: PathBuf,
        /// Which authority.
        authority: PathBuf,
        /// The DNS name that peers dial.
        name: String,
        /// Why it does not hold.
        problem: String,
    },
}

/// DNS name of a node's certificate on the peer port.
pub(super) fn peer_name(node_id: u64) -> String {
    format!("node-{node_id}.carbon-registry")
}

/// Both certificates of this node must name this node: a mix-up of files shows
/// at the start, not as a member that the others refuse.
pub(crate) fn check_own_certificates(config: &Config) -> Result<(), TlsError> {
    let (tls, node_id) = (&config.tls, config.node.id);
    for path in [&tls.client_cert, &tls.peer_cert] {
        check_name(path, &certificates(path, &certificate_pem(path)?)?, node_id)?;
    }
    let authorities = certificates(&tls.peer_ca, &certificate_pem(&tls.peer_ca)?)?;
    let chain = certificates(&tls.peer_cert, &certificate_pem(&tls.peer_cert)?)?;
    check_peer_certificate(tls, &authorities, &chain, node_id)
}

/// The certificate, which is the first of its file, must name this node.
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
        false => Err(wrong(format!("it names {}", principal.actor()))),
    }
}

/// As a peer that dials this node checks it: the certificate of the client port names
/// the same node, and is of another authority. One that has expired is an alarm, not a
/// mix-up.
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
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build();
    let verifier = verifier.map_err(|error| refused(error.to_string()))?;
    let (leaf, intermediates) =
        chain.split_first().ok_or_else(|| not_pem(&tls.peer_cert, "certificate"))?;
    let dialled = ServerName::try_from(name.as_str()).map_err(|e| refused(e.to_string()))?;
    let now = UnixTime::now();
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

/// All certificates of a file with this content.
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

fn read(path: &Path) -> Result<Vec<u8>, TlsError> {
    std::fs::read(path).map_err(|source| TlsError::Read { path: path.to_owned(), source })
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
