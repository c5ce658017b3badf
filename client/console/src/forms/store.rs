//! Stores the requests of one identity on disk, with one folder per request.
//!
//! An empty file in the folder `unresolved` marks each request whose outcome is unknown, so that
//! those requests are found without reading all others. Several consoles may share a store, so
//! every change happens under a file lock.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use registry_client::folder::sync as sync_folder;
use registry_client::{Identity, new_request_id};
use registry_presentation::say;
use registry_support::errors::{Coded, Usage};
use registry_support::state_folder;
use tempfile::NamedTempFile;

use super::request::{DAY_MS, DRAFT_LIFETIME_MS, FORMAT, Request, State, sha256};

const ID_PREFIX: &str = "console-";
const REQUEST_FILE: &str = "request.json";
const UNRESOLVED: &str = "unresolved";
/// The number of latest requests that are listed, and compared with a new request.
const RECENT: usize = 200;
/// Finished requests are deleted after this time.
const RETENTION_MS: i64 = 90 * DAY_MS;
/// An outcome that has been unknown for this long is announced on every page.
const OVERDUE_DELAY: Duration = Duration::from_secs(3);

pub(super) struct Store {
    /// `None` if the user has no home folder.
    folder: Option<PathBuf>,
}

/// Returns when a request was created, or `None` if the text is not an id of this store.
fn created_at_ms(id: &str) -> Option<i64> {
    let (time, random) = id.strip_prefix(ID_PREFIX)?.split_once('-')?;
    time.parse()
        .ok()
        .filter(|_| random.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-'))
}

impl Store {
    /// Selects the store of an identity. A request id is valid only for one caller of one registry,
    /// so the folder depends on the role, the name and the CA certificate. While the identity trusts
    /// two CAs, because one replaces the other, the existing folder stays in use.
    pub(super) fn of(parent: Option<PathBuf>, identity: &Identity) -> Result<Self> {
        let holder = identity.holder()?;
        let parent =
            parent.map(std::path::absolute).transpose()?.or_else(|| state_folder::of("requests"));
        let folder_for = |authority: &String| {
            let owner = sha256(format!("{}/{}/{authority}", holder.role, holder.name).as_bytes());
            Some(parent.as_ref()?.join(&owner[..16]))
        };
        let folders: Vec<PathBuf> =
            identity.authority_fingerprints().iter().filter_map(folder_for).collect();
        Ok(Self {
            folder: folders.iter().find(|folder| folder.exists()).or(folders.first()).cloned(),
        })
    }

    #[cfg(test)]
    pub(super) fn at(folder: &Path) -> Self {
        Self { folder: Some(folder.to_owned()) }
    }

    fn root(&self) -> Result<&Path, Usage> {
        self.folder.as_deref().ok_or_else(|| {
            Usage("cannot find your home folder, where requests are stored: start the console with --requests".to_owned())
        })
    }

    pub(super) fn folder_of(&self, id: &str) -> Result<PathBuf> {
        created_at_ms(id).ok_or_else(unknown_request)?;
        Ok(self.root()?.join(id))
    }

    /// Creates the folder of a new request, and returns the request's id. Ids sort by time.
    pub(super) fn create(&self, now_ms: i64) -> Result<String> {
        let id = format!("{ID_PREFIX}{now_ms:013}-{}", new_request_id()?);
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        for folder in [self.root()?.join(UNRESOLVED), self.folder_of(&id)?] {
            builder.recursive(true).create(&folder).with_context(|| unwritable(&folder))?;
        }
        Ok(id)
    }

    /// Locks the store against other threads and consoles until the returned file is dropped.
    pub(super) fn lock(&self) -> Result<File> {
        let path = self.root()?.join("lock");
        let file = File::options().create(true).truncate(false).write(true).open(&path);
        file.and_then(|file| file.lock().map(|()| file)).with_context(|| unwritable(&path))
    }

    pub(super) fn read(&self, id: &str) -> Result<Request> {
        let path = self.folder_of(id)?.join(REQUEST_FILE);
        let unreadable = || say!("cannot read {}", path.display());
        let request: Request = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => bail!(unknown_request()),
            read => {
                serde_json::from_slice(&read.with_context(unreadable)?).with_context(unreadable)?
            }
        };
        if request.format != FORMAT {
            bail!(Usage(
                "a newer release stored this request: open it with that release".to_owned()
            ));
        }
        Ok(request)
    }

    /// Stores a request durably. The marker of an unknown outcome is created first and removed last,
    /// so a crash cannot hide such a request.
    pub(super) fn write(&self, request: &Request) -> Result<()> {
        let (root, folder) = (self.root()?, self.folder_of(&request.id)?);
        let marker = root.join(UNRESOLVED).join(&request.id);
        let write = || -> io::Result<()> {
            if request.state == State::Unknown && !marker.exists() {
                File::create(&marker)?.sync_all()?;
                sync_folder(&root.join(UNRESOLVED))?;
                root.ancestors().take(2).try_for_each(sync_folder)?;
            }
            let mut file = NamedTempFile::new_in(&folder)?;
            file.write_all(&serde_json::to_vec(request)?)?;
            file.as_file().sync_all()?;
            file.persist(folder.join(REQUEST_FILE))?;
            sync_folder(&folder)
        };
        write().with_context(|| unwritable(&folder))?;
        if request.state != State::Unknown {
            // A marker that remains is harmless, because the request's own state decides.
            let _ = fs::remove_file(marker);
        }
        if !matches!(request.state, State::Draft | State::Unknown) {
            request
                .uploads
                .iter()
                .for_each(|upload| drop(fs::remove_file(folder.join(&upload.stored))));
        }
        Ok(())
    }

    /// Deletes a request that was never sent, or that finished long ago.
    pub(super) fn remove(&self, id: &str) {
        // A folder that cannot be deleted only takes space.
        let _ = self.folder_of(id).map(fs::remove_dir_all);
    }

    /// Returns the request ids in a folder of the store, newest first.
    fn ids(&self, below: &str) -> Vec<String> {
        let entries =
            self.folder.iter().flat_map(|folder| fs::read_dir(folder.join(below))).flatten();
        let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        let mut ids: Vec<String> = names.filter(|name| created_at_ms(name).is_some()).collect();
        ids.sort_unstable_by(|one, other| other.cmp(one));
        ids
    }

    pub(super) fn unresolved(&self) -> Vec<String> {
        self.ids(UNRESOLVED)
    }

    pub(super) fn overdue_count(&self) -> usize {
        let age = |id: &String| {
            self.root()
                .ok()?
                .join(UNRESOLVED)
                .join(id)
                .metadata()
                .ok()?
                .modified()
                .ok()
                .map(|time| time.elapsed())
        };
        let is_overdue =
            |id: &&String| age(id).is_some_and(|age| !age.is_ok_and(|age| age < OVERDUE_DELAY));
        self.unresolved().iter().filter(is_overdue).count()
    }

    /// Returns every unresolved request and the latest other confirmed requests, newest first. Fails if an
    /// unresolved request cannot be read, because a new request might repeat it.
    pub(super) fn recent(&self) -> Result<Vec<Request>> {
        let unresolved = self.unresolved();
        let mut requests: Vec<Request> =
            unresolved.iter().map(|id| self.read(id)).collect::<Result<_>>()?;
        let others = self.ids("").into_iter().filter(|id| !unresolved.contains(id));
        requests.extend(
            others
                .filter_map(|id| self.read(&id).ok())
                .filter(|of| of.confirmed_at_ms.is_some())
                .take(RECENT),
        );
        requests.sort_by(|one, other| other.id.cmp(&one.id));
        Ok(requests)
    }

    /// Deletes expired drafts and old requests. A request with an unknown outcome is never deleted.
    pub(super) fn purge(&self, now_ms: i64) -> Result<()> {
        let _lock = self.lock()?;
        let unresolved = self.unresolved();
        for (index, id) in
            self.ids("").iter().enumerate().filter(|(_, id)| !unresolved.contains(id))
        {
            let age_ms = now_ms - created_at_ms(id).unwrap_or(now_ms);
            let is_draft = || self.read(id).is_ok_and(|request| request.state == State::Draft);
            if age_ms > RETENTION_MS || (index < RECENT && age_ms > DRAFT_LIFETIME_MS && is_draft())
            {
                self.remove(id);
            }
        }
        Ok(())
    }
}

fn unwritable(path: &Path) -> String {
    say!("cannot write {}", path.display())
}

fn unknown_request() -> Coded {
    Coded {
        reason: "FILE",
        text: "this console has no such request".to_owned(),
        hint: "a draft is deleted if it is not confirmed within 30 minutes, and a finished request after 90 days",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: i64 = 1_800_000_000_000;

    fn stored(store: &Store, state: State, age_ms: i64) -> String {
        let id = store.create(NOW_MS - age_ms).expect("a folder");
        assert!(registry_client::is_valid_request_id(&id), "{id}");
        store
            .write(&Request {
                format: FORMAT,
                id: id.clone(),
                state,
                confirmed_at_ms: Some(0),
                ..Default::default()
            })
            .expect("written");
        id
    }

    #[test]
    fn a_request_with_an_unknown_outcome_is_never_deleted_or_hidden() {
        let folder = tempfile::tempdir().expect("a folder");
        let store = Store::at(folder.path());
        let unknown = stored(&store, State::Unknown, 2 * RETENTION_MS);
        let old =
            [stored(&store, State::Done, RETENTION_MS + 1), stored(&store, State::Draft, DAY_MS)];
        let kept =
            [stored(&store, State::Draft, 0), stored(&store, State::Done, DAY_MS), unknown.clone()];
        store.purge(NOW_MS).expect("purged");
        assert!(old.iter().all(|id| store.read(id).is_err()));
        let ids: Vec<String> =
            store.recent().expect("readable").into_iter().map(|of| of.id).collect();
        assert_eq!((ids, store.unresolved()), (kept.to_vec(), vec![unknown.clone()]));

        fs::write(folder.path().join(&unknown).join(REQUEST_FILE), "{").expect("damaged");
        assert!(store.recent().is_err());
    }

    #[test]
    fn the_same_name_in_another_registry_has_another_store() {
        use registry_pki as pki;
        use registry_pki::{Layout, Role};
        let [one, other] = [0; 2].map(|_| {
            let folder = tempfile::tempdir().expect("a folder");
            let users = vec![(Role::Firm, "17".to_owned())];
            pki::init(folder.path(), &Layout { nodes: Vec::new(), users }).expect("a new CA");
            Identity::from_pki(folder.path(), "firm-17").expect("an identity")
        });
        let folder = |identity| {
            Store::of(Some("requests".into()), identity).expect("a store").folder.expect("a folder")
        };
        assert_eq!(folder(&one), folder(&one));
        assert_ne!(folder(&one), folder(&other));
    }

    #[test]
    fn an_id_cannot_name_another_folder() {
        let store = Store::at(Path::new("store"));
        for id in ["", "..", "console-1-../../x", "console-1-a/b", "console-x-1", "unresolved"] {
            assert!(store.folder_of(id).is_err(), "{id}");
        }
    }

    #[test]
    fn a_request_of_format_1_opens() {
        let folder = tempfile::tempdir().expect("a folder");
        let store = Store::at(folder.path());
        let id = store.create(NOW_MS).expect("a folder");
        let text = r#"{"format":1,"id":"console-1-a","command":"cash withdraw","line":["cash","withdraw"],
            "uploads":[{"name":"a.csv","stored":"1-a.csv","sha256":"00"}],"outputs":[],"entered":{"amount":"5"},
            "intent":"00","review":{},"language":"zh","print_key":"k","created_at_ms":1,"confirmed_at_ms":2,
            "attempts":1,"state":"unknown","result":null,"fault":null}"#;
        fs::write(folder.path().join(&id).join(REQUEST_FILE), text).expect("written");
        let request = store.read(&id).expect("format 1");
        assert_eq!(
            (request.state, request.confirmed_at_ms, request.line.len()),
            (State::Unknown, Some(2), 2)
        );
    }
}
