//! The sandbox's folder, and the file that marks it as a sandbox.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use registry_client::{hex, random_bytes};
use registry_pki as pki;
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use serde::{Deserialize, Serialize};

use super::node::{self, Ports};
use super::parties;

/// The file that holds the settings. Only a folder with this file is ever reset.
const MARKER: &str = "sandbox.json";
const FORMAT: &str = "registry-sandbox";
const VERSION: u32 = 1;

/// The node's data folder. No real node has this name by default, so even a marker that was copied
/// to a real node's folder does not lead a reset to that node's data.
pub(super) const LEDGER: &str = "sandbox-ledger";
pub(super) const TRADES: &str = "sandbox-trades";
pub(super) const PKI: &str = "pki";
pub(super) const POLICY: &str = "policy.txt";
/// The file that says by how many milliseconds the sandbox's clock is ahead.
pub(super) const CLOCK: &str = "sandbox-clock";
/// The folder in which the TLS certificates are created, so that `PKI` is never incomplete.
const UNFINISHED_PKI: &str = "sandbox-pki.new";

/// The content of the marker file.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Settings {
    #[serde(flatten)]
    pub(super) header: Header,
    pub(super) cluster_id: String,
    pub(super) ports: Ports,
    /// Whether the sample data is complete.
    pub(super) is_loaded: bool,
    /// The offset of the clock with which the sandbox has last begun to serve.
    #[serde(default)]
    pub(super) clock_ahead_ms: i64,
}

/// The keys that every version of the marker file has.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Header {
    format: String,
    version: u32,
}

impl Settings {
    /// Returns the settings of an empty ledger. Its cluster id is new, so a client that remembers
    /// a position in an earlier ledger is refused.
    pub(super) fn new(ports: Ports) -> Result<Self> {
        Ok(Self {
            header: Header { format: FORMAT.to_owned(), version: VERSION },
            cluster_id: format!("sandbox-{}", hex(&random_bytes::<4>()?)),
            ports,
            is_loaded: false,
            clock_ahead_ms: 0,
        })
    }

    pub(super) fn endpoint(&self) -> String {
        node::address(self.ports.client).to_string()
    }
}

/// A folder that this process or a running sandbox has locked.
pub(super) struct Folder {
    path: PathBuf,
    lock: File,
}

impl Folder {
    /// Creates the folder if it is missing, and locks it.
    pub(super) fn open(path: &Path) -> Result<Self> {
        let unusable = || say!("cannot use {} as the folder of a sandbox", path.display());
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(path).with_context(unusable)?;
        let path = fs::canonicalize(path).with_context(unusable)?;
        let lock = registry_client::folder::open_lock(&path).with_context(unusable)?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path, lock }),
            Err(TryLockError::WouldBlock) => bail!(Usage(say!(
                "{} is in use by a running sandbox or node: stop it first, or give another --dir",
                path.display()
            ))),
            Err(TryLockError::Error(error)) => Err(error).with_context(unusable),
        }
    }

    /// Opens the folder of a sandbox that another process runs.
    pub(super) fn of_running_sandbox(path: &Path) -> Result<Self> {
        let lock = registry_client::folder::open_lock(path).ok();
        let lock = lock.filter(|lock| matches!(lock.try_lock(), Err(TryLockError::WouldBlock)));
        match lock.map(|lock| Self { path: path.to_owned(), lock }) {
            Some(folder) if folder.settings()?.is_some() => Ok(folder),
            _ => bail!(Usage(say!(
                "no sandbox is running in {}: start it first, or give its folder with --dir",
                path.display()
            ))),
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn join(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    /// Returns a second handle of the lock. The folder stays locked until both handles are closed.
    pub(super) fn share_lock(&self) -> io::Result<File> {
        self.lock.try_clone()
    }

    /// Reads the settings. Returns `None` for an empty folder, and fails for any other folder that
    /// is not a sandbox.
    pub(super) fn settings(&self) -> Result<Option<Settings>> {
        let (folder, marker) = (self.path.display(), self.join(MARKER));
        let unreadable = || say!("cannot read {}", marker.display());
        if fs::read_dir(&self.path).with_context(unreadable)?.next().is_none() {
            return Ok(None);
        }
        let text = match fs::read(&marker) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            read => read.with_context(unreadable)?,
        };
        let header = serde_json::from_slice::<Header>(&text).ok();
        match header.filter(|header| header.format == FORMAT).map(|header| header.version) {
            Some(VERSION) => Ok(Some(serde_json::from_slice(&text).with_context(unreadable)?)),
            Some(_) => bail!(Usage(say!(
                "the sandbox in {folder} was created by a newer registryctl: use that program, or \
                 give another --dir"
            ))),
            None => bail!(Usage(say!(
                "{folder} is not empty and has no valid sandbox.json, so it is not a sandbox and \
                 was left unchanged: give a new or empty folder with --dir"
            ))),
        }
    }

    pub(super) fn save(&self, settings: &Settings) -> Result<()> {
        self.write(MARKER, &format!("{:#}\n", serde_json::to_value(settings)?))
    }

    /// Replaces a file of the folder atomically.
    pub(super) fn write(&self, name: &str, text: &str) -> Result<()> {
        output_file::replace(&self.join(name), text.as_bytes(), Audience::Owner)
    }

    pub(super) fn require_ledger(&self) -> Result<()> {
        let ledger = self.join(LEDGER);
        if !fs::read_dir(&ledger).is_ok_and(|mut entries| entries.next().is_some()) {
            bail!(Usage(say!(
                "the sandbox's ledger in {} is missing: add --reset to load new sample data",
                ledger.display()
            )));
        }
        Ok(())
    }

    /// Deletes the ledger and the sample trades, and creates the TLS certificates if there are
    /// none. The user's own files stay. Call this only after `settings` has accepted the folder.
    pub(super) fn reset(&self, settings: &Settings) -> Result<()> {
        // Save first, so that the next start completes a reset that is interrupted.
        self.save(settings)?;
        self.write(CLOCK, "0")?;
        for path in [LEDGER, TRADES, UNFINISHED_PKI].map(|name| self.join(name)) {
            // For a symbolic link, this removes the link and not its target.
            match fs::remove_dir_all(&path) {
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                removed => removed.with_context(|| say!("cannot delete {}", path.display()))?,
            }
        }
        let (unfinished, finished) = (self.join(UNFINISHED_PKI), self.join(PKI));
        if !finished.exists() {
            let nodes = vec![(node::ID, node::NAME.to_owned())];
            pki::init(&unfinished, &pki::Layout { nodes, users: parties::users() })?;
            fs::rename(&unfinished, &finished)
                .with_context(|| say!("cannot write {}", finished.display()))?;
        }
        Ok(())
    }
}
