//! Stores private keys so that only their owner can use them.
//!
//! On Unix, a key file has the mode 0600. On Windows, its PEM text is encrypted for the current
//! user with the Data Protection API (DPAPI), and the result is stored as a PEM section with the
//! label `DPAPI PROTECTED KEY`. [`crate::pem::read`] reads both forms.
//!
//! On either system, the keys in the PEM text may also be encrypted with a passphrase.

use std::io::{self, Write as _};
use std::path::Path;
use std::sync::OnceLock;

use data_encoding::BASE64_MIME;

use crate::backup::private_file;

const BEGIN: &str = "-----BEGIN DPAPI PROTECTED KEY-----";
const END: &str = "-----END DPAPI PROTECTED KEY-----";

/// Returns the plain form of a key file's PEM text, whose keys have a passphrase.
pub type Decrypt = fn(&Path, &str) -> io::Result<String>;

static DECRYPT: OnceLock<Decrypt> = OnceLock::new();

/// Makes [`crate::pem::read`] decrypt the keys that have a passphrase. Only the first call has an
/// effect.
pub fn decrypt_with(decrypt: Decrypt) {
    let _ = DECRYPT.set(decrypt);
}

/// Returns whether a PEM text has a key that is encrypted with a passphrase.
#[must_use]
pub fn has_passphrase(pem: &str) -> bool {
    pem.contains(r"-----BEGIN ENCRYPTED PRIVATE KEY-----")
}

/// Reads a key file, and leaves the keys that have a passphrase encrypted.
///
/// # Errors
/// Fails if the file cannot be read, or was encrypted for another user of Windows.
pub fn read(path: &Path) -> io::Result<String> {
    unprotect(crate::pem::decode(&std::fs::read(path)?))
}

pub(crate) fn read_plain(path: &Path) -> io::Result<String> {
    let pem = read(path)?;
    match DECRYPT.get().filter(|_| has_passphrase(&pem)) {
        Some(decrypt) => decrypt(path, &pem),
        None => Ok(pem),
    }
}

/// Writes PEM text with private keys to a new file, and flushes the file to disk.
///
/// # Errors
/// Fails if the file exists, or if the key cannot be encrypted or written.
pub fn create(path: &Path, pem: &str) -> io::Result<()> {
    #[cfg(windows)]
    let pem = &protect(pem)?;
    let mut file = private_file().create_new(true).open(path)?;
    file.write_all(pem.as_bytes())?;
    file.sync_all()
}

/// Decrypts the text of a key file that was written on Windows. Returns any other text unchanged.
///
/// # Errors
/// Fails if the key was encrypted for another user, or is damaged.
pub fn unprotect(text: String) -> io::Result<String> {
    let Some((_, rest)) = text.split_once(BEGIN) else { return Ok(text) };
    let encoded = rest.split_once(END).map(|(encoded, _)| encoded.trim());
    let encrypted = encoded.and_then(|encoded| BASE64_MIME.decode(encoded.as_bytes()).ok());
    let pem = encrypted.and_then(|bytes| String::from_utf8(decrypt(&bytes)?).ok());
    pem.ok_or_else(|| {
        io::Error::other(
            "the key is encrypted for another user or computer running Windows, or is damaged: \
             import the original key again, or create a new key",
        )
    })
}

#[cfg(windows)]
fn protect(pem: &str) -> io::Result<String> {
    let encrypted = windows_dpapi::encrypt_data(pem.as_bytes(), windows_dpapi::Scope::User, None)
        .map_err(|error| {
        io::Error::other(registry_wording::text!("Windows cannot encrypt the key: {error:#}"))
    })?;
    Ok([BEGIN, "\r\n", &BASE64_MIME.encode(&encrypted), END, "\r\n"].concat())
}

#[cfg(windows)]
fn decrypt(encrypted: &[u8]) -> Option<Vec<u8>> {
    windows_dpapi::decrypt_data(encrypted, windows_dpapi::Scope::User, None).ok()
}

#[cfg(unix)]
fn decrypt(_encrypted: &[u8]) -> Option<Vec<u8>> {
    None
}
