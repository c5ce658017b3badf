//! Maintains the folder `issued`, which records every certificate that each holder has had.
//!
//! A renewal overwrites the holder's certificate file, but the earlier certificate stays valid. The
//! history lets a revocation find that certificate too. For example, `issued/users/bank-102.pem`
//! contains all past contents of `users/bank-102.pem`.

use std::fs;
use std::path::{Path, PathBuf};

use super::PkiError;
use super::renew::{read, replace};

/// Returns the history file for the file `path` in the PKI folder `dir`.
pub(super) fn file_of(dir: &Path, path: &Path) -> PathBuf {
    dir.join("issued").join(path.strip_prefix(dir).unwrap_or(path))
}

/// Adds the present content of a certificate file to its history.
pub(super) fn record(dir: &Path, path: &Path) -> Result<(), PkiError> {
    let (history, certificate) = (file_of(dir, path), read(path)?);
    let earlier = if history.exists() { read(&history)? } else { String::new() };
    if earlier.contains(&certificate) {
        return Ok(());
    }
    write(&history, &format!("{earlier}\n{certificate}"))
}

/// Replaces a history file.
pub(super) fn write(history: &Path, text: &str) -> Result<(), PkiError> {
    if let Some(folder) = history.parent() {
        fs::create_dir_all(folder)
            .map_err(|cause| PkiError::File { path: folder.to_owned(), cause })?;
    }
    replace(history, text)
}
