//! Renews certificates and replaces CAs. Each file is replaced atomically, so a concurrent reader
//! sees either the old or the new file.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use rcgen::KeyPair;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::issue::{Authority, LEAF_DAYS, Subject};
use super::signing_request::new_key;
use super::{Certificates, PkiError, Role, checked, history, node, revoke, user, write_new};
use registry_core::holder::{self, Holder};

/// Selects one of the two CAs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuthorityOf {
    /// The client CA, for users and for the nodes' client port.
    Client,
    /// The peer CA, for connections between nodes.
    Peer,
}

/// Options for renewing a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Renewal {
    /// Validity in days. A negative number gives an expired certificate.
    pub days: i64,
    /// Whether to generate a new key too, for example after a leak. Otherwise only the certificate
    /// file changes.
    pub new_key: bool,
}

impl Default for Renewal {
    fn default() -> Self {
        Self { days: LEAF_DAYS, new_key: false }
    }
}

/// A certificate in a folder made by [`super::init`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issued {
    /// The certificate's file.
    pub path: PathBuf,
    /// The certificate's holder and expiry time.
    pub holder: Holder,
    /// The CA (client or peer) that the certificate belongs to.
    pub of: AuthorityOf,
    /// Whether the certificate was issued by a CA that has since been replaced.
    pub by_former: bool,
}

impl AuthorityOf {
    /// Returns the CA's name as used in file names.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Peer => "peer",
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Client => "carbon-registry client CA",
            Self::Peer => "carbon-registry peer CA",
        }
    }

    pub(super) fn load(self, dir: &Path) -> Result<Authority, PkiError> {
        Authority::load(dir, &format!("{}-ca", self.as_str()), self.name())
    }

    pub(super) fn file(self, dir: &Path, extension: &str) -> PathBuf {
        dir.join(format!("{}-ca.{extension}", self.as_str()))
    }
}

/// Renews a user's certificate and returns its path.
///
/// # Errors
/// `File` if the user has no certificate or `dir` contains no CA.
pub fn renew_user(
    dir: &Path,
    role: Role,
    name: &str,
    renewal: Renewal,
) -> Result<PathBuf, PkiError> {
    let role = role.as_str();
    let stem = format!("{role}-{}", checked(name)?);
    let authority = AuthorityOf::Client.load(dir)?;
    renew(dir, &dir.join("users"), &stem, &authority, &user(role, name, &stem), renewal)
}

/// Renews both certificates of a node and returns their folder.
///
/// # Errors
/// Same as [`renew_user`].
pub fn renew_node(dir: &Path, name: &str, renewal: Renewal) -> Result<PathBuf, PkiError> {
    let folder = dir.join("nodes").join(checked(name)?);
    for port in [AuthorityOf::Client, AuthorityOf::Peer] {
        let path = folder.join(format!("{}.pem", port.as_str()));
        let id = holder_in(&path)?.name.parse().map_err(|_| {
            let cause = io::Error::other("the file is not a node certificate");
            PkiError::File { path: path.clone(), cause }
        })?;
        renew(dir, &folder, port.as_str(), &port.load(dir)?, &node(id, name, port), renewal)?;
    }
    Ok(folder)
}

fn renew(
    dir: &Path,
    folder: &Path,
    stem: &str,
    authority: &Authority,
    subject: &Subject<'_>,
    renewal: Renewal,
) -> Result<PathBuf, PkiError> {
    let (path, key_path) = (folder.join(format!("{stem}.pem")), folder.join(format!("{stem}.key")));
    // Only an existing certificate can be renewed.
    read(&path)?;
    // An older release may have issued the present certificate without recording it.
    history::record(dir, &path)?;
    let key = match renewal.new_key {
        true => new_key()?,
        false => KeyPair::from_pem(&read(&key_path)?)?,
    };
    let pair = authority.sign_for(subject, key, renewal.days)?;
    if renewal.new_key {
        replace(&key_path, &pair.key_pem)?;
    }
    replace(&path, &pair.cert_pem)?;
    history::record(dir, &path)?;
    Ok(path)
}

/// Creates a new CA, which signs all later certificates. The CA file then contains both the new and
/// the previous CA. Distribute that file to all nodes and clients before issuing any certificate
/// from the new CA.
///
/// # Errors
/// `Exists` if the CA from a previous replacement has not been removed yet. Call
/// [`forget_authority`] first.
pub fn replace_authority(dir: &Path, of: AuthorityOf) -> Result<PathBuf, PkiError> {
    let (path, key, former) =
        (of.file(dir, "pem"), of.file(dir, "key"), of.file(dir, "former.key"));
    if former.exists() {
        return Err(PkiError::Exists(former));
    }
    let new = Authority::create(of.name())?;
    let both = format!("{}{}", new.cert_pem, read(&path)?);
    let keep = |cause| PkiError::File { path: former.clone(), cause };
    fs::copy(&key, &former).map_err(keep)?;
    // Write the CA file before the key. A certificate that is issued concurrently is then always
    // signed by a CA in that file.
    replace(&path, &both)?;
    replace(&key, &new.key_pem())?;
    Ok(path)
}

/// Adds the CAs that a port trusts now to the file of that port's CAs in the folder `issued`. Earlier
/// backups and signed documents can be verified only with the CA of their time.
///
/// # Errors
/// `File`, naming the file that cannot be read or written.
pub fn keep_authorities(dir: &Path, of: AuthorityOf) -> Result<(), PkiError> {
    let path = of.file(dir, "pem");
    let (kept, mut all) = (history::file_of(dir, &path), Certificates::read(&path)?);
    if kept.exists() {
        all = all.and(Certificates::read(&kept)?);
    }
    history::write(&kept, &all.to_pem())
}

/// Stops trusting the previous CA after a replacement, which invalidates all certificates that it
/// issued. [`keep_authorities`] first saves the certificate of that CA.
///
/// If a revocation list exists, the new CA signs it again, so that nodes and clients can still
/// verify the list.
///
/// # Errors
/// Returns `File` if a certificate from the replaced CA has not been renewed yet. The error names
/// that certificate, and nothing is changed.
pub fn forget_authority(dir: &Path, of: AuthorityOf) -> Result<PathBuf, PkiError> {
    if let Some(left) = list(dir)?.into_iter().find(|issued| issued.by_former && issued.of == of) {
        let cause =
            io::Error::other("this certificate was issued by the previous CA: renew it first");
        return Err(PkiError::File { path: left.path, cause });
    }
    let (path, former) = (of.file(dir, "pem"), of.file(dir, "former.key"));
    keep_authorities(dir, of)?;
    revoke::sign_again(dir, of)?;
    let text = read(&path)?;
    const END: &str = "-----END CERTIFICATE-----";
    let first = text.find(END).map_or(text.as_str(), |end| &text[..end + END.len()]);
    replace(&path, &format!("{first}\n"))?;
    match fs::remove_file(&former) {
        Err(cause) if cause.kind() != io::ErrorKind::NotFound => {
            Err(PkiError::File { path: former, cause })
        }
        _ => Ok(path),
    }
}

/// Lists every certificate in a PKI folder, earliest expiry first.
///
/// # Errors
/// `File`, naming the file that cannot be read.
pub fn list(dir: &Path) -> Result<Vec<Issued>, PkiError> {
    let mut issued = Vec::new();
    for path in files(&dir.join("users"))? {
        issued.extend(of_file(dir, path, AuthorityOf::Client)?);
    }
    for folder in files(&dir.join("nodes"))? {
        for port in [AuthorityOf::Client, AuthorityOf::Peer] {
            issued.extend(of_file(dir, folder.join(format!("{}.pem", port.as_str())), port)?);
        }
    }
    issued.sort_by_key(|issued| (issued.holder.expires_at_ms, issued.path.clone()));
    Ok(issued)
}

fn of_file(dir: &Path, path: PathBuf, of: AuthorityOf) -> Result<Option<Issued>, PkiError> {
    if path.extension().is_none_or(|extension| extension != "pem") {
        return Ok(None);
    }
    let holder = holder_in(&path)?;
    let current = Certificates::from_der(certificate(&of.file(dir, "pem"))?);
    let by_former = !Certificates::read(&path)?.is_below(&current);
    Ok(Some(Issued { path, holder, of, by_former }))
}

pub(super) fn certificate(path: &Path) -> Result<CertificateDer<'static>, PkiError> {
    let none = |error: rustls::pki_types::pem::Error| PkiError::File {
        path: path.to_owned(),
        cause: io::Error::other(error.to_string()),
    };
    CertificateDer::from_pem_slice(read(path)?.as_bytes()).map_err(none)
}

fn holder_in(path: &Path) -> Result<Holder, PkiError> {
    let nobodys = |why| PkiError::File { path: path.to_owned(), cause: io::Error::other(why) };
    holder::from_der(&certificate(path)?).map_err(nobodys)
}

pub(super) fn files(folder: &Path) -> Result<Vec<PathBuf>, PkiError> {
    let unread = |cause| PkiError::File { path: folder.to_owned(), cause };
    if !folder.exists() {
        return Ok(Vec::new());
    }
    let entries = fs::read_dir(folder).map_err(unread)?;
    entries.map(|entry| Ok(entry.map_err(unread)?.path())).collect()
}

pub(super) fn read(path: &Path) -> Result<String, PkiError> {
    registry_core::pem::read(path).map_err(|cause| PkiError::File { path: path.to_owned(), cause })
}

/// Replaces a file atomically.
pub(super) fn replace(path: &Path, text: &str) -> Result<(), PkiError> {
    let new = path.with_extension("new");
    let failed = |cause| PkiError::File { path: path.to_owned(), cause };
    // An interrupted earlier attempt may have left the temporary file.
    if new.exists() {
        fs::remove_file(&new).map_err(failed)?;
    }
    write_new(&new, text)?;
    fs::rename(&new, path).map_err(failed)
}
