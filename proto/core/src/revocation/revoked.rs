//! Decides whether a certificate chain is revoked.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, PoisonError, RwLock};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use sha2::{Digest as _, Sha256};
use x509_parser::prelude::{FromDer as _, X509Certificate};

use super::{RevocationList, is_signed_by};

/// Size at which the cache of revocation results is cleared. It is larger than the expected number
/// of callers of one node.
const CACHED_VERDICTS_LIMIT: usize = 100_000;

/// The certificates that a set of revocation lists revokes.
#[derive(Debug, Default)]
pub struct Revoked {
    lists: Vec<Arc<RevocationList>>,
    /// The names and public keys of trusted CAs that have been revoked. They are stored because TLS
    /// verification stops at the first trusted CA, so a peer may leave a revoked CA out of the
    /// chain that it sends.
    authorities: BTreeSet<(Vec<u8>, Vec<u8>)>,
    /// Cached results of the revocation check, keyed by certificate hash. The check runs on every
    /// call, and parsing a certificate takes 10 µs.
    verdicts: RwLock<BTreeMap<[u8; 32], bool>>,
}

impl PartialEq for Revoked {
    fn eq(&self, other: &Self) -> bool {
        let ids = |of: &Self| of.lists.iter().map(|list| list.id()).collect::<BTreeSet<_>>();
        self.authorities == other.authorities && ids(self) == ids(other)
    }
}

impl Eq for Revoked {}

impl Revoked {
    /// Enforces `lists` on a connection that trusts `authorities`.
    #[must_use]
    pub fn new(lists: Vec<Arc<RevocationList>>, authorities: &[CertificateDer<'_>]) -> Self {
        let mut revoked = Self { lists, ..Self::default() };
        let parsed = authorities.iter().filter_map(|der| X509Certificate::from_der(der).ok());
        let mut valid: Vec<_> = parsed.map(|(_, authority)| authority).collect();
        // Revoking a CA also revokes every trusted CA that it issued. The loop finds them
        // regardless of their order in the CA file.
        while let Some(index) = valid.iter().position(|authority| revoked.revokes(authority)) {
            let authority = valid.swap_remove(index);
            let name = authority.subject().as_raw().to_vec();
            revoked.authorities.insert((name, authority.public_key().raw.to_vec()));
        }
        revoked
    }

    /// Whether any certificate of the chain is listed, or was issued by a revoked CA.
    pub fn has<'a>(&self, chain: impl IntoIterator<Item = &'a CertificateDer<'a>>) -> bool {
        !self.lists.is_empty() && chain.into_iter().any(|der| self.verdict(der))
    }

    fn verdict(&self, der: &[u8]) -> bool {
        let sha256: [u8; 32] = Sha256::digest(der).into();
        let cached =
            self.verdicts.read().unwrap_or_else(PoisonError::into_inner).get(&sha256).copied();
        if let Some(verdict) = cached {
            return verdict;
        }
        // Treat a certificate that cannot be parsed as revoked.
        let verdict = X509Certificate::from_der(der).ok().is_none_or(|(_, it)| self.revokes(&it));
        let mut verdicts = self.verdicts.write().unwrap_or_else(PoisonError::into_inner);
        if verdicts.len() >= CACHED_VERDICTS_LIMIT {
            verdicts.clear();
        }
        verdicts.insert(sha256, verdict);
        verdict
    }

    fn revokes(&self, certificate: &X509Certificate<'_>) -> bool {
        let (issuer, signed) = (certificate.issuer().as_raw(), &certificate.tbs_certificate);
        // Check the signature as well as the issuer name, because a replacement CA may have the
        // same name as the revoked CA.
        let is_issued_by = |(name, key): &(Vec<u8>, Vec<u8>)| {
            name == issuer && is_signed_by(key, signed.as_ref(), &certificate.signature_value.data)
        };
        self.lists.iter().any(|list| list.revokes(issuer, &signed.serial))
            || self.authorities.iter().any(is_issued_by)
    }
}

/// Verifies a node's TLS certificate, and refuses it if it is revoked.
#[derive(Debug)]
pub struct UnlessRevoked {
    /// Verifies everything except revocation.
    pub usual: Arc<dyn ServerCertVerifier>,
    /// The certificates to refuse.
    pub revoked: Arc<Revoked>,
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
