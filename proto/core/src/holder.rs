//! Reads the holder's identity from a TLS certificate, without contacting a node.

use registry_wording::text;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

/// The holder of a TLS certificate, as stated in the certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    /// The holder's role, e.g. `firm`.
    pub role: String,
    /// Name within the role, e.g. an account's number.
    pub name: String,
    /// The certificate's issuer.
    pub issuer: String,
    /// Expiry time of the certificate, in Unix milliseconds.
    pub expires_at_ms: i64,
}

impl Holder {
    /// Returns the identity as the journal records it, such as `firm/17-li`.
    #[must_use]
    pub fn identity(&self) -> String {
        format!("{}/{}", self.role, self.name)
    }

    /// Returns the number of the firm, bank or province for which the holder acts, such as `102`
    /// for `102-li`. Returns the whole name for any other role.
    #[must_use]
    pub fn number(&self) -> &str {
        match (self.role.as_str(), self.name.split_once('-')) {
            ("firm" | "bank" | "province", Some((number, _))) => number,
            _ => &self.name,
        }
    }
}

/// Reads the holder of a PEM certificate.
///
/// # Errors
/// Fails unless the input is a certificate with exactly one URI of the form
/// `spiffe://carbon-registry/<role>/<name>`, as nodes require.
pub fn from_pem(pem: &[u8]) -> Result<Holder, String> {
    let der = CertificateDer::from_pem_slice(pem).map_err(|error| error.to_string())?;
    from_der(&der)
}

/// Reads the holder of a DER certificate.
///
/// # Errors
/// Same as [`from_pem`].
pub fn from_der(der: &[u8]) -> Result<Holder, String> {
    let (_, certificate) = X509Certificate::from_der(der).map_err(|error| error.to_string())?;
    let names = certificate.subject_alternative_name().map_err(|error| error.to_string())?;
    let names = names.iter().flat_map(|names| &names.value.general_names);
    let mut uris = names.filter_map(|name| match name {
        GeneralName::URI(uri) => Some(*uri),
        _ => None,
    });
    let (Some(uri), None) = (uris.next(), uris.next()) else {
        return Err("the certificate must contain exactly one URI".to_owned());
    };
    let path = uri.strip_prefix("spiffe://carbon-registry/").and_then(|path| path.split_once('/'));
    let (role, name) = path.ok_or_else(|| {
        text!("the URI {uri} does not have the form spiffe://carbon-registry/<role>/<name>")
    })?;
    Ok(Holder {
        role: role.to_owned(),
        name: name.to_owned(),
        issuer: certificate.issuer().to_string(),
        expires_at_ms: certificate.validity().not_after.timestamp().saturating_mul(1_000),
    })
}
