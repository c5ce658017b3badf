//! The content of a certificate file: a holder's chain, or a list of trusted CAs.

use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;

use data_encoding::BASE64;
use registry_core::chain::{is_issued_by, issuers};
use registry_core::holder::{self, Holder};
use registry_wording::text;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, UnixTime};
use sha2::{Digest as _, Sha256};
use time::OffsetDateTime;
use webpki::{EndEntityCert, KeyUsage, anchor_from_trusted_cert};
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

use super::{PkiError, unusable};

/// The number of bytes in a PEM line of 64 characters.
const PEM_LINE_BYTES: usize = 48;

/// One or more X.509 certificates. In a chain, the holder's own certificate is the first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificates(pub(super) Vec<CertificateDer<'static>>);

/// Subject alternative names, in the notation of OpenSSL.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Names(BTreeSet<String>);

impl Names {
    pub(super) fn new(uri: &str, dns_name: Option<&str>) -> Self {
        let dns_name = dns_name.map(GeneralName::DNSName);
        Self::of([GeneralName::URI(uri)].iter().chain(&dns_name))
    }

    pub(super) fn of<'a>(names: impl IntoIterator<Item = &'a GeneralName<'a>>) -> Self {
        let text = |name: &GeneralName<'_>| match name {
            GeneralName::URI(uri) => ["URI:", uri].concat(),
            GeneralName::DNSName(name) => ["DNS:", name].concat(),
            other => other.to_string(),
        };
        // Escaping keeps a sender's control characters out of error messages.
        Self(names.into_iter().map(|name| text(name).escape_debug().to_string()).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Display for Names {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.iter().rev().map(String::as_str).collect::<Vec<_>>().join(","))
    }
}

/// Encodes one PEM section.
pub(super) fn pem_section(label: &str, der: &[u8]) -> String {
    let lines: Vec<String> = der.chunks(PEM_LINE_BYTES).map(|line| BASE64.encode(line)).collect();
    [r"-----BEGIN ", label, "-----\n", &lines.join("\n"), "\n", r"-----END ", label, "-----\n"]
        .concat()
}

impl Certificates {
    pub(super) fn from_der(der: CertificateDer<'static>) -> Self {
        Self(vec![der])
    }

    /// Parses PEM in any encoding that Windows uses, or one certificate in DER.
    ///
    /// # Errors
    /// Fails if there is no certificate, or if a certificate is damaged.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        if X509Certificate::from_der(bytes).is_ok_and(|(rest, _)| rest.is_empty()) {
            return Ok(Self::from_der(bytes.to_vec().into()));
        }
        let text = registry_core::pem::decode(bytes);
        let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
        let is_intact = |der: &CertificateDer<'_>| X509Certificate::from_der(der).is_ok();
        match all {
            Ok(all) if !all.is_empty() && all.iter().all(is_intact) => Ok(Self(all)),
            _ => Err("the certificate is missing or damaged: use a complete certificate in PEM \
                      or DER format"
                .to_owned()),
        }
    }

    /// Reads a file with [`Certificates::parse`].
    ///
    /// # Errors
    /// `File` if the file cannot be read or parsed.
    pub fn read(path: &Path) -> Result<Self, PkiError> {
        let bytes = std::fs::read(path);
        let bytes = bytes.map_err(|cause| PkiError::File { path: path.to_owned(), cause })?;
        Self::parse(&bytes).map_err(|why| unusable(path, why))
    }

    /// Appends the certificates of `other` that are not here yet.
    #[must_use]
    pub fn and(mut self, other: Self) -> Self {
        for der in other.0 {
            if !self.0.contains(&der) {
                self.0.push(der);
            }
        }
        self
    }

    /// Returns all certificates in PEM.
    #[must_use]
    pub fn to_pem(&self) -> String {
        self.0.iter().map(|der| pem_section("CERTIFICATE", der)).collect()
    }

    /// Returns the SHA-256 of all certificates in DER, in hexadecimal. For a single certificate,
    /// this is its usual fingerprint.
    #[must_use]
    pub fn fingerprint(&self) -> String {
        registry_core::ids::hex(&self.0.iter().fold(Sha256::new(), Sha256::chain_update).finalize())
    }

    /// Returns whether both chains begin with the same certificate.
    #[must_use]
    pub fn has_same_leaf(&self, other: &Self) -> bool {
        self.0.first() == other.0.first()
    }

    fn parsed(&self) -> impl Iterator<Item = X509Certificate<'_>> {
        self.0.iter().flat_map(|der| X509Certificate::from_der(der)).map(|(_, parsed)| parsed)
    }

    /// Returns the end of the first certificate's validity.
    pub(super) fn expires_at(&self) -> OffsetDateTime {
        let first = self.parsed().next();
        first.map_or(OffsetDateTime::UNIX_EPOCH, |it| it.validity().not_after.to_datetime())
    }

    /// Returns whether the first certificate is for this `SubjectPublicKeyInfo` in DER.
    #[must_use]
    pub fn is_for_key(&self, public_key: &[u8]) -> bool {
        self.parsed().next().is_some_and(|leaf| leaf.public_key().raw == public_key)
    }

    /// Returns the holder that the first certificate names.
    ///
    /// # Errors
    /// Fails if that certificate does not name a holder of the registry.
    pub fn holder(&self) -> Result<Holder, String> {
        holder::from_der(self.0.first().map_or(&[], |der| der.as_ref()))
    }

    pub(super) fn names(&self) -> Result<Names, String> {
        let Some(leaf) = self.parsed().next() else { return Ok(Names::default()) };
        let names = leaf.subject_alternative_name().map_err(|error| error.to_string())?;
        Ok(Names::of(names.iter().flat_map(|names| &names.value.general_names)))
    }

    /// Returns whether one of `authorities` is above the first certificate, even if either has
    /// expired.
    #[must_use]
    pub fn is_below(&self, authorities: &Self) -> bool {
        let above = issuers(&self.0, &authorities.0);
        let mut path = self.0.iter().take(1).chain(&above);
        path.any(|der| authorities.0.iter().any(|authority| is_issued_by(der, authority)))
    }

    /// Returns the certificates that have not expired.
    #[must_use]
    pub fn unexpired(&self) -> Self {
        let now = OffsetDateTime::now_utc();
        let is_valid = |der: &&CertificateDer<'static>| {
            Self::from_der(CertificateDer::clone(der)).expires_at() > now
        };
        Self(self.0.iter().filter(is_valid).cloned().collect())
    }

    /// Verifies the chain as TLS would now, for a client and optionally also for a server.
    ///
    /// # Errors
    /// Returns the reason for which TLS would refuse the chain.
    pub fn verify(&self, authorities: &Self, is_server: bool) -> Result<(), String> {
        let failed = |error: webpki::Error| match error {
            webpki::Error::UnknownIssuer | webpki::Error::InvalidSignatureForPublicKey => {
                "the expected CA did not issue the certificate: check that the CA file has the \
                 issuing CA of this port"
                    .to_owned()
            }
            webpki::Error::CertExpired { .. } | webpki::Error::CertNotValidYet { .. } => {
                "the certificate or its CA has expired or is not valid yet: check this computer's \
                 clock, or have the certificate renewed"
                    .to_owned()
            }
            error => text!(
                "TLS would refuse the certificate ({error}): check the CA's certificate profile"
            ),
        };
        let (leaf, rest) = self.0.split_first().ok_or_else(|| failed(webpki::Error::BadDer))?;
        let leaf = EndEntityCert::try_from(leaf).map_err(failed)?;
        let anchors: Vec<_> = authorities.0.iter().flat_map(anchor_from_trusted_cert).collect();
        let all = registry_core::crypto::crypto_provider().signature_verification_algorithms.all;
        let usages = [Some(KeyUsage::client_auth()), is_server.then(KeyUsage::server_auth)];
        for usage in usages.into_iter().flatten() {
            leaf.verify_for_usage(all, &anchors, rest, UnixTime::now(), usage, None, None)
                .map_err(failed)?;
        }
        Ok(())
    }

    /// Checks that two lists contain only CAs, and that neither list trusts a CA of the other list.
    ///
    /// # Errors
    /// Fails with the name of the offending certificate.
    pub fn check_separate_authorities(client: &Self, peer: &Self) -> Result<(), String> {
        for (own, other) in [(client, peer), (peer, client)] {
            for (der, authority) in own.0.iter().zip(own.parsed()) {
                let name = authority.subject().to_string().escape_debug().to_string();
                if !authority.is_ca() {
                    return Err(text!(
                        "the certificate \"{name}\" is not a CA certificate: give the certificate \
                         of the issuing CA"
                    ));
                }
                if other.parsed().any(|it| it.public_key().raw == authority.public_key().raw)
                    || other.0.iter().any(|it| is_issued_by(it, der))
                {
                    return Err(text!(
                        "the CA \"{name}\" would be trusted for certificates of both ports: give \
                         each port its own issuing CA, and leave out a root CA that they share"
                    ));
                }
            }
        }
        Ok(())
    }
}
