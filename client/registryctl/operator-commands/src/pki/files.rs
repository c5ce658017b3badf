//! Writes the files of requests, replies, keys and certificates, each atomically.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use registry_client::{folder, key_file, pem};
use registry_command_context::context::Contexts;
use registry_pki::{Applicant, AuthorityOf};
use registry_presentation::say;

/// The key that all nodes share for signing log checkpoints.
pub(super) const LOG_KEY: &str = "log.key";
/// A node's age key, to which the signer encrypts [`LOG_KEY`].
pub(super) const DELIVERY_KEY: &str = "delivery.key";

/// Who may read a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Readers {
    Everyone,
    Owner,
    /// The owner of the folder, and also its group if the folder has the mode 0750. A node's
    /// service runs under another account than the command that creates its keys.
    Node,
}

/// The folder with one holder's keys and certificates. It is locked while this value exists.
pub(super) struct HolderFolder<'a> {
    pub(super) dir: PathBuf,
    holder: &'a Applicant,
    _lock: File,
}

impl<'a> HolderFolder<'a> {
    /// Returns the given folder, or else a user's own folder next to the contexts file.
    pub(super) fn locate(dir: Option<&Path>, holder: &Applicant) -> Result<PathBuf> {
        match (dir, holder.node_id()) {
            (Some(dir), _) => Ok(dir.to_owned()),
            (None, Some(_)) => Err(registry_support::errors::Usage(
                "a node needs --dir, the folder of its keys, such as /etc/registry/tls".to_owned(),
            )
            .into()),
            (None, None) => {
                Ok(Contexts::writable_path()?.with_file_name("identities").join(holder.stem()))
            }
        }
    }

    pub(super) fn open(dir: PathBuf, holder: &'a Applicant) -> Result<Self> {
        Ok(Self { _lock: lock(&dir)?, dir, holder })
    }

    pub(super) fn certificate(&self, port: AuthorityOf) -> PathBuf {
        match self.holder.node_id() {
            Some(_) => self.dir.join(port.as_str()).with_extension("pem"),
            None => self.holder.file_in(&self.dir, port),
        }
    }

    pub(super) fn key(&self, port: AuthorityOf) -> PathBuf {
        self.certificate(port).with_extension("key")
    }

    /// Returns the path of a new key that waits for its certificate.
    pub(super) fn next_key(&self, port: AuthorityOf) -> PathBuf {
        self.certificate(port).with_extension("next.key")
    }

    pub(super) fn key_readers(&self) -> Readers {
        if self.holder.node_id().is_some() { Readers::Node } else { Readers::Owner }
    }
}

pub(super) fn authority_file(dir: &Path, port: AuthorityOf) -> PathBuf {
    dir.join([port.as_str(), "-ca.pem"].concat())
}

/// Creates a private folder if it is missing, and locks it against concurrent `pki` commands.
pub(super) fn lock(dir: &Path) -> Result<File> {
    let lock = || -> io::Result<File> {
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(dir)?;
        let lock = folder::open_lock(dir)?;
        lock.lock()?;
        Ok(lock)
    };
    lock().with_context(|| say!("cannot write {}", dir.display()))
}

pub(super) fn read_bytes(path: &Path) -> Result<Vec<u8>> {
    fs::read(path).with_context(|| say!("cannot read {}", path.display()))
}

pub(super) fn read_text(path: &Path) -> Result<String> {
    pem::read(path).with_context(|| say!("cannot read {}", path.display()))
}

/// Gives a file this content, and returns whether the file has changed.
pub(super) fn install(path: &Path, text: &str, readers: Readers) -> Result<bool> {
    if pem::read(path).is_ok_and(|found| found == text) {
        return Ok(false);
    }
    let write = || -> io::Result<()> {
        let parent = path.parent().filter(|it| *it != Path::new("")).unwrap_or(Path::new("."));
        fs::create_dir_all(parent)?;
        let staging = tempfile::Builder::new().prefix(".new-").tempdir_in(parent)?;
        let new = staging.path().join("file");
        if readers == Readers::Everyone {
            let mut file = File::create_new(&new)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()?;
        } else {
            key_file::create(&new, text)?;
        }
        #[cfg(unix)]
        grant(&new, parent, readers)?;
        fs::rename(&new, path)?;
        folder::sync(parent)
    };
    write().with_context(|| say!("cannot write {}", path.display()))?;
    Ok(true)
}

/// Sets a new file's owner and mode, regardless of the umask.
#[cfg(unix)]
fn grant(file: &Path, parent: &Path, readers: Readers) -> io::Result<()> {
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};

    let (own, parent) = (fs::metadata(file)?, fs::metadata(parent)?);
    let is_shared = readers == Readers::Node && parent.mode() & 0o777 == 0o750;
    if readers == Readers::Node && own.uid() == 0 && parent.uid() != 0 {
        chown(file, Some(parent.uid()), None)?;
    }
    if is_shared && own.gid() != parent.gid() {
        chown(file, None, Some(parent.gid()))?;
    }
    let mode = match readers {
        Readers::Everyone => 0o644,
        Readers::Node if is_shared => 0o640,
        Readers::Node | Readers::Owner => 0o600,
    };
    fs::set_permissions(file, fs::Permissions::from_mode(mode))
}
