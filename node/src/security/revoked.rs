//! Certificates that an authority has taken back: the lists of X.509 in the file that has the name
//! of the authority's own, with `.crl`.
//!
//! Who may write that file may write the authority's too, so its signature is not checked; and a
//! list counts after its `nextUpdate`, for nobody is to be shut out because the next one is late.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::RwLock;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use sha2::{Digest as _, Sha256};
use x509_parser::prelude::{CertificateRevocationList, FromDer as _, X509Certificate};

use super::tls::TlsError;

/// More certificates than call a node; beyond them all are read anew.
const VERDICTS_KEPT: usize = 100_000;

#[derive(Debug, Default)]
pub(crate) struct Revoked {
    /// The name of the authority and the serial number.
    listed: BTreeSet<(Vec<u8>, Vec<u8>)>,
    /// By the hash of a certificate: every call asks, and reading one takes 10 µs.
    verdicts: RwLock<BTreeMap<[u8; 32], bool>>,
}

impl PartialEq for Revoked {
    fn eq(&self, other: &Self) -> bool {
        self.listed == other.listed
    }
}

fn file_beside(authority: &Path) -> PathBuf {
    authority.with_extension("crl")
}

/// What the file holds; none when there is no such file.
pub(super) fn read(authority: &Path) -> Result<Option<Vec<u8>>, TlsError> {
    let path = file_beside(authority);
    match std::fs::read(&path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(TlsError::Unusable { path, why: error.to_string() }),
    }
}

impl Revoked {
    /// Of lists in PEM, or of one in DER.
    pub(super) fn of(authority: &Path, file: Option<&[u8]>) -> Result<Self, TlsError> {
        let Some(bytes) = file else { return Ok(Self::default()) };
        let unusable = || TlsError::Unusable {
            path: file_beside(authority),
            why: "it is no list of revoked certificates in PEM or DER".to_owned(),
        };
        let lists = CertificateRevocationListDer::pem_slice_iter(bytes);
        let mut lists = lists.collect::<Result<Vec<_>, _>>().map_err(|_| unusable())?;
        if lists.is_empty() {
            lists.push(bytes.to_vec().into());
        }
        let mut revoked = BTreeSet::new();
        for der in &lists {
            let (_, list) = CertificateRevocationList::from_der(der).map_err(|_| unusable())?;
            let serials = list.iter_revoked_certificates().map(|it| it.raw_serial().to_vec());
            revoked.extend(serials.map(|serial| (list.issuer().as_raw().to_vec(), serial)));
        }
        Ok(Self { listed: revoked, ..Self::default() })
    }

    /// Whether a certificate is among them, or one that stands between it and its authority.
    pub(crate) fn has<'a>(&self, chain: impl IntoIterator<Item = &'a CertificateDer<'a>>) -> bool {
        !self.listed.is_empty() && chain.into_iter().any(|der| self.lists(der))
    }

    fn lists(&self, der: &[u8]) -> bool {
        let sha256: [u8; 32] = Sha256::digest(der).into();
        if let Some(verdict) = self.verdicts.read().get(&sha256) {
            return *verdict;
        }
        let verdict = X509Certificate::from_der(der).is_ok_and(|(_, it)| {
            self.listed.contains(&(it.issuer().as_raw().to_vec(), it.raw_serial().to_vec()))
        });
        let mut verdicts = self.verdicts.write();
        if verdicts.len() >= VERDICTS_KEPT {
            verdicts.clear();
        }
        verdicts.insert(sha256, verdict);
        verdict
    }
}

/// Checks a node that is dialled: the log must not go to whoever stole its key.
#[derive(Debug)]
pub(super) struct UnlessRevoked {
    pub(super) usual: Arc<dyn ServerCertVerifier>,
    pub(super) revoked: Arc<Revoked>,
}

impl ServerCertVerifier for UnlessRevoked {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        between: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.revoked.has([own].into_iter().chain(between)) {
            true => Err(CertificateError::Revoked.into()),
            false => self.usual.verify_server_cert(own, between, name, ocsp, now),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}
