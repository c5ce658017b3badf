//! Key files, which contain private keys in PEM and references to keys in hardware modules.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use registry_proof::{KeyError, PublicKey, SecretKey};
use registry_wording::error_texts;

use crate::{Uri, UriError};

/// The first word of a reference. It includes the version of the format.
const TAG: &str = "pkcs11-key-v1";

/// A key in a hardware module.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyReference {
    /// The public key, with which every signature from the module is verified.
    pub public: PublicKey,
    /// The location of the private key.
    pub uri: Uri,
}

/// One key of a key file.
#[derive(Clone, Debug)]
pub enum SigningKey {
    /// The private key is in the file.
    File(SecretKey),
    /// The private key is in a hardware module.
    Module(Box<KeyReference>),
}

/// Why a key file cannot be used.
#[error_texts]
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum KeyFileError {
    /// The file cannot be read.
    #[error("cannot read {}: {cause}", path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// The operating system's error.
        cause: io::Error,
    },
    /// The file has no key, or a PEM section that is not an Ed25519 key.
    #[error("{} cannot be used: {cause}", path.display())]
    Pem {
        /// The file.
        path: PathBuf,
        /// What is wrong with the key.
        cause: KeyError,
    },
    /// A reference to a key in a module is invalid.
    #[error("{}, line {line}, column {column}: {cause}", path.display())]
    Reference {
        /// The file.
        path: PathBuf,
        /// The line, counted from 1.
        line: usize,
        /// The column, counted in characters from 1.
        column: usize,
        /// What is wrong with the line.
        cause: String,
    },
}

impl SigningKey {
    /// Returns the public key. This does not call the module.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        match self {
            Self::File(secret) => secret.public(),
            Self::Module(reference) => reference.public,
        }
    }
}

impl KeyReference {
    /// Writes a new key file that contains only this reference, and flushes it to disk.
    ///
    /// # Errors
    /// Fails if the file exists or cannot be written.
    pub fn write_new(&self, path: &Path) -> io::Result<()> {
        let mut file = registry_core::backup::private_file().create_new(true).open(path)?;
        writeln!(file, "{TAG} {} {}", self.public, self.uri)?;
        file.sync_all()
    }

    /// Parses one line. An error has the column and the cause.
    fn parse(line: &str) -> Result<Self, (usize, String)> {
        let column_of = |rest: &str| line.chars().count() - rest.chars().count() + 1;
        let Some((TAG, rest)) = first_word(line) else {
            let cause = "this release cannot read this reference to a key: create the file with \
                         `registryctl signing link-key`";
            return Err((1, cause.to_owned()));
        };
        let (digits, uri) = first_word(rest).unwrap_or((rest, ""));
        let public = digits.parse().map_err(|why: KeyError| (column_of(rest), why.to_string()))?;
        let locate = |why: UriError| (column_of(uri) + why.column - 1, why.to_string());
        Ok(Self { public, uri: uri.parse().map_err(locate)? })
    }
}

fn first_word(text: &str) -> Option<(&str, &str)> {
    let (word, rest) = text.trim_start().split_once(char::is_whitespace)?;
    Some((word, rest.trim_start()))
}

/// Reads all keys of a key file, in the order of the file. The result is never empty.
///
/// # Errors
/// Fails if the file cannot be read, has no key, or has an invalid key.
pub fn read(path: &Path) -> Result<Vec<SigningKey>, KeyFileError> {
    let text = registry_core::pem::read(path);
    parse(&text.map_err(|cause| KeyFileError::Read { path: path.to_owned(), cause })?, path)
}

/// Parses the text of a key file. `path` names the file in errors.
///
/// # Errors
/// Fails if the text has no key, or has an invalid key.
pub fn parse(text: &str, path: &Path) -> Result<Vec<SigningKey>, KeyFileError> {
    let invalid = |cause| KeyFileError::Pem { path: path.to_owned(), cause };
    let in_pem = |pem: &str| match pem.contains("-----BEGIN") && pem.contains("KEY-----") {
        true => SecretKey::all_in_pem(pem.as_bytes()).map_err(invalid),
        false => Ok(Vec::new()),
    };
    let (mut keys, mut pem) = (Vec::new(), String::new());
    for (line, content) in (1..).zip(text.lines()) {
        if !["pkcs11:", "pkcs11-key-"].iter().any(|start| content.trim_start().starts_with(start)) {
            pem.extend([content, "\n"]);
            continue;
        }
        keys.extend(in_pem(&std::mem::take(&mut pem))?.into_iter().map(SigningKey::File));
        let reference = KeyReference::parse(content.trim_end()).map_err(|(column, cause)| {
            KeyFileError::Reference { path: path.to_owned(), line, column, cause }
        })?;
        keys.push(SigningKey::Module(Box::new(reference)));
    }
    keys.extend(in_pem(&pem)?.into_iter().map(SigningKey::File));
    if keys.is_empty() { Err(invalid(KeyError::NotSecret)) } else { Ok(keys) }
}
