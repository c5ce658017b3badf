//! Small files that end with the SHA-256 of their content. A node can run without such a file, so a
//! damaged file counts as missing.

use std::path::Path;
use std::{fs, io};

use registry_core::folder::replace_file;
use sha2::{Digest as _, Sha256};

/// Returns the content, or `None` if the file is missing or damaged.
pub(crate) fn read(path: &Path) -> Option<Vec<u8>> {
    let bytes = fs::read(path).ok()?;
    let (content, sha256) = bytes.split_last_chunk::<32>()?;
    (Sha256::digest(content)[..] == sha256[..]).then(|| content.to_vec())
}

/// Replaces the file atomically.
pub(crate) fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    replace_file(path, &[content, &Sha256::digest(content)[..]].concat())
}
