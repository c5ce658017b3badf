//! Certificate signing requests (PKCS #10), and the private keys for which they are made.

use rcgen::{KeyPair, PublicKeyData as _};
use registry_core::chain::is_signed_by;
use rustls::pki_types::CertificateSigningRequestDer;
use rustls::pki_types::pem::PemObject as _;
use x509_parser::prelude::{
    FromDer as _, ParsedExtension, SubjectPublicKeyInfo, X509CertificationRequest,
};

use super::PkiError;
use super::certificates::{Names, pem_section};

const LABEL: &str = r"CERTIFICATE REQUEST";
/// The PEM label that Windows' `certreq` writes.
const WINDOWS_LABEL: &str = r"NEW CERTIFICATE REQUEST";
/// The object identifier of the SM2 curve (GM/T 0006).
const SM2: &str = "1.2.156.10197.1.301";

/// A signing request whose signature proves that the sender has the private key.
#[derive(Clone, Debug)]
pub struct SigningRequest {
    der: Vec<u8>,
    pub(super) names: Names,
    /// The key's `SubjectPublicKeyInfo` in DER.
    pub public_key: Vec<u8>,
    /// The organisational unit in the request's subject.
    pub unit: Option<String>,
}

/// Generates an ECDSA P-256 key. The library's default curve differs between its releases.
pub(super) fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// Generates an ECDSA P-256 key, and returns it in PEM.
///
/// # Errors
/// `Certificate` if the system has no source of randomness.
pub fn new_tls_key() -> Result<String, PkiError> {
    Ok(new_key()?.serialize_pem())
}

/// Returns the `SubjectPublicKeyInfo` in DER of a private key in PEM.
///
/// # Errors
/// `Certificate` if the key is not an unencrypted PKCS #8 key.
pub fn public_key_of(key_pem: &str) -> Result<Vec<u8>, PkiError> {
    Ok(KeyPair::from_pem(key_pem)?.subject_public_key_info())
}

/// Creates a signing request in PEM that asks for no names. An applicant needs it, because the name in
/// a firm's certificate contains an account number that does not exist yet.
///
/// # Errors
/// `Certificate` if the key is not an unencrypted PKCS #8 key.
pub fn request_without_names(key_pem: &str) -> Result<String, PkiError> {
    let key = KeyPair::from_pem(key_pem)?;
    Ok(rcgen::CertificateParams::default().serialize_request(&key)?.pem()?)
}

fn damaged() -> String {
    "the signing request is missing or damaged: use the file that `registryctl pki request` wrote"
        .to_owned()
}

/// Tools name SM2 either as the key's algorithm or as the curve of an elliptic-curve key.
fn has_sm2_key(key: &SubjectPublicKeyInfo<'_>) -> bool {
    let curve = key.algorithm.parameters.as_ref().and_then(|it| it.as_oid().ok());
    curve.iter().chain([&key.algorithm.algorithm]).any(|oid| oid.to_id_string() == SM2)
}

impl SigningRequest {
    /// Parses and verifies all requests in a PEM file, in any encoding that Windows uses.
    ///
    /// # Errors
    /// Fails if there is no request, or if a request is damaged or asks for a CA certificate.
    pub fn parse_file(bytes: &[u8]) -> Result<Vec<Self>, String> {
        let text = registry_core::pem::decode(bytes).replace(WINDOWS_LABEL, LABEL);
        let sections = CertificateSigningRequestDer::pem_slice_iter(text.as_bytes());
        let all = sections.map(|der| Self::from_der(&der.map_err(|_| damaged())?));
        let all = all.collect::<Result<Vec<_>, _>>()?;
        if all.is_empty() { Err(damaged()) } else { Ok(all) }
    }

    fn from_der(der: &[u8]) -> Result<Self, String> {
        let (_, request) = X509CertificationRequest::from_der(der).map_err(|_| damaged())?;
        let info = &request.certification_request_info;
        if has_sm2_key(&info.subject_pki) {
            return Err(
                "the request has an SM2 key, and the registry does not support SM2: ask the \
                 sender for a request with a P-256 key, from `registryctl pki request`"
                    .to_owned(),
            );
        }
        if !is_signed_by(info.subject_pki.raw, info.raw, &request.signature_value.data) {
            return Err("the request's signature is invalid, or its key is too weak: ask the \
                        sender for a new request from `registryctl pki request`"
                .to_owned());
        }
        let mut names = Vec::new();
        for extension in request.requested_extensions().into_iter().flatten() {
            match extension {
                ParsedExtension::SubjectAlternativeName(all) => names.extend(&all.general_names),
                ParsedExtension::BasicConstraints(constraints) if constraints.ca => {
                    return Err(
                        "the request asks for a CA certificate, which no holder may have: \
                                ask the sender for a new request"
                            .to_owned(),
                    );
                }
                ParsedExtension::ParseError { .. } => return Err(damaged()),
                _ => {}
            }
        }
        let unit = info.subject.iter_organizational_unit().next();
        Ok(Self {
            der: der.to_vec(),
            names: Names::of(names),
            public_key: info.subject_pki.raw.to_vec(),
            unit: unit.and_then(|unit| unit.as_str().ok()).map(str::to_owned),
        })
    }

    /// Returns the request in PEM.
    #[must_use]
    pub fn to_pem(&self) -> String {
        pem_section(LABEL, &self.der)
    }

    /// Returns whether both requests have the same key, names and organisational unit.
    #[must_use]
    pub fn asks_the_same(&self, other: &Self) -> bool {
        (&self.public_key, &self.names, &self.unit)
            == (&other.public_key, &other.names, &other.unit)
    }
}
