//! The node's own copy of its accepted revocation lists: `revoked-client.crl` and
//! `revoked-peer.crl` in the data folder. docs/formats.md describes the files.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use registry_core::folder::replace_file;
use registry_core::ids::hex;
use registry_core::revocation::RevocationList;
use sha2::{Digest as _, Sha256};

use super::{AcceptedLists, read_optional};
use crate::security::Port;
use crate::security::tls::TlsError;

const CHECKSUM_PREFIX: &str = "#sha256=";
const FROM_FILE_PREFIX: &str = "#from_file=";

/// An accepted revocation list as it is stored in the data folder.
pub(in crate::security) struct StoredList {
    pub(super) list: Arc<RevocationList>,
    pub(super) was_in_file: bool,
}

/// Writes the accepted revocation lists of one port to the data folder.
pub(in crate::security) struct ListStore {
    path: PathBuf,
    /// The value of `AcceptedLists::generation` that was last written to disk. The lock is held
    /// during a write.
    written: Mutex<u64>,
    /// Why the last write failed.
    fault: Mutex<Option<String>>,
}

fn stored_file(data_dir: &Path, port: Port) -> PathBuf {
    data_dir.join(format!("revoked-{}.crl", port.as_str()))
}

/// Reads the revocation lists that are stored in a data folder. If their file does not exist, there
/// are no lists.
///
/// # Errors
/// If the file is unreadable or corrupt.
pub(in crate::security) fn read_stored(
    data_dir: &Path,
    port: Port,
) -> Result<Vec<StoredList>, TlsError> {
    let path = stored_file(data_dir, port);
    // If the data folder cannot be listed, leave the error to the storage, which explains it
    // better.
    if fs::read_dir(data_dir).is_err() {
        return Ok(Vec::new());
    }
    let Some(bytes) = read_optional(&path)? else { return Ok(Vec::new()) };
    decode(&bytes).ok_or(TlsError::StoredListCorrupt { path })
}

fn from_file_line(list: &RevocationList) -> String {
    format!("{FROM_FILE_PREFIX}{}\n", hex(&list.id()))
}

fn encode(lists: &[StoredList]) -> String {
    let mut body = String::new();
    for StoredList { list, was_in_file } in lists {
        if *was_in_file {
            body.push_str(&from_file_line(list));
        }
        body.push_str(&list.to_pem());
    }
    format!("{CHECKSUM_PREFIX}{}\n{body}", hex(&Sha256::digest(&body)))
}

fn decode(bytes: &[u8]) -> Option<Vec<StoredList>> {
    let (first_line, body) = std::str::from_utf8(bytes).ok()?.split_once('\n')?;
    if first_line.strip_prefix(CHECKSUM_PREFIX)? != hex(&Sha256::digest(body)) {
        return None;
    }
    let lists = RevocationList::parse_file(body.as_bytes()).ok()?.into_iter();
    let stored = |list: Arc<RevocationList>| StoredList {
        was_in_file: body.contains(&from_file_line(&list)),
        list,
    };
    Some(lists.map(stored).collect())
}

impl ListStore {
    pub(in crate::security) fn new(data_dir: &Path, port: Port) -> Self {
        Self { path: stored_file(data_dir, port), written: Mutex::new(0), fault: Mutex::new(None) }
    }

    /// Writes the revocation lists to disk if they have changed. Returns immediately if another
    /// write is in progress, because the caller retries periodically.
    pub(in crate::security) fn persist(&self, lists: &Mutex<AcceptedLists>) {
        let Some(mut written) = self.written.try_lock() else { return };
        let (generation, stored) = {
            let lists = lists.lock();
            if lists.generation() == *written {
                return;
            }
            (lists.generation(), lists.to_stored())
        };
        let fault = match replace_file(&self.path, encode(&stored).as_bytes()) {
            Ok(()) => {
                *written = generation;
                None
            }
            Err(error) => Some(format!("{}: {error}", self.path.display())),
        };
        let before = std::mem::replace(&mut *self.fault.lock(), fault.clone());
        if fault.is_some() && fault != before {
            tracing::error!(why = fault, "the revocation lists were not stored");
        }
    }

    /// Returns the error of the last attempt to store the revocation lists, if that attempt failed.
    pub(in crate::security) fn fault(&self) -> Option<String> {
        self.fault.lock().clone()
    }
}
