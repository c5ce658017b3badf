//! One revocation list: its content, its signer, and how it compares with other lists.

use std::collections::BTreeSet;
use std::sync::Arc;

use data_encoding::BASE64;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer};
use sha2::{Digest as _, Sha256};
use x509_parser::num_bigint::BigUint;
use x509_parser::oid_registry::{
    OID_X509_EXT_AUTHORITY_KEY_IDENTIFIER, OID_X509_EXT_DELTA_CRL_INDICATOR,
    OID_X509_EXT_ISSUER_DISTRIBUTION_POINT,
};
use x509_parser::prelude::{CertificateRevocationList, FromDer as _, X509Certificate};

use super::is_signed_by;

// Raw strings, because these markers are not texts to translate.
const PEM_BEGIN: &str = r"-----BEGIN X509 CRL-----";
const PEM_END: &str = r"-----END X509 CRL-----";
/// The number of bytes in a PEM line of 64 characters.
const PEM_LINE_BYTES: usize = 48;

/// The bytes are not one or more complete revocation lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the data is not a complete revocation list in PEM or DER format")]
pub struct InvalidList;

/// A parsed revocation list. Parsing does not verify the signature: see
/// [`RevocationList::signer`].
#[derive(Debug)]
pub struct RevocationList {
    der: Vec<u8>,
    id: [u8; 32],
    /// The issuer's name in DER.
    issuer: Vec<u8>,
    issuer_name: String,
    /// The X.509 extensions that distinguish independent series of lists under one issuer name.
    /// They are the CA's key identifier, the distribution point, and the base of a delta list.
    series: [Option<Vec<u8>>; 3],
    number: Option<BigUint>,
    issued_at_s: i64,
    serials: BTreeSet<BigUint>,
}

impl RevocationList {
    /// Parses the content of a file with one or more lists, in PEM or in DER.
    ///
    /// # Errors
    /// Fails if the file has no revocation list, or if any list in it is damaged or incomplete.
    pub fn parse_file(bytes: &[u8]) -> Result<Vec<Arc<Self>>, InvalidList> {
        let text = crate::pem::decode(bytes);
        let sections = text.matches(PEM_BEGIN).count();
        let mut lists = Vec::new();
        if sections == 0 {
            let mut rest = bytes;
            while !rest.is_empty() {
                let list = Self::from_der(rest)?;
                rest = &rest[list.der.len()..];
                lists.push(Arc::new(list));
            }
            return if lists.is_empty() { Err(InvalidList) } else { Ok(lists) };
        }
        for der in CertificateRevocationListDer::pem_slice_iter(text.as_bytes()) {
            lists.push(Arc::new(Self::from_der(&der.map_err(|_| InvalidList)?)?));
        }
        if lists.len() == sections { Ok(lists) } else { Err(InvalidList) }
    }

    /// Parses the list at the start of `bytes`.
    ///
    /// # Errors
    /// Fails if `bytes` does not start with a revocation list in DER.
    pub fn from_der(bytes: &[u8]) -> Result<Self, InvalidList> {
        let (rest, list) = CertificateRevocationList::from_der(bytes).map_err(|_| InvalidList)?;
        let series = [
            OID_X509_EXT_AUTHORITY_KEY_IDENTIFIER,
            OID_X509_EXT_ISSUER_DISTRIBUTION_POINT,
            OID_X509_EXT_DELTA_CRL_INDICATOR,
        ];
        let signed = &list.tbs_cert_list;
        Ok(Self {
            der: bytes[..bytes.len() - rest.len()].to_vec(),
            id: Sha256::digest(signed).into(),
            issuer: list.issuer().as_raw().to_vec(),
            issuer_name: list.issuer().to_string(),
            series: series.map(|oid| signed.find_extension(&oid).map(|it| it.value.to_vec())),
            number: list.crl_number().cloned(),
            issued_at_s: list.last_update().timestamp(),
            serials: list.iter_revoked_certificates().map(|it| it.serial().clone()).collect(),
        })
    }

    /// Returns the list in DER.
    #[must_use]
    pub fn der(&self) -> &[u8] {
        &self.der
    }

    /// Returns the list in PEM.
    #[must_use]
    pub fn to_pem(&self) -> String {
        let lines: Vec<String> =
            self.der.chunks(PEM_LINE_BYTES).map(|line| BASE64.encode(line)).collect();
        [PEM_BEGIN, &lines.join("\n"), PEM_END, ""].join("\n")
    }

    /// Returns the SHA-256 of the list's signed content. The hash excludes the signature, because
    /// anybody can derive a second valid ECDSA signature from an existing signature.
    #[must_use]
    pub fn id(&self) -> [u8; 32] {
        self.id
    }

    /// Returns the issuer's name, for messages.
    #[must_use]
    pub fn issuer_name(&self) -> &str {
        &self.issuer_name
    }

    /// Finds the CA in `authorities` that signed this list, and returns its public key. Ignores a
    /// CA whose key usage does not allow it to sign revocation lists.
    #[must_use]
    pub fn signer(&self, authorities: &[CertificateDer<'_>]) -> Option<Vec<u8>> {
        let (_, list) = CertificateRevocationList::from_der(&self.der).ok()?;
        authorities.iter().find_map(|der| {
            let (_, authority) = X509Certificate::from_der(der).ok()?;
            let may_sign = authority.key_usage().ok()?.is_none_or(|usage| usage.value.crl_sign());
            let key = authority.public_key().raw;
            let is_signer = may_sign
                && authority.subject().as_raw() == self.issuer
                && is_signed_by(key, list.tbs_cert_list.as_ref(), &list.signature_value.data);
            is_signer.then(|| key.to_vec())
        })
    }

    /// Whether both lists claim to be editions of the same list of the same CA.
    #[must_use]
    pub fn is_same_series(&self, other: &Self) -> bool {
        self.issuer == other.issuer && self.series == other.series
    }

    /// Whether this list is a later edition of `other`. The caller checks the signers.
    ///
    /// The CRL number and the issue time must agree. If they contradict each other, for example
    /// after a CA was restored from a backup, neither list supersedes the other.
    #[must_use]
    pub fn supersedes(&self, other: &Self) -> bool {
        let is_later = self.issued_at_s > other.issued_at_s;
        self.is_same_series(other)
            && match (&self.number, &other.number) {
                (Some(own), Some(others)) if own == others => {
                    is_later && self.serials.is_superset(&other.serials)
                }
                (Some(own), Some(others)) => own > others && self.issued_at_s >= other.issued_at_s,
                _ => is_later,
            }
    }

    /// Returns whether this list is redundant. It is redundant if a list in `lists` supersedes it,
    /// or if `lists` already revoke every certificate that it revokes.
    #[must_use]
    pub fn is_covered_by(&self, lists: &[Arc<Self>]) -> bool {
        let is_listed = |serial| lists.iter().any(|list| list.revokes(&self.issuer, serial));
        lists.iter().any(|list| list.id == self.id || list.supersedes(self))
            || self.serials.iter().all(is_listed)
    }

    pub(super) fn revokes(&self, issuer: &[u8], serial: &BigUint) -> bool {
        self.issuer == issuer && self.serials.contains(serial)
    }
}
