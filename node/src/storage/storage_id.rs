//! The storage id: a random id that is created with the node's data folder.
//!
//! A node that lost its disk has forgotten its acknowledgements and its vote. Under its old node id
//! it could help elect a leader that is missing committed entries, so peers also identify it by the
//! storage id.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use registry_core::ids::random_bytes;

use super::{StorageError, io_error};

pub(super) const FILE: &str = "storage.id";

/// Fails if the data folder has a storage id but no log. Call this before opening the log, which
/// would create an empty log and hide the loss from the next start.
pub(crate) fn check_log_is_there(folder: &Path) -> Result<(), StorageError> {
    let (id, log) = (folder.join(FILE), folder.join("log"));
    if id.exists() && !log.exists() {
        Err(corrupt(&id, "the storage id exists, but the log that belongs to it is missing"))
    } else {
        Ok(())
    }
}

/// Reads the data folder's storage id, or creates an id if the log is empty. Fails if a non-empty
/// log has no id, because part of the folder was then lost.
pub(crate) fn open(folder: &Path, log_is_empty: bool) -> Result<[u8; 16], StorageError> {
    let path = folder.join(FILE);
    match fs::read(&path) {
        Ok(bytes) => {
            bytes.try_into().map_err(|_| corrupt(&path, "the storage id is not 16 bytes long"))
        }
        Err(e) if e.kind() == ErrorKind::NotFound && !log_is_empty => {
            Err(corrupt(&path, "the storage id is missing, although the log exists"))
        }
        Err(e) if e.kind() == ErrorKind::NotFound => make(folder),
        Err(e) => Err(io_error("read", &path, e)),
    }
}

fn corrupt(path: &Path, why: &str) -> StorageError {
    StorageError::Corrupt { what: path.display().to_string(), why: why.to_owned() }
}

fn make(folder: &Path) -> Result<[u8; 16], StorageError> {
    let id: [u8; 16] = random_bytes()
        .map_err(|e| io_error("generate a random id for", folder, std::io::Error::other(e)))?;
    write(folder, id)?;
    Ok(id)
}

/// Stores the storage id durably. A running node also calls this to replace a damaged file, or a
/// deleted folder.
pub(crate) fn write(folder: &Path, id: [u8; 16]) -> Result<(), StorageError> {
    let path = folder.join(FILE);
    fs::create_dir_all(folder)
        .and_then(|()| registry_core::folder::replace_file(&path, &id))
        .map_err(|e| io_error("write", &path, e))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_goes_with_its_log() {
        let folder = tempfile::tempdir().expect("temporary folder");
        let (data, log) = (folder.path(), folder.path().join("log"));
        check_log_is_there(data).expect("nothing is there yet");
        assert!(open(data, false).is_err(), "a log without its id");
        fs::create_dir(&log).expect("a log");
        let id = open(data, true).expect("a new folder");
        assert_eq!(open(data, true).expect("before the genesis"), id);
        assert_eq!(open(data, false).expect("later"), id);
        check_log_is_there(data).expect("both");
        fs::remove_dir(&log).expect("the log goes");
        let refused = check_log_is_there(data).expect_err("an id without its log");
        assert!(refused.to_string().contains("the log that belongs to it is missing"), "{refused}");
        let other = tempfile::tempdir().expect("temporary folder");
        assert_ne!(open(other.path(), true).expect("interrupted before"), id);
    }
}
