//! Signs documents with the key of this node's peer certificate. `registry-client` verifies them.

use registry_core::signed::signed_bytes;
use registry_proto::registry::SignedDocument;
use registry_wording::error_texts;
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::sign::CertifiedKey;
use rustls::{InconsistentKeys, SignatureScheme};

use super::tls::{TlsError, certificate_pem, certificates, key_pem, not_pem};
use crate::config::TlsConfig;
use crate::env::certificate_time_ms;

/// The supported signature schemes. Each one determines its hash function.
const SCHEMES: &[SignatureScheme] = &[
    SignatureScheme::ED25519,
    SignatureScheme::ECDSA_NISTP256_SHA256,
    SignatureScheme::ECDSA_NISTP384_SHA384,
    SignatureScheme::RSA_PSS_SHA256,
];

/// Why a document was not signed.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub(crate) enum SignError {
    /// The certificate or the key cannot be read.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The key type is not supported, or signing failed.
    #[error("the key {path} cannot sign: {why}")]
    Key { path: String, why: String },
}

/// Signs `content` for one purpose. The signature is not valid for any other purpose.
///
/// The certificate and key are read on each call, so a renewal takes effect immediately. Signing
/// fails while only one of the two files has been renewed.
pub(crate) fn sign(
    tls: &TlsConfig,
    purpose: &str,
    content: Vec<u8>,
) -> Result<SignedDocument, SignError> {
    let cannot = |why: String| SignError::Key { path: tls.peer_key.display().to_string(), why };
    let key = PrivateKeyDer::from_pem_slice(&key_pem(&tls.peer_key)?)
        .map_err(|_| not_pem(&tls.peer_key, "private key"))?;
    let key = any_supported_type(&key).map_err(|e| cannot(e.to_string()))?;
    let signer = key.choose_scheme(SCHEMES).ok_or_else(|| {
        cannot("it is not an Ed25519, ECDSA P-256, ECDSA P-384 or RSA key".to_owned())
    })?;
    let chain = certificates(&tls.peer_cert, &certificate_pem(&tls.peer_cert)?)?;
    let pair = CertifiedKey::new(chain, key.clone());
    if let Err(rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) = pair.keys_match() {
        let (certificate, key) = (tls.peer_cert.clone(), tls.peer_key.clone());
        return Err(TlsError::NotAPair { certificate, key }.into());
    }
    // A document that is dated outside the validity of the certificate can never be verified.
    let signed_at_ms = certificate_time_ms();
    let signature = signer
        .sign(&signed_bytes(purpose, signed_at_ms, &content))
        .map_err(|e| cannot(e.to_string()))?;
    Ok(SignedDocument {
        purpose: purpose.to_owned(),
        content: content.into(),
        signed_at_ms,
        scheme: u16::from(signer.scheme()).into(),
        signature: signature.into(),
        certificates: pair.cert.iter().map(|der| der.to_vec().into()).collect(),
    })
}

#[cfg(test)]
#[path = "signed_tests.rs"]
mod tests;
