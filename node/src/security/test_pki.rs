//! A throw-away authority for the tests of this module.

use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, CertifiedIssuer, DnType,
    ExtendedKeyUsagePurpose, IsCa, KeyIdMethod, KeyPair, RevokedCertParams, SanType, SerialNumber,
    date_time_ymd,
};
use rustls::pki_types::CertificateDer;
use x509_parser::prelude::{FromDer as _, X509Certificate};

/// An authority that signs whatever a test asks for.
pub(crate) struct Authority(CertifiedIssuer<'static, KeyPair>);

/// A certificate with its key.
pub(crate) struct Holder {
    pub(crate) certificate: rcgen::Certificate,
    pub(crate) key: KeyPair,
}

impl Authority {
    pub(crate) fn new() -> Self {
        let mut params = CertificateParams::new(Vec::new()).expect("no names");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("a key");
        Self(CertifiedIssuer::self_signed(params, key).expect("an authority"))
    }

    pub(crate) fn pem(&self) -> String {
        self.0.pem()
    }

    pub(crate) fn der(&self) -> &CertificateDer<'static> {
        self.0.der()
    }

    /// An issuing CA below this CA.
    pub(crate) fn subordinate(&self, name: &str) -> Self {
        self.subordinate_until(name, 4096)
    }

    /// An issuing CA below this CA, which expires when that year begins.
    pub(crate) fn subordinate_until(&self, name: &str, year: i32) -> Self {
        let mut params = CertificateParams::new(Vec::new()).expect("no names");
        params.not_after = date_time_ymd(year, 1, 1);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().expect("a key");
        Self(CertifiedIssuer::signed_by(params, key, &self.0).expect("an authority"))
    }

    /// A revocation list in PEM with this CRL number, issued on this day of January 2021.
    pub(crate) fn list(&self, number: u64, day: u8, revoked: &[&CertificateDer<'_>]) -> String {
        let this_update = date_time_ymd(2021, 1, day);
        let entry = |der: &&CertificateDer<'_>| RevokedCertParams {
            serial_number: SerialNumber::from_slice(
                X509Certificate::from_der(der).expect("a certificate").1.raw_serial(),
            ),
            revocation_time: this_update,
            reason_code: None,
            invalidity_date: None,
        };
        let params = CertificateRevocationListParams {
            this_update,
            next_update: date_time_ymd(2021, 2, 1),
            crl_number: number.into(),
            issuing_distribution_point: None,
            revoked_certs: revoked.iter().map(entry).collect(),
            key_identifier_method: KeyIdMethod::Sha256,
        };
        params.signed_by(&self.0).and_then(|list| list.pem()).expect("a list")
    }

    /// A certificate for these URIs and DNS names.
    pub(crate) fn issue(&self, uris: &[&str], dns: &[&str]) -> Holder {
        self.issue_to(KeyPair::generate().expect("a key"), uris, dns)
    }

    /// The same, good until that year begins.
    pub(crate) fn issue_until(&self, year: i32, uris: &[&str], dns: &[&str]) -> Holder {
        self.issue_with(KeyPair::generate().expect("a key"), uris, dns, Some(year))
    }

    /// The same for a key of another kind.
    pub(crate) fn issue_to(&self, key: KeyPair, uris: &[&str], dns: &[&str]) -> Holder {
        self.issue_with(key, uris, dns, None)
    }

    fn issue_with(&self, key: KeyPair, uris: &[&str], dns: &[&str], until: Option<i32>) -> Holder {
        let names: Vec<String> = dns.iter().map(|name| (*name).to_owned()).collect();
        let mut params = CertificateParams::new(names).expect("DNS names");
        for uri in uris {
            let uri = (*uri).try_into().expect("an ASCII URI");
            params.subject_alt_names.push(SanType::URI(uri));
        }
        if let Some(year) = until {
            params.not_after = date_time_ymd(year, 1, 1);
        }
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        let certificate = params.signed_by(&key, &self.0).expect("a certificate");
        Holder { certificate, key }
    }
}
