//! Lists of revoked certificates, each beside its authority's file.

use std::io;
use std::path::{Path, PathBuf};

use rcgen::{RevokedCertParams, SerialNumber};
use rustls::pki_types::CertificateRevocationListDer;
use rustls::pki_types::pem::PemObject as _;
use time::OffsetDateTime;
use x509_parser::prelude::{CertificateRevocationList, FromDer as _, X509Certificate};

use super::renew::{AuthorityOf, certificate, read, replace};
use super::{PkiError, checked};

/// Revokes the certificate of `<role>-<name>`, and every other one with its key; answers the file
/// that all nodes must get.
///
/// # Errors
/// `File` if the user has none, or `dir` holds no authority.
pub fn revoke_user(dir: &Path, role: &str, name: &str) -> Result<PathBuf, PkiError> {
    let user = format!("{}-{}.pem", checked(role)?, checked(name)?);
    revoke(dir, AuthorityOf::Client, &dir.join("users").join(user))
}

/// The same for both certificates of a node.
///
/// # Errors
/// As [`revoke_user`].
pub fn revoke_node(dir: &Path, name: &str) -> Result<Vec<PathBuf>, PkiError> {
    let folder = dir.join("nodes").join(checked(name)?);
    let of = |port: AuthorityOf| revoke(dir, port, &folder.join(format!("{}.pem", port.as_str())));
    [AuthorityOf::Client, AuthorityOf::Peer].into_iter().map(of).collect()
}

fn unreadable(path: &Path) -> PkiError {
    PkiError::File { path: path.to_owned(), cause: io::Error::other("it is damaged") }
}

/// A serial number follows from the key here, so a renewal with the same key stays revoked.
fn revoke(dir: &Path, of: AuthorityOf, path: &Path) -> Result<PathBuf, PkiError> {
    let (der, list) = (certificate(path)?, of.file(dir, "crl"));
    let (_, leaf) = X509Certificate::from_der(&der).map_err(|_| unreadable(path))?;
    let mut revoked = if list.exists() { listed(&list)? } else { Vec::new() };
    let new = entry(leaf.raw_serial(), OffsetDateTime::now_utc());
    if revoked.iter().all(|known| known.serial_number != new.serial_number) {
        revoked.push(new);
    }
    replace(&list, &of.load(dir)?.list_of(revoked)?, 0o644)?;
    Ok(list)
}

fn entry(serial: &[u8], revocation_time: OffsetDateTime) -> RevokedCertParams {
    let serial_number = SerialNumber::from_slice(serial);
    RevokedCertParams { serial_number, revocation_time, reason_code: None, invalidity_date: None }
}

fn listed(path: &Path) -> Result<Vec<RevokedCertParams>, PkiError> {
    let der = CertificateRevocationListDer::from_pem_slice(read(path)?.as_bytes());
    let der = der.map_err(|_| unreadable(path))?;
    let (_, list) = CertificateRevocationList::from_der(&der).map_err(|_| unreadable(path))?;
    let all = list.iter_revoked_certificates();
    Ok(all.map(|it| entry(it.raw_serial(), it.revocation_date.to_datetime())).collect())
}
