//! The setup page's form, and the checks of its fields that need no node.

use std::path::Path;

use anyhow::{Context as _, Result, anyhow, ensure};
use data_encoding::BASE64;
use registry_client::{key_file, pem};
use registry_command_context::passphrase;
use registry_presentation::say;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use serde::{Deserialize, Serialize};

/// The submitted form. Each file is in Base64, and is `None` if the user did not choose one.
#[derive(Deserialize)]
pub(super) struct Form {
    pub language: String,
    pub name: String,
    pub(super) endpoints: String,
    pub(super) cert: Option<String>,
    pub key: Option<String>,
    pub(super) ca: Option<String>,
    pub(super) signing_key: Option<String>,
    /// The registry's reply, which replaces the four files.
    pub(super) reply: Option<String>,
    /// The fingerprint of the CA. It is set exactly if the user opens a reply.
    pub(super) fingerprint: Option<String>,
    /// The passphrase of the private keys, if they have one.
    #[serde(default)]
    pub(super) passphrase: String,
}

/// A field of the setup page's forms.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Field {
    Name,
    Endpoints,
    Cert,
    Key,
    Ca,
    SigningKey,
    Reply,
    Fingerprint,
    Passphrase,
    Number,
    LegalName,
    Uscc,
    Province,
    FullName,
    ShortName,
    Email,
    Documents,
}

/// An error that the page shows next to one field.
#[derive(Debug, thiserror::Error)]
#[error("{cause}")]
pub(super) struct InvalidField {
    pub field: Field,
    pub(super) cause: anyhow::Error,
}

impl Field {
    /// Runs a check, and attributes its error to this field.
    pub(super) fn check<T>(self, check: impl FnOnce() -> Result<T>) -> Result<T> {
        check().map_err(|cause| InvalidField { field: self, cause }.into())
    }
}

impl Form {
    /// Returns the plain text of a key, which may have the form's passphrase.
    pub(super) fn open(&self, key: &str) -> Result<String> {
        let open = || {
            ensure!(!self.passphrase.is_empty(), "this key has a passphrase: enter it");
            passphrase::open_with(key, &self.passphrase)
        };
        passphrase::open_known(key).map_or_else(|| Field::Passphrase.check(open), Ok)
    }
}

/// Splits a list of addresses. A Chinese input method types full-width punctuation.
pub(super) fn endpoints(text: &str) -> Result<Vec<String>> {
    let text = text.replace('：', ":");
    let is_separator = |letter: char| letter.is_whitespace() || ",;，；、".contains(letter);
    let endpoints: Vec<String> =
        text.split(is_separator).filter(|part| !part.is_empty()).map(str::to_owned).collect();
    ensure!(!endpoints.is_empty(), "enter at least one address, such as 10.1.0.11:7100");
    Ok(endpoints)
}

/// Returns the text of an uploaded file, or else of the file that the replaced context uses. A key
/// keeps its passphrase.
pub(super) fn text(uploaded: Option<&str>, previous: Option<&Path>) -> Result<String> {
    match (uploaded, previous) {
        (Some(encoded), _) => {
            Ok(key_file::unprotect(pem::decode(&BASE64.decode(encoded.as_bytes())?))?)
        }
        (None, Some(path)) => {
            key_file::read(path).with_context(|| say!("cannot read {}", path.display()))
        }
        (None, None) => Err(anyhow!("choose a file")),
    }
}

/// Returns only the certificates in a file. Some files also contain the private key, which must not
/// be stored unprotected.
pub(super) fn certificates(text: &str) -> Result<String> {
    const BEGIN: &str = "-----BEGIN CERTIFICATE-----\n";
    const END: &str = "-----END CERTIFICATE-----\n";

    let sections = CertificateDer::pem_slice_iter(text.as_bytes()).map(|certificate| {
        let encoded = data_encoding::BASE64_MIME.encode(&certificate.ok()?).replace('\r', "");
        Some([BEGIN, &encoded, END].concat())
    });
    sections.collect::<Option<String>>().filter(|all| !all.is_empty()).context(
        "this file contains no readable certificate in PEM format: choose the .pem file that you \
         received from the registry",
    )
}

/// Parses the private key in a file.
pub(super) fn private_key(text: &str) -> Result<PrivateKeyDer<'static>> {
    ensure!(
        !text.contains("ENCRYPTED"),
        "this key is encrypted in an old format: convert it to PKCS#8, or export it without a passphrase"
    );
    PrivateKeyDer::from_pem_slice(text.as_bytes()).ok().context(
        "this file contains no private key in PEM format: choose the file whose name ends in .key",
    )
}

/// Checks that a private key belongs to the first of the certificates.
pub(super) fn check_pair(certificates: &str, key: PrivateKeyDer<'static>) -> Result<()> {
    let chain = CertificateDer::pem_slice_iter(certificates.as_bytes()).flatten().collect();
    let pair = CertifiedKey::from_der(chain, key, &registry_client::crypto_provider());
    pair.ok().map(drop).context(
        "the private key does not belong to this TLS certificate: choose the key for which the \
         certificate was issued",
    )
}
