//! Verifies documents signed by a node against the CA of the peer port.

use std::path::Path;
use std::time::Duration;

use prost::Message;
use registry_proto::registry::{EpochStatement, SignedDocument};
use registry_wording::{error_texts, text};
use rustls::SignatureScheme;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, TrustAnchor, UnixTime};
use webpki::{EndEntityCert, KeyUsage, anchor_from_trusted_cert};

use crate::{chain, holder};

/// Why a document's node signature is not valid.
#[error_texts]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SignedError {
    /// The CA's certificate file cannot be used.
    #[error("CA certificate {path}: {why}")]
    Authority {
        /// Path of the CA's certificate file.
        path: String,
        /// Why the file could not be read or used.
        why: String,
    },
    /// The document was signed for another purpose.
    #[error("the document was signed for the purpose {found:?}, not {expected:?}")]
    Purpose {
        /// The required purpose.
        expected: String,
        /// The document's actual purpose.
        found: String,
    },
    /// The signer's certificate is not a node certificate issued by this CA.
    #[error("invalid signer certificate: {0}")]
    Certificate(String),
    /// The signature does not match the content.
    #[error(
        "the signature does not match the content: the document was changed after it was signed"
    )]
    Signature,
}

/// The content of a signed document, which also names the node that issued it.
pub trait Statement: Message + Default {
    /// Returns the format version of the content.
    fn format(&self) -> u32;

    /// Returns the id of the issuing node.
    fn node_id(&self) -> u64;
}

/// The statement format that this release reads.
const FORMAT: u32 = 1;

/// Why a document is not a valid signed statement.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StatementError {
    /// The document does not have a valid node signature.
    #[error(transparent)]
    Signed(#[from] SignedError),
    /// The content cannot be decoded, has an unsupported format, or names a node other than the
    /// signer.
    #[error("{0}")]
    Malformed(String),
}

/// The CA that issues the nodes' TLS certificates for the peer port.
#[derive(Clone, Debug)]
pub struct PeerAuthority {
    certificates: Vec<CertificateDer<'static>>,
    name: String,
}

impl PeerAuthority {
    /// Reads a PEM file of one certificate or several.
    ///
    /// # Errors
    /// `Authority` if the file cannot be read or contains no certificate.
    pub fn from_file(path: &Path) -> Result<Self, SignedError> {
        let name = path.display().to_string();
        match crate::pem::read(path) {
            Ok(pem) => Self::from_pem(name, pem.as_bytes()),
            Err(error) => Err(SignedError::Authority { path: name, why: error.to_string() }),
        }
    }

    /// Parses the content of a PEM file. `name` identifies the file in error messages.
    ///
    /// # Errors
    /// Same as [`PeerAuthority::from_file`].
    pub fn from_pem(name: String, pem: &[u8]) -> Result<Self, SignedError> {
        let unusable = |why: String| SignedError::Authority { path: name.clone(), why };
        let certificates = CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>();
        let certificates = certificates.map_err(|e| unusable(e.to_string()))?;
        if certificates.is_empty() {
            return Err(unusable("the file contains no PEM certificate".to_owned()));
        }
        Ok(Self { certificates, name })
    }

    fn anchors(&self) -> Result<Vec<TrustAnchor<'_>>, SignedError> {
        let anchors = self.certificates.iter().map(anchor_from_trusted_cert);
        anchors
            .collect::<Result<_, _>>()
            .map_err(|e| SignedError::Authority { path: self.name.clone(), why: e.to_string() })
    }
}

/// The node that signed a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Signer {
    /// The node id in the signer's certificate.
    pub node_id: u64,
    /// Time of signing by the node's own clock, in Unix milliseconds.
    pub signed_at_ms: i64,
}

/// Verifies that `document` was signed for `purpose`, and returns the signer.
///
/// The certificate must have been valid at the time of signing. It may have expired since, because
/// backups are retained for a long time.
///
/// # Errors
/// Fails if the purpose, the certificate or the signature is wrong.
pub fn verify(
    document: &SignedDocument,
    purpose: &str,
    authority: &PeerAuthority,
) -> Result<Signer, SignedError> {
    if document.purpose != purpose {
        let (expected, found) = (purpose.to_owned(), document.purpose.clone());
        return Err(SignedError::Purpose { expected, found });
    }
    let refused = |why: String| SignedError::Certificate(why);
    let mut certificates =
        document.certificates.iter().map(|der| CertificateDer::from(der.to_vec()));
    let leaf = certificates
        .next()
        .ok_or_else(|| refused("the document contains no certificate".to_owned()))?;
    let intermediates: Vec<CertificateDer<'_>> = certificates.collect();
    let certificate = EndEntityCert::try_from(&leaf).map_err(|e| refused(e.to_string()))?;
    let algorithms = crate::crypto::crypto_provider().signature_verification_algorithms;
    let signed_at = u64::try_from(document.signed_at_ms).unwrap_or(0);
    let anchors = authority.anchors()?;
    let path = certificate.verify_for_usage(
        algorithms.all,
        &anchors,
        &intermediates,
        UnixTime::since_unix_epoch(Duration::from_millis(signed_at)),
        KeyUsage::server_auth(),
        None,
        None,
    );
    path.map_err(|e| {
        refused(text!("the certificate does not verify against the CA {}: {e}", authority.name))
    })?;
    let bytes = signed_bytes(purpose, document.signed_at_ms, &document.content);
    if !fits(&certificate, algorithms, document, &bytes) {
        return Err(SignedError::Signature);
    }
    let holder = holder::from_der(&leaf).map_err(refused)?;
    match (holder.role.as_str(), holder.name.parse()) {
        ("node", Ok(_)) if !chain::is_for_peer_port(&leaf) => {
            Err(refused("the certificate is not a node's certificate for the peer port".to_owned()))
        }
        ("node", Ok(node_id)) => Ok(Signer { node_id, signed_at_ms: document.signed_at_ms }),
        _ => Err(refused(text!(
            "the certificate belongs to {}/{}, not to a node",
            holder.role,
            holder.name
        ))),
    }
}

impl Statement for EpochStatement {
    fn format(&self) -> u32 {
        self.format
    }

    fn node_id(&self) -> u64 {
        self.node_id
    }
}

/// Verifies a statement that a node signed in its own name for `purpose`, and returns its content.
///
/// # Errors
/// Same as [`verify`]. Also fails if the content is malformed, has an unsupported format, or names
/// another node.
pub fn verify_statement<S: Statement>(
    document: &SignedDocument,
    purpose: &str,
    authority: &PeerAuthority,
) -> Result<S, StatementError> {
    let signer = verify(document, purpose, authority)?;
    let malformed = |why: String| Err(StatementError::Malformed(why));
    let said = match S::decode(document.content.clone()) {
        Ok(said) => said,
        Err(error) => return malformed(error.to_string()),
    };
    if said.format() != FORMAT {
        return malformed(text!(
            "the statement has format version {}, but this release reads only version {FORMAT}",
            said.format()
        ));
    }
    if said.node_id() != signer.node_id {
        return malformed(text!(
            "node {} signed a statement in the name of node {}",
            signer.node_id,
            said.node_id()
        ));
    }
    Ok(said)
}

fn fits(
    certificate: &EndEntityCert<'_>,
    algorithms: WebPkiSupportedAlgorithms,
    document: &SignedDocument,
    bytes: &[u8],
) -> bool {
    let Ok(scheme) = u16::try_from(document.scheme).map(SignatureScheme::from) else {
        return false;
    };
    let of_scheme = algorithms.mapping.iter().filter(|(known, _)| *known == scheme);
    of_scheme.flat_map(|(_, fitting)| *fitting).any(|algorithm| {
        certificate.verify_signature(*algorithm, bytes, &document.signature).is_ok()
    })
}

/// Builds the bytes that are signed: domain separator, time and content. See `docs/formats.md`.
#[must_use]
pub fn signed_bytes(purpose: &str, signed_at_ms: i64, content: &[u8]) -> Vec<u8> {
    let mut bytes = format!("twin-city-registry/{purpose}/v1\n").into_bytes();
    bytes.extend(signed_at_ms.to_be_bytes());
    bytes.extend(content);
    bytes
}
