//! Keeps certificates of the client port off the peer port, even if both ports trust one root CA.

use std::sync::Arc;

use registry_core::chain::{ClientOnlyIssuers, KeyUsage, is_for_peer_port};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

/// The checks of the peer port that follow the usual verification of a certificate.
#[derive(Debug)]
pub(super) struct PeerRules {
    pub(super) authorities: Vec<CertificateDer<'static>>,
    pub(super) client_only: ClientOnlyIssuers,
}

impl PeerRules {
    /// Returns whether a caller with this verified chain may use the peer port.
    pub(super) fn admit_caller(&self, chain: &[CertificateDer<'_>]) -> bool {
        chain.split_first().is_some_and(|(leaf, rest)| {
            let (usage, now) = (KeyUsage::client_auth(), super::time::now());
            is_for_peer_port(leaf)
                && self.client_only.are_avoided_at(leaf, rest, &self.authorities, usage, now)
        })
    }
}

/// Verifies the certificate of a dialled node, and refuses it if the client CA issued it.
#[derive(Debug)]
pub(super) struct DialledPeer {
    pub(super) usual: Arc<dyn ServerCertVerifier>,
    pub(super) rules: PeerRules,
}

impl ServerCertVerifier for DialledPeer {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        rest: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let verified = self.usual.verify_server_cert(leaf, rest, name, ocsp, now)?;
        let PeerRules { authorities, client_only } = &self.rules;
        match client_only.are_avoided_at(leaf, rest, authorities, KeyUsage::server_auth(), now) {
            true => Ok(verified),
            false => Err(CertificateError::UnknownIssuer.into()),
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
