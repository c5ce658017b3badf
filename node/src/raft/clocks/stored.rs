//! The file `clock` in the data folder, which carries the trusted time across restarts.
//!
//! The file has an encoded [`StoredClock`], followed by the SHA-256 of that encoding. A missing or
//! damaged file is ignored, and the node then starts as after a boot.

use std::path::Path;
use std::{fs, io};

use prost::Message as _;
use registry_core::folder::replace_file;
use registry_proto::storage::StoredClock;
use sha2::{Digest as _, Sha256};

const FILE: &str = "clock";

pub(super) fn read(data_dir: &Path) -> Option<StoredClock> {
    let bytes = fs::read(data_dir.join(FILE)).ok()?;
    let (encoded, sha256) = bytes.split_last_chunk::<32>()?;
    (Sha256::digest(encoded)[..] == sha256[..]).then(|| StoredClock::decode(encoded).ok())?
}

/// Replaces the file atomically.
pub(super) fn write(data_dir: &Path, clock: &StoredClock) -> io::Result<()> {
    let encoded = clock.encode_to_vec();
    replace_file(&data_dir.join(FILE), &[&encoded[..], &Sha256::digest(&encoded)[..]].concat())
}
