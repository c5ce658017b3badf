//! Lists every certificate in files and folders, whichever CA issued it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use registry_core::holder::{self, Holder};
use registry_core::revocation::{RevocationList, Revoked};
use rustls::pki_types::CertificateDer;
use x509_parser::prelude::{FromDer as _, X509Certificate};

use super::renew::files;
use super::{AuthorityOf, Certificates, PkiError, unusable};

/// The extensions of the files that are read in a folder.
const EXTENSIONS: [&str; 4] = ["pem", "crt", "cer", "crl"];

/// The certificates that [`inventory`] found.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Inventory {
    /// Each certificate once, earliest expiry first.
    pub entries: Vec<InventoryEntry>,
    /// The files with a revocation list that was ignored, because its CA was not found.
    pub unverified_lists: Vec<PathBuf>,
}

/// A certificate of a holder or of a CA.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct InventoryEntry {
    /// A file that contains the certificate.
    pub path: PathBuf,
    /// The holder, if the certificate names a node or a user of the registry.
    pub holder: Option<Holder>,
    /// The port on which the holder uses the certificate.
    pub port: Option<AuthorityOf>,
    /// Whether this is a CA's certificate.
    pub is_authority: bool,
    /// The certificate's subject.
    pub subject: String,
    /// The certificate's issuer.
    pub issuer: String,
    /// The serial number in upper-case hexadecimal, as in the database of `openssl ca`.
    pub serial: String,
    /// The certificate's SHA-256 fingerprint in hexadecimal.
    pub sha256: String,
    /// Start of the validity, in Unix milliseconds.
    pub valid_from_ms: i64,
    /// End of the validity, in Unix milliseconds.
    pub expires_at_ms: i64,
    /// Whether a verified list revokes the certificate or its CA.
    pub is_revoked: bool,
    /// Whether the holder has a later certificate for the same port that is not revoked, or the CA
    /// was replaced.
    pub is_renewed: bool,
}

#[derive(Default)]
struct Findings {
    certificates: BTreeMap<Vec<u8>, PathBuf>,
    lists: Vec<(PathBuf, Arc<RevocationList>)>,
}

impl Findings {
    fn search(&mut self, folder: &Path) -> Result<(), PkiError> {
        let mut paths = files(folder)?;
        // Read the history last, so that a current certificate is listed with its own file.
        paths.sort_by_key(|path| (path.ends_with("issued"), path.is_dir(), path.clone()));
        for path in paths {
            let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
            if path.is_dir() && !path.is_symlink() {
                self.search(&path)?;
            } else if path.is_file() && EXTENSIONS.iter().any(|known| extension == *known) {
                self.read(&path)?;
            }
        }
        Ok(())
    }

    fn read(&mut self, path: &Path) -> Result<(), PkiError> {
        let bytes = std::fs::read(path);
        let bytes = bytes.map_err(|cause| PkiError::File { path: path.to_owned(), cause })?;
        let text = registry_core::pem::decode(&bytes);
        let lists = RevocationList::parse_file(&bytes);
        let is_list = lists.is_ok() || text.contains(r"-----BEGIN X509 CRL");
        if is_list {
            let lists = lists.map_err(|why| unusable(path, why.to_string()))?;
            self.lists.extend(lists.into_iter().map(|list| (path.to_owned(), list)));
        }
        // A PEM file may have only other content, such as a key or a signing request.
        let is_pem = text.contains(r"-----BEGIN ");
        if text.contains(r"-----BEGIN CERTIFICATE-") || !(is_pem || is_list) {
            for der in Certificates::parse(&bytes).map_err(|why| unusable(path, why))?.0 {
                self.certificates.entry(der.to_vec()).or_insert_with(|| path.to_owned());
            }
        }
        Ok(())
    }
}

/// Lists the certificates in files, and in folders with their subfolders.
///
/// # Errors
/// `File`, naming a path that is missing, unreadable or damaged.
pub fn inventory(paths: &[PathBuf]) -> Result<Inventory, PkiError> {
    let mut found = Findings::default();
    for path in paths {
        if path.is_dir() { found.search(path) } else { found.read(path) }?;
    }
    let mut certificates: Vec<_> = (found.certificates.into_iter())
        .filter_map(|(der, path)| Some((entry(&der, path)?, CertificateDer::from(der))))
        .collect();
    let authorities = certificates.iter().filter(|(entry, _)| entry.is_authority);
    let authorities: Vec<_> = authorities.map(|(_, der)| der.clone()).collect();
    let (verified, unverified): (Vec<_>, Vec<_>) =
        found.lists.into_iter().partition(|(_, list)| list.signer(&authorities).is_some());
    let revoked = Revoked::new(verified.into_iter().map(|(_, list)| list).collect(), &authorities);
    for (entry, der) in &mut certificates {
        entry.is_revoked = revoked.has([&*der]);
    }
    let mut entries: Vec<_> = certificates.into_iter().map(|(entry, _)| entry).collect();
    mark_renewed(&mut entries);
    entries.sort_by_key(|entry| (entry.expires_at_ms, entry.path.clone()));
    Ok(Inventory { entries, unverified_lists: unverified.into_iter().map(|it| it.0).collect() })
}

fn mark_renewed(entries: &mut [InventoryEntry]) {
    entries.sort_by_key(|entry| (entry.valid_from_ms, entry.expires_at_ms));
    let mut later = std::collections::BTreeSet::new();
    for entry in entries.iter_mut().rev() {
        // The history is read last, so a CA that is listed with a history file is no longer in use.
        let is_history = entry.path.parent().is_some_and(|folder| folder.ends_with("issued"));
        entry.is_renewed = entry.is_authority && is_history;
        let (Some(holder), Some(port)) = (&entry.holder, entry.port) else { continue };
        let key = (holder.role.clone(), holder.name.clone(), port.as_str());
        entry.is_renewed = later.contains(&key);
        if !entry.is_revoked {
            later.insert(key);
        }
    }
}

fn entry(der: &[u8], path: PathBuf) -> Option<InventoryEntry> {
    let (_, parsed) = X509Certificate::from_der(der).ok()?;
    let holder = holder::from_der(der).ok();
    let port = match registry_core::chain::is_for_peer_port(&der.into()) {
        true => AuthorityOf::Peer,
        false => AuthorityOf::Client,
    };
    Some(InventoryEntry {
        path,
        port: holder.is_some().then_some(port),
        holder,
        is_authority: parsed.is_ca(),
        subject: parsed.subject().to_string(),
        issuer: parsed.issuer().to_string(),
        serial: registry_core::ids::hex(&parsed.serial.to_bytes_be()).to_uppercase(),
        sha256: Certificates::from_der(der.to_vec().into()).fingerprint(),
        valid_from_ms: parsed.validity().not_before.timestamp().saturating_mul(1_000),
        expires_at_ms: parsed.validity().not_after.timestamp().saturating_mul(1_000),
        is_revoked: false,
        is_renewed: false,
    })
}
