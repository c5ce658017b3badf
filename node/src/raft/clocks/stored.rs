//! The file `clock` in the data folder, which carries the trusted time across restarts.
//!
//! The file has an encoded [`StoredClock`], followed by the SHA-256 of that encoding. A missing or
//! damaged file is ignored, and the node then starts as after a boot.

use std::io;
use std::path::Path;

use prost::Message as _;
use registry_proto::storage::StoredClock;

use crate::storage::{checked_file, io_error};

const FILE: &str = "clock";

pub(super) fn read(data_dir: &Path) -> Option<StoredClock> {
    StoredClock::decode(checked_file::read(&data_dir.join(FILE))?.as_slice()).ok()
}

/// Replaces the file atomically.
pub(super) fn write(data_dir: &Path, clock: &StoredClock) -> io::Result<()> {
    let path = data_dir.join(FILE);
    checked_file::write(&path, &clock.encode_to_vec())
        .map_err(|error| io::Error::other(io_error("write", &path, error)))
}
