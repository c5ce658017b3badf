//! Stores the request id of a write before the write is sent, so that a command that is typed again
//! after a crash or an unknown outcome repeats the same request instead of booking a second time.
//!
//! Each unfinished request is an empty file whose name is `KEY.TIME.ID`. The key is a hash of the
//! caller and of the request's content, so the spelling of the command does not matter. A running
//! command locks its files, and removes them once it has reported the outcome. Two equal commands
//! that run concurrently are therefore two requests.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use registry_client::{ClientError, Identity, WriteSummary, folder, hex, new_request_id};
use registry_presentation::say;
use registry_support::clock::now_ms;
use registry_support::errors::Alarm;
use registry_support::state_folder;
use sha2::{Digest as _, Sha256};
use tempfile::NamedTempFile;

use crate::{exit, notes};

/// The ledger forgets a request id after 30 days. One day less allows for a wrong clock.
const ID_LIFETIME_MS: i64 = 29 * 86_400_000;

/// The unfinished requests that one run of a command has stored or taken over.
#[derive(Clone, Debug, Default)]
pub struct UnfinishedRequests(Arc<Mutex<Vec<HeldRequest>>>);

#[derive(Debug)]
struct HeldRequest {
    request: StoredRequest,
    /// Whether an earlier run stored the request, and may have sent it.
    is_resumed: bool,
    _lock: File,
}

#[derive(Debug)]
struct StoredRequest {
    path: PathBuf,
    key: String,
    stored_at_ms: i64,
    id: String,
}

impl UnfinishedRequests {
    /// Returns the id of the unfinished request with this content, or else stores a new id.
    pub(crate) fn id_for(&self, caller: &Identity, write: [u8; 32]) -> Result<String, ClientError> {
        let (keys, new_id) = (keys(caller, write), new_request_id()?);
        let folder = location().ok_or_else(|| io::Error::other("there is no home folder"));
        let held = folder.and_then(|folder| {
            hold(&folder, &keys, new_id)
                .map_err(|error| io::Error::other(format!("{}: {error}", folder.display())))
        });
        let held = held.map_err(|error| {
            ClientError::Setup(say!(
                "the write was not sent, because its request id cannot be stored: {error}; make \
                 that folder writable, or give your own --request-id"
            ))
        })?;
        let (id, file) = (held.request.id.clone(), held.request.path.display());
        if now_ms() - held.request.stored_at_ms > ID_LIFETIME_MS {
            return Err(ClientError::Setup(say!(
                "the write was not sent, because the same write with request id {id} has been \
                 unfinished for more than 29 days, and the registry may have forgotten that id; \
                 check in the account's history whether it was booked, and then delete {file}, or \
                 give your own --request-id"
            )));
        }
        if held.is_resumed {
            notes::warn(&say!(
                "an earlier run of this command did not finish, so this run repeats its request \
                 {id}, which is booked at most once"
            ));
        }
        self.held().push(held);
        Ok(id)
    }

    /// Returns the id of the last request that this run took over from an earlier run.
    pub fn resumed_id(&self) -> Option<String> {
        self.held().iter().rfind(|held| held.is_resumed).map(|held| held.request.id.clone())
    }

    /// Removes the requests whose outcome the command has reported, so that typing the command again
    /// books again. `given_id` is the value of `--request-id`, which can finish a stored request too.
    pub fn finish(
        &self,
        error: Option<&anyhow::Error>,
        given_id: Option<&str>,
        writes: &WriteSummary,
    ) {
        let was_sent = writes.last_applied.is_some() || writes.has_final_rejection;
        let is_known = writes.unresolved.is_empty()
            && error.is_none_or(|error| match exit::client_error(error) {
                _ if error.is::<Alarm>() => true,
                Some(ClientError::Rejected(why)) => {
                    writes.has_final_rejection && why.reason != "REQUEST_ID_REUSED"
                }
                Some(_) => false,
                None => writes.has_final_rejection,
            });
        let is_unused = writes.unresolved.is_empty() && writes.last_applied.is_none();
        // The files stay locked until they are removed.
        let held = std::mem::take(&mut *self.held());
        let own = held.iter().filter(|held| is_known || (is_unused && !held.is_resumed));
        own.for_each(|held| remove(&held.request.path));
        if let Some((id, folder)) = given_id.filter(|_| is_known && was_sent).zip(location()) {
            let stored = list(&folder).unwrap_or_default();
            stored.iter().filter(|it| it.id == id).for_each(|it| remove(&it.path));
        }
    }

    fn held(&self) -> MutexGuard<'_, Vec<HeldRequest>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn location() -> Option<PathBuf> {
    state_folder::of("unfinished")
}

/// Returns the key of a write for each CA that the caller trusts. A request id is valid only for one
/// caller of one registry, and the caller trusts two CAs while one replaces the other.
fn keys(caller: &Identity, write: [u8; 32]) -> Vec<String> {
    let holder = caller.holder().map(|holder| holder.identity()).unwrap_or_default();
    let key = |authority: &String| {
        let hash = Sha256::new_with_prefix(write).chain_update(authority).chain_update(&holder);
        hex(&hash.finalize()[..16])
    };
    caller.authority_fingerprints().iter().map(key).collect()
}

/// Locks the oldest abandoned request with one of these keys, or else durably stores a new request.
fn hold(folder: &Path, keys: &[String], id: String) -> io::Result<HeldRequest> {
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(folder)?;
    for request in list(folder)?.into_iter().filter(|request| keys.contains(&request.key)) {
        let file = match File::options().write(true).open(&request.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            opened => opened?,
        };
        match file.try_lock() {
            // The file's command may have finished between the opening and the locking.
            Ok(()) if request.path.try_exists()? => {
                return Ok(HeldRequest { request, is_resumed: true, _lock: file });
            }
            Ok(()) | Err(TryLockError::WouldBlock) => {}
            Err(TryLockError::Error(error)) => return Err(error),
        }
    }
    let (key, stored_at_ms) = (keys.first().cloned().unwrap_or_default(), now_ms());
    let path = folder.join(format!("{key}.{stored_at_ms}.{id}"));
    // The file is locked before it gets its name, so that no other command takes it over.
    let file = NamedTempFile::new_in(folder)?;
    file.as_file().lock()?;
    let file = file.persist(&path)?;
    file.sync_all()?;
    folder.ancestors().take(3).try_for_each(folder::sync)?;
    let request = StoredRequest { path, key, stored_at_ms, id };
    Ok(HeldRequest { request, is_resumed: false, _lock: file })
}

/// Returns the requests in the folder, oldest first.
fn list(folder: &Path) -> io::Result<Vec<StoredRequest>> {
    let parse = |path: PathBuf| {
        let (key, rest) = path.file_name()?.to_str()?.split_once('.')?;
        let (time, id) = rest.split_once('.')?;
        let (key, stored_at_ms, id) = (key.to_owned(), time.parse().ok()?, id.to_owned());
        Some(StoredRequest { path, key, stored_at_ms, id })
    };
    let entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    let mut requests: Vec<_> = entries.iter().map(fs::DirEntry::path).filter_map(parse).collect();
    requests.sort_by_key(|request| request.stored_at_ms);
    Ok(requests)
}

/// Removes a request. If that fails, the next equal command repeats the request and says so.
fn remove(path: &Path) {
    let _ = fs::remove_file(path).and_then(|()| path.parent().map_or(Ok(()), folder::sync));
}
