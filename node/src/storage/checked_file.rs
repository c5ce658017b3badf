//! Small files that end with the SHA-256 of their content. A node can run without such a file, so a
//! damaged file counts as missing.

use std::path::Path;
use std::{fs, io};

use registry_core::folder::replace_file;
use sha2::{Digest as _, Sha256};

/// Returns the content, or `None` if the file is missing or damaged.
pub(crate) fn read(path: &Path) -> Option<Vec<u8>> {
    decode(&fs::read(path).ok()?).map(<[u8]>::to_vec)
}

/// Returns the content in a file's bytes, or `None` if they are damaged.
pub(super) fn decode(bytes: &[u8]) -> Option<&[u8]> {
    let (content, sha256) = bytes.split_last_chunk::<32>()?;
    (Sha256::digest(content)[..] == sha256[..]).then_some(content)
}

/// Replaces the file atomically.
pub(crate) fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    replace_file(path, &[content, &Sha256::digest(content)[..]].concat())
}
