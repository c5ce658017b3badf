//! A CA that issues TLS certificates, each with exactly one URI name.

use std::path::{Path, PathBuf};

use rcgen::string::Ia5String;
use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, DistinguishedName,
    DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyIdMethod, KeyPair, KeyUsagePurpose,
    PublicKeyData, RevokedCertParams, SanType,
};
use registry_wording::text;
use time::{Duration, OffsetDateTime};

use super::signing_request::new_key;
use super::{Certificates, PkiError, unusable};

const CA_DAYS: i64 = 3_650;
pub(super) const LEAF_DAYS: i64 = 825;

pub(super) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    pub(super) cert_pem: String,
    expires_at: OffsetDateTime,
    /// The file of the CA's certificate. It is empty for a CA that was just created.
    path: PathBuf,
}

pub(super) struct Pair {
    pub(super) cert_pem: String,
    pub(super) key_pem: String,
}

/// The subject of a TLS certificate.
pub(super) struct Subject<'a> {
    pub(super) common_name: &'a str,
    pub(super) uri: String,
    pub(super) dns_name: Option<String>,
    pub(super) usage: Usage,
}

#[derive(Clone, Copy)]
pub(super) enum Usage {
    Client,
    ServerAndClient,
}

impl Authority {
    pub(super) fn create(name: &str) -> Result<Self, PkiError> {
        let key = new_key()?;
        let params = authority_params(name);
        let cert_pem = params.self_signed(&key)?.pem();
        let expires_at = params.not_after;
        Ok(Self { issuer: Issuer::new(params, key), cert_pem, expires_at, path: PathBuf::new() })
    }

    /// Loads a CA from its key and certificate files. The caller supplies the CA's name, and the key
    /// identifier is derived from the key.
    pub(super) fn load(dir: &Path, stem: &str, name: &str) -> Result<Self, PkiError> {
        let read = |extension: &str| {
            let path = dir.join(format!("{stem}.{extension}"));
            registry_core::pem::read(&path).map_err(|cause| PkiError::File { path, cause })
        };
        let key = KeyPair::from_pem(&read("key")?)?;
        let (cert_pem, path) = (read("pem")?, dir.join(format!("{stem}.pem")));
        let certificates = Certificates::parse(cert_pem.as_bytes());
        let expires_at = certificates.map_err(|why| unusable(&path, why))?.expires_at();
        Ok(Self { issuer: Issuer::new(authority_params(name), key), cert_pem, expires_at, path })
    }

    pub(super) fn key_pem(&self) -> String {
        self.issuer.key().serialize_pem()
    }

    /// Signs a revocation list of these certificates and returns it in PEM. The list only grows, so
    /// its length serves as its CRL number.
    pub(super) fn list_of(&self, revoked: Vec<RevokedCertParams>) -> Result<String, PkiError> {
        let now = OffsetDateTime::now_utc();
        let list = CertificateRevocationListParams {
            this_update: now,
            next_update: now + Duration::days(CA_DAYS),
            crl_number: (revoked.len() as u64).into(),
            issuing_distribution_point: None,
            revoked_certs: revoked,
            key_identifier_method: KeyIdMethod::Sha256,
        };
        Ok(list.signed_by(&self.issuer)?.pem()?)
    }

    /// Generates a key and issues a certificate for it.
    pub(super) fn sign(&self, subject: &Subject<'_>) -> Result<Pair, PkiError> {
        self.sign_for(subject, new_key()?, LEAF_DAYS)
    }

    /// Issues a certificate that expires in `days` days. A negative number gives an expired
    /// certificate.
    pub(super) fn sign_for(
        &self,
        subject: &Subject<'_>,
        key: KeyPair,
        days: i64,
    ) -> Result<Pair, PkiError> {
        Ok(Pair { cert_pem: self.certify(subject, &key, days)?, key_pem: key.serialize_pem() })
    }

    /// Issues a certificate for a public key, and returns it in PEM.
    ///
    /// The certificate expires with the CA at the latest. OpenSSL would refuse it from then on, and
    /// its holder would get no warning.
    pub(super) fn certify(
        &self,
        subject: &Subject<'_>,
        key: &impl PublicKeyData,
        days: i64,
    ) -> Result<String, PkiError> {
        if self.expires_at <= OffsetDateTime::now_utc() {
            let date = self.expires_at.date();
            let why = text!(
                "the CA expired on {date}, so it cannot issue certificates: create a new CA with \
                 `registryctl pki replace-authority`"
            );
            return Err(unusable(&self.path, why));
        }
        let mut params = subject.params(days)?;
        params.not_after = params.not_after.min(self.expires_at);
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = match subject.usage {
            Usage::Client => vec![ExtendedKeyUsagePurpose::ClientAuth],
            Usage::ServerAndClient => {
                vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth]
            }
        };
        params.use_authority_key_identifier_extension = true;
        Ok(params.signed_by(key, &self.issuer)?.pem())
    }
}

impl Subject<'_> {
    /// Returns the parameters of a certificate or a signing request with this subject's names.
    pub(super) fn params(&self, days: i64) -> Result<CertificateParams, PkiError> {
        let mut params = params(self.common_name, days);
        let uri = Ia5String::try_from(self.uri.as_str())?;
        params.subject_alt_names = vec![SanType::URI(uri)];
        if let Some(dns_name) = &self.dns_name {
            let dns_name = Ia5String::try_from(dns_name.as_str())?;
            params.subject_alt_names.push(SanType::DnsName(dns_name));
        }
        Ok(params)
    }
}

pub(super) fn authority_params(name: &str) -> CertificateParams {
    let mut params = params(name, CA_DAYS);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn params(common_name: &str, days: i64) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    let now = OffsetDateTime::now_utc();
    params.not_after = now + Duration::days(days);
    // Backdate the certificate by one hour, in case another machine's clock is slow.
    params.not_before = now.min(params.not_after) - Duration::hours(1);
    params
}
