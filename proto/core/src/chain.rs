//! Relations between TLS certificates and the CAs that issued them.

use std::collections::BTreeSet;

use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
pub use webpki::KeyUsage;
use webpki::{EndEntityCert, VerifiedPath, anchor_from_trusted_cert};
use x509_parser::prelude::{FromDer as _, X509Certificate};

use crate::holder;
pub use crate::revocation::is_signed_by;

/// DNS name in every node's TLS certificate on the client port.
pub const SERVER_NAME: &str = "carbon-registry";

/// The most CAs that are followed above a certificate. The limit ends a cycle of cross-signed CAs.
const DEPTH_LIMIT: usize = 8;

fn parse(der: &[u8]) -> Option<X509Certificate<'_>> {
    X509Certificate::from_der(der).ok().map(|(_, certificate)| certificate)
}

/// Returns whether the CA `issuer` signed `certificate`, regardless of their validity periods.
#[must_use]
pub fn is_issued_by(certificate: &[u8], issuer: &[u8]) -> bool {
    let (Some(certificate), Some(issuer)) = (parse(certificate), parse(issuer)) else {
        return false;
    };
    let (signed, signature) = (&certificate.tbs_certificate, &certificate.signature_value.data);
    certificate.issuer().as_raw() == issuer.subject().as_raw()
        && is_signed_by(issuer.public_key().raw, signed.as_ref(), signature)
}

/// Returns the CAs above the first certificate of `chain`, beginning with its issuer. They are
/// looked up in the rest of `chain` and in `authorities`.
///
/// If a CA has several certificates for one key, the certificate that expires last is chosen.
#[must_use]
pub fn issuers(
    chain: &[CertificateDer<'static>],
    authorities: &[CertificateDer<'static>],
) -> Vec<CertificateDer<'static>> {
    let mut found = Vec::new();
    let Some((mut current, rest)) = chain.split_first() else { return found };
    while found.len() < DEPTH_LIMIT && !is_issued_by(current, current) {
        let candidates = rest.iter().chain(authorities).filter(|it| is_issued_by(current, it));
        let expiry = |der: &&CertificateDer<'_>| parse(der).map(|it| it.validity().not_after);
        let Some(issuer) = candidates.max_by_key(expiry) else { break };
        found.push(issuer.clone());
        current = issuer;
    }
    found
}

/// Returns the DNS name in a node's certificate for the peer port.
#[must_use]
pub fn peer_name(node_id: u64) -> String {
    format!("node-{node_id}.carbon-registry")
}

/// Returns whether a certificate names a node and has that node's DNS name for the peer port.
///
/// The name distinguishes a node's two certificates even if both ports trust the same root CA.
#[must_use]
pub fn is_for_peer_port(leaf: &CertificateDer<'_>) -> bool {
    let node = holder::from_der(leaf).ok().filter(|holder| holder.role == "node");
    let node_id = node.and_then(|holder| holder.name.parse().ok());
    let name = node_id.and_then(|id| ServerName::try_from(peer_name(id)).ok());
    let (Some(name), Ok(leaf)) = (name, EndEntityCert::try_from(leaf)) else { return false };
    leaf.verify_is_valid_for_subject_name(&name).is_ok()
}

/// The names of the CAs that issue certificates for the client port but not for the peer port.
///
/// If the peer port trusts a root CA that is also above the client CA, TLS alone accepts every
/// certificate of the client CA there. A node uses these names to refuse such certificates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientOnlyIssuers(BTreeSet<Vec<u8>>);

impl ClientOnlyIssuers {
    /// Derives the names from a node's client CA file and from its own two certificate chains.
    #[must_use]
    pub fn new(
        client_authorities: &[CertificateDer<'_>],
        client_chain: &[CertificateDer<'_>],
        peer_chain: &[CertificateDer<'_>],
    ) -> Self {
        let subject = |der: &CertificateDer<'_>| Some(parse(der)?.subject().as_raw().to_vec());
        let issuer = |der: &CertificateDer<'_>| Some(parse(der)?.issuer().as_raw().to_vec());
        let mut names: BTreeSet<_> = client_authorities.iter().filter_map(subject).collect();
        names.extend(client_chain.iter().filter_map(issuer));
        for name in peer_chain.iter().filter_map(issuer) {
            names.remove(&name);
        }
        Self(names)
    }

    /// Calls [`Self::are_avoided_at`] with the system's time.
    #[must_use]
    pub fn are_avoided_by(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        peer_authorities: &[CertificateDer<'_>],
        usage: KeyUsage,
    ) -> bool {
        self.are_avoided_at(leaf, intermediates, peer_authorities, usage, UnixTime::now())
    }

    /// Returns whether a certificate reaches one of `peer_authorities` without passing through a
    /// client-only CA. TLS must already have verified the certificate at the time `now`.
    #[must_use]
    pub fn are_avoided_at(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        peer_authorities: &[CertificateDer<'_>],
        usage: KeyUsage,
        now: UnixTime,
    ) -> bool {
        if intermediates.is_empty() {
            return true;
        }
        let Ok(leaf) = EndEntityCert::try_from(leaf) else { return false };
        let anchors: Vec<_> = peer_authorities.iter().flat_map(anchor_from_trusted_cert).collect();
        let avoids = |path: &VerifiedPath<'_>| {
            let is_client_only = path.intermediate_certificates().any(|certificate| {
                parse(&certificate.der()).is_none_or(|it| self.0.contains(it.subject().as_raw()))
            });
            if is_client_only { Err(webpki::Error::UnknownIssuer) } else { Ok(()) }
        };
        let all = crate::crypto::crypto_provider().signature_verification_algorithms.all;
        leaf.verify_for_usage(all, &anchors, intermediates, now, usage, None, Some(&avoids)).is_ok()
    }
}
