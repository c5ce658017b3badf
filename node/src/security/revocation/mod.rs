//! The revocation lists of one port. They come from the `.crl` file next to the port's CA file,
//! from the node's own copy in the data folder, and from peers.
//!
//! A list stays in force until a later edition from the same CA replaces it. Removing the file or
//! restoring an older file therefore lifts no revocation.

mod accepted;
mod stored;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(super) use accepted::AcceptedLists;
use registry_core::revocation::RevocationList;
pub(super) use stored::{ListStore, read_stored};

use super::Port;
use super::tls::TlsError;

/// The revocation lists that one node offers to its peers.
#[derive(Clone, Debug, Default)]
pub(crate) struct OfferedLists {
    pub(crate) client: Vec<Arc<RevocationList>>,
    pub(crate) peer: Vec<Arc<RevocationList>>,
}

impl OfferedLists {
    pub(super) fn of(&self, port: Port) -> &[Arc<RevocationList>] {
        match port {
            Port::Client => &self.client,
            Port::Peer => &self.peer,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.client.is_empty() && self.peer.is_empty()
    }

    /// Returns whether `other` already revokes every certificate that these revocation lists
    /// revoke.
    pub(crate) fn is_covered_by(&self, other: &Self) -> bool {
        let is_covered = |port| self.of(port).iter().all(|list| list.is_covered_by(other.of(port)));
        is_covered(Port::Client) && is_covered(Port::Peer)
    }
}

/// Returns the path of the revocation list file that belongs to a CA file.
pub(super) fn list_file(authority: &Path) -> PathBuf {
    authority.with_extension("crl")
}

/// The content of a file, or `None` if the file does not exist.
pub(super) fn read_optional(path: &Path) -> Result<Option<Vec<u8>>, TlsError> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(TlsError::Unusable { path: path.to_owned(), why: error.to_string() }),
    }
}

#[cfg(test)]
mod tests;
