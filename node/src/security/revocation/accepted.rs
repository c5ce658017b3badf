//! The rules that decide which revocation lists of a port are in force.
//!
//! A list from a peer must be signed by a CA in the port's CA file. A list from the local file
//! needs no such signature, for two reasons:
//!
//! - Anyone who can write the list file can write the CA file too.
//! - The list may come from an intermediate CA that the CA file does not contain.
//!
//! An unverified list never replaces a verified list.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use registry_core::revocation::{RevocationList, Revoked};
use rustls::pki_types::CertificateDer;

use super::read_optional;
use super::stored::StoredList;
use crate::security::tls::TlsError;

/// The revocation lists that are in force on one port.
pub(in crate::security) struct AcceptedLists {
    authorities: Vec<CertificateDer<'static>>,
    entries: Vec<Entry>,
    file: ListFile,
    revoked: Arc<Revoked>,
    /// Counts the changes of `entries`, so that the store can detect when the lists on disk are out
    /// of date.
    generation: u64,
}

struct Entry {
    list: Arc<RevocationList>,
    /// The public key of the trusted CA that signed the revocation list, if any did.
    signer: Option<Vec<u8>>,
    /// Whether this revocation list has been in this node's own list file. `retire_replaced_lists`
    /// resets this flag.
    was_in_file: bool,
}

/// The revocation list file as it was last read.
struct ListFile {
    path: PathBuf,
    bytes: Option<Vec<u8>>,
    /// The revocation lists in the file. Empty if the file is missing or unusable.
    lists: Vec<Arc<RevocationList>>,
    /// Why the revocation list file is unusable, if it is.
    fault: Option<String>,
}

impl Entry {
    fn supersedes(&self, other: &Self) -> bool {
        self.signer == other.signer && self.list.supersedes(&other.list)
    }
}

impl AcceptedLists {
    /// Loads the revocation lists that were stored before the restart, and the lists in the file at
    /// `path`.
    ///
    /// # Errors
    /// Fails if the list file or the stored lists are unusable, and the other source has no list
    /// either. Starting anyway could make the node accept certificates that were revoked.
    pub(in crate::security) fn load(
        path: PathBuf,
        authorities: &[CertificateDer<'static>],
        stored: Result<Vec<StoredList>, TlsError>,
    ) -> Result<Self, TlsError> {
        let read = read_optional(&path);
        let mut lists = Self {
            authorities: authorities.to_vec(),
            entries: Vec::new(),
            file: ListFile { path, bytes: None, lists: Vec::new(), fault: None },
            revoked: Arc::default(),
            generation: 0,
        };
        let restored = stored.map(|stored| lists.restore(stored));
        if let Err(error) = lists.accept_file(read).and(restored) {
            if lists.entries.is_empty() {
                return Err(error);
            }
            tracing::error!(%error, "some revocation lists cannot be read; starting with the remaining lists");
        }
        Ok(lists)
    }

    fn restore(&mut self, stored: Vec<StoredList>) {
        for StoredList { list, was_in_file } in stored {
            let signer = list.signer(&self.authorities);
            self.add(Entry { list, signer, was_in_file });
        }
    }

    /// Accepts the revocation lists in the list file. `read` is the result of reading that file.
    ///
    /// # Errors
    /// Fails if the file is unreadable, or if its new content is not a revocation list. The lists
    /// accepted earlier stay in force.
    pub(in crate::security) fn accept_file(
        &mut self,
        read: Result<Option<Vec<u8>>, TlsError>,
    ) -> Result<(), TlsError> {
        if read.as_ref().is_ok_and(|bytes| *bytes == self.file.bytes && self.file.fault.is_none()) {
            return Ok(());
        }
        (self.file.bytes, self.file.lists) = (None, Vec::new());
        let parsed = read.and_then(|bytes| {
            let Some(bytes) = bytes else { return Ok(()) };
            self.file.lists =
                RevocationList::parse_file(&bytes).map_err(|_| TlsError::Unusable {
                    path: self.file.path.clone(),
                    why: "it is not a certificate revocation list in PEM or DER format".to_owned(),
                })?;
            self.file.bytes = Some(bytes);
            Ok(())
        });
        let fault = parsed.as_ref().err().map(ToString::to_string);
        if fault.is_some() && fault != self.file.fault {
            tracing::error!(why = fault, "the revocation list file is ignored");
        }
        self.file.fault = fault;
        self.add_file_lists();
        parsed
    }

    /// Accepts a peer's revocation lists if a trusted CA signed them.
    ///
    /// If a list cannot be verified but revokes a certificate that this port still accepts, returns
    /// the first such list.
    pub(in crate::security) fn accept_from_peer(
        &mut self,
        lists: &[Arc<RevocationList>],
    ) -> Option<Arc<RevocationList>> {
        let mut unverified = Vec::new();
        for list in lists {
            if self.entries.iter().any(|entry| entry.list.id() == list.id()) {
                continue;
            }
            match list.signer(&self.authorities) {
                None => unverified.push(list),
                signer => self.add(Entry { list: list.clone(), signer, was_in_file: false }),
            }
        }
        let in_force = self.in_force();
        unverified.into_iter().find(|list| !list.is_covered_by(&in_force)).cloned()
    }

    /// Verifies every revocation list again after the CA file has changed.
    pub(in crate::security) fn trust(&mut self, authorities: &[CertificateDer<'static>]) {
        self.authorities = authorities.to_vec();
        let before = self.to_stored();
        self.entries.clear();
        self.restore(before);
        self.add_file_lists();
    }

    fn add_file_lists(&mut self) {
        for list in self.file.lists.clone() {
            let signer = list.signer(&self.authorities);
            self.add(Entry { list, signer, was_in_file: true });
        }
        self.retire_replaced_lists();
    }

    /// Retires each unverified revocation list that the operator has replaced in the list file,
    /// either with a verified list or with another CA's list.
    ///
    /// A retired list stays in force, but is not offered to peers. The peers could never verify it,
    /// and would raise an alarm that nobody can clear.
    fn retire_replaced_lists(&mut self) {
        let in_file = &self.file.lists;
        let unverified: Vec<_> =
            in_file.iter().filter(|list| list.signer(&self.authorities).is_none()).collect();
        for entry in self.entries.iter_mut().filter(|it| it.signer.is_none() && it.was_in_file) {
            if !in_file.is_empty() && !unverified.iter().any(|it| it.is_same_series(&entry.list)) {
                entry.was_in_file = false;
                self.generation += 1;
            }
        }
    }

    fn add(&mut self, new: Entry) {
        if let Some(same) = self.entries.iter_mut().find(|entry| entry.list.id() == new.list.id()) {
            if new.was_in_file && !same.was_in_file {
                same.was_in_file = true;
                self.generation += 1;
            }
            return;
        }
        if self.entries.iter().any(|entry| entry.supersedes(&new)) {
            return;
        }
        self.entries.retain(|entry| !new.supersedes(entry));
        self.entries.push(new);
        self.generation += 1;
        self.revoked = Arc::new(Revoked::new(self.in_force(), &self.authorities));
    }

    fn in_force(&self) -> Vec<Arc<RevocationList>> {
        self.entries.iter().map(|entry| entry.list.clone()).collect()
    }

    /// Returns the revocation lists to share with other nodes: all accepted lists except those that
    /// were retired.
    fn current(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|entry| entry.signer.is_some() || entry.was_in_file)
    }

    /// Returns the revocation lists that peers may fetch.
    pub(in crate::security) fn offered(&self) -> Vec<Arc<RevocationList>> {
        self.current().map(|entry| entry.list.clone()).collect()
    }

    pub(in crate::security) fn revoked(&self) -> &Arc<Revoked> {
        &self.revoked
    }

    pub(in crate::security) fn generation(&self) -> u64 {
        self.generation
    }

    pub(in crate::security) fn to_stored(&self) -> Vec<StoredList> {
        let stored = |it: &Entry| StoredList { list: it.list.clone(), was_in_file: it.was_in_file };
        self.entries.iter().map(stored).collect()
    }

    /// Returns why the revocation list file is unusable, if it is.
    pub(in crate::security) fn file_fault(&self) -> Option<&str> {
        self.file.fault.as_deref()
    }

    /// Returns the path of the revocation list file if the file no longer contains a revocation
    /// that it once contained.
    pub(in crate::security) fn regressed_file(&self) -> Option<&Path> {
        let is_lost = |entry: &Entry| {
            // Ignore any list in the file that claims to be newer than this accepted list. With a
            // valid signature, it would already have replaced the accepted list.
            let genuine = self.file.lists.iter().filter(|list| !list.supersedes(&entry.list));
            entry.was_in_file && !entry.list.is_covered_by(&genuine.cloned().collect::<Vec<_>>())
        };
        (self.file.fault.is_none() && self.current().any(is_lost)).then_some(&self.file.path)
    }
}
