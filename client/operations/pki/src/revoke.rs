//! Revocation lists of the built-in CAs. Each list is stored next to its CA file.

use std::path::{Path, PathBuf};
use std::{fs, io};

use rcgen::{RevokedCertParams, SerialNumber};
use registry_core::revocation::RevocationList;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use time::OffsetDateTime;
use x509_parser::prelude::{CertificateRevocationList, FromDer as _, X509Certificate};

use super::renew::{AuthorityOf, read, replace};
use super::{PkiError, checked, history};

/// Revokes all past and present certificates of the user `<role>-<name>`. Returns the path of the
/// revocation list, which must be copied to the nodes.
///
/// A later certificate that reuses the key of a revoked certificate is revoked too.
///
/// # Errors
/// `File` if the user never had a certificate, or `dir` has no CA.
pub fn revoke_user(dir: &Path, role: &str, name: &str) -> Result<PathBuf, PkiError> {
    let user = format!("{}-{}.pem", checked(role)?, checked(name)?);
    revoke(dir, AuthorityOf::Client, &dir.join("users").join(user))
}

/// Revokes all past and present certificates of a node, for both the client port and the peer port.
/// Returns the paths of the two revocation lists.
///
/// # Errors
/// Same as [`revoke_user`].
pub fn revoke_node(dir: &Path, name: &str) -> Result<Vec<PathBuf>, PkiError> {
    let folder = dir.join("nodes").join(checked(name)?);
    let of = |port: AuthorityOf| revoke(dir, port, &folder.join(format!("{}.pem", port.as_str())));
    [AuthorityOf::Client, AuthorityOf::Peer].into_iter().map(of).collect()
}

/// Signs the revocation list again with the CA's current key. Does nothing if no certificate was
/// ever revoked.
pub(super) fn sign_again(dir: &Path, of: AuthorityOf) -> Result<(), PkiError> {
    let list = of.file(dir, "crl");
    if list.exists() || history::file_of(dir, &list).exists() {
        extend_list(dir, of, Vec::new())?;
    }
    Ok(())
}

fn unreadable(path: &Path) -> PkiError {
    PkiError::File { path: path.to_owned(), cause: io::Error::other("the file is damaged") }
}

/// Revokes every certificate that a holder has ever had.
///
/// This PKI derives a certificate's serial number from its key, so a later certificate with the
/// same key is revoked too.
fn revoke(dir: &Path, of: AuthorityOf, path: &Path) -> Result<PathBuf, PkiError> {
    let history = history::file_of(dir, path);
    // A holder whose certificate file was deleted can still be revoked, using the copies in its
    // history file.
    if path.exists() || !history.exists() {
        history::record(dir, path)?;
    }
    let text = read(&history)?.replace('\u{feff}', "");
    let mut entries = Vec::new();
    for der in CertificateDer::pem_slice_iter(text.as_bytes()) {
        let der = der.map_err(|_| unreadable(&history))?;
        let (_, certificate) = X509Certificate::from_der(&der).map_err(|_| unreadable(&history))?;
        // Skip CA certificates. A holder's file may include its CA's certificate, which must not be
        // revoked together with the holder.
        if !certificate.is_ca() {
            entries.push(entry(certificate.raw_serial(), OffsetDateTime::now_utc()));
        }
    }
    if entries.is_empty() {
        return Err(unreadable(&history));
    }
    extend_list(dir, of, entries)
}

/// Signs a revocation list that contains all earlier entries plus `new`.
///
/// Earlier entries are read from both the list file and its history, so that no revocation is lost
/// if the list file was deleted or rolled back.
fn extend_list(
    dir: &Path,
    of: AuthorityOf,
    new: Vec<RevokedCertParams>,
) -> Result<PathBuf, PkiError> {
    let path = of.file(dir, "crl");
    let history = history::file_of(dir, &path);
    let (mut entries, mut of_other_issuers) = (Vec::new(), String::new());
    for file in [&history, &path].into_iter().filter(|file| file.exists()) {
        let bytes = fs::read(file).map_err(|cause| PkiError::File { path: file.clone(), cause })?;
        for list in RevocationList::parse_file(&bytes).map_err(|_| unreadable(file))? {
            let (_, parsed) =
                CertificateRevocationList::from_der(list.der()).map_err(|_| unreadable(file))?;
            if parsed.issuer().iter_common_name().any(|name| name.as_str() == Ok(of.name())) {
                let listed = parsed.iter_revoked_certificates();
                entries.extend(
                    listed.map(|it| entry(it.raw_serial(), it.revocation_date.to_datetime())),
                );
            } else {
                of_other_issuers.push_str(&list.to_pem());
            }
        }
    }
    entries.extend(new);
    // The sort is stable, so a certificate keeps its first revocation time.
    entries.sort_by_key(|it| it.serial_number.to_bytes());
    entries.dedup_by(|later, first| later.serial_number == first.serial_number);
    let signed = of.load(dir)?.list_of(entries)?;
    history::write(&history, &signed)?;
    replace(&path, &(signed + &of_other_issuers))?;
    Ok(path)
}

fn entry(serial: &[u8], revocation_time: OffsetDateTime) -> RevokedCertParams {
    let serial_number = SerialNumber::from_slice(serial);
    RevokedCertParams { serial_number, revocation_time, reason_code: None, invalidity_date: None }
}
