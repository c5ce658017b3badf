//! The contexts file, which stores clusters and identities under names that the user chose.
//!
//! ```toml
//! current = "work"
//!
//! [contexts.work]
//! endpoints = ["10.1.0.11:7111"]
//! identity = "/home/li/pki/bank-102"
//! ```
//!
//! Users also edit the contexts file by hand, so registryctl preserves its comments and unknown
//! keys.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use registry_presentation::say;
use registry_support::errors::{Coded, Place, Usage};
use serde::Deserialize;
use tempfile::NamedTempFile;
use toml_edit::{DocumentMut, de};

use super::settings::Settings;

/// How long a change waits for other commands that are changing the file.
const LOCK_TIMEOUT: Duration = Duration::from_secs(3);
/// The environment variable that overrides the file's path.
const VARIABLE: &str = "REGISTRYCTL_CONFIG";

/// The parsed contexts file.
#[derive(Clone, Debug, Default)]
pub struct Contexts {
    path: PathBuf,
    current: Option<String>,
    all: BTreeMap<String, Settings>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Content {
    current: Option<String>,
    contexts: BTreeMap<String, Settings>,
}

/// The error for a contexts file that exists but cannot be read or parsed.
#[derive(Clone, Debug)]
pub struct Unreadable {
    why: String,
    place: String,
}

impl From<Unreadable> for anyhow::Error {
    fn from(of: Unreadable) -> Self {
        let why = of.why;
        let coded = Coded {
            reason: "FILE",
            text: say!("the contexts file cannot be used: {why}"),
            hint: "correct the file, or move it away and create the contexts again with \
                 `registryctl context add`; a command with --endpoints and --identity does not \
                 need the file",
        };
        Self::from(coded).context(Place(of.place))
    }
}

impl Contexts {
    /// Reads the contexts file. A missing file means that there are no contexts.
    pub fn read() -> Result<Self, Unreadable> {
        match path() {
            Some(path) => Self::read_from(&path),
            None => Ok(Self::default()),
        }
    }

    fn read_from(path: &Path) -> Result<Self, Unreadable> {
        let text = text(path)?;
        Self::parse(&text, path)
    }

    fn parse(text: &str, path: &Path) -> Result<Self, Unreadable> {
        let shown = path.display();
        let content: Content = de::from_str(text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start));
            let line = before.map_or(1, |before| before.matches('\n').count() + 1);
            // The parser's message can span several lines.
            let why = error.message().replace('\n', ", ");
            Unreadable { why, place: say!("line {line} of {shown}") }
        })?;
        let folder = path.parent().unwrap_or(Path::new(""));
        let whole = |(name, settings): (String, Settings)| (name, settings.beneath(folder));
        let all = content.contexts.into_iter().map(whole).collect();
        Ok(Self { path: path.to_owned(), current: content.current, all })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn all(&self) -> impl Iterator<Item = (&str, &Settings)> {
        self.all.iter().map(|(name, settings)| (name.as_str(), settings))
    }

    /// Returns the context with this name.
    pub fn named(&self, name: &str) -> Result<&Settings> {
        let Some(settings) = self.all.get(name) else {
            let names: Vec<&str> = self.all.keys().map(String::as_str).collect();
            let names = names.join(", ");
            bail!(Usage(match names.is_empty() {
                true => say!(
                    "there is no context {name:?}, and no contexts are saved yet: create one \
                     with `registryctl context add`"
                ),
                false => say!("there is no context {name:?}; the contexts are: {names}"),
            }));
        };
        Ok(settings)
    }

    /// Returns the context that the contexts file marks as `current`. It supplies the settings that
    /// no flag or environment variable gives.
    pub fn current(&self) -> Result<Option<(&str, &Settings)>> {
        let Some(name) = &self.current else { return Ok(None) };
        match self.all.get(name) {
            Some(settings) => Ok(Some((name, settings))),
            None => Err(Unreadable {
                why: say!("the key `current` names the context {name:?}, which does not exist"),
                place: self.path.display().to_string(),
            }
            .into()),
        }
    }

    pub fn is_current(&self, name: &str) -> bool {
        self.current.as_deref() == Some(name)
    }

    /// Applies `edit` to the contexts file and returns the resulting contexts. If `edit` fails, the
    /// file is unchanged.
    pub fn change(edit: impl FnOnce(&Self, &mut DocumentMut) -> Result<()>) -> Result<Self> {
        Self::change_at(&Self::writable_path()?, edit)
    }

    /// Returns the path to which changes are written. Fails for a device such as `/dev/null`, which
    /// a change would replace with a regular file.
    pub fn writable_path() -> Result<PathBuf> {
        let Some(path) = path() else {
            bail!(Usage(say!(
                "cannot find your home folder, where contexts are stored: set {VARIABLE} to the \
                 path of a contexts file"
            )));
        };
        if fs::metadata(&path).is_ok_and(|found| !found.is_file() && !found.is_dir()) {
            let path = path.display();
            bail!(Usage(say!(
                "contexts cannot be saved in {path}, which is not a regular file: set {VARIABLE} \
                 to the path of a contexts file"
            )));
        }
        Ok(path)
    }

    fn change_at(
        path: &Path,
        edit: impl FnOnce(&Self, &mut DocumentMut) -> Result<()>,
    ) -> Result<Self> {
        // Resolve a symbolic link, so that the write does not replace the link itself.
        // Windows resolves every path to a form that users do not recognize, so leave others as
        // they are.
        let resolved = (cfg!(unix) || path.is_symlink()).then(|| fs::canonicalize(path).ok());
        let path = resolved.flatten().unwrap_or_else(|| path.to_owned());
        let written = || say!("cannot write {}", path.display());
        let folder = path.parent().with_context(written)?;
        fs::create_dir_all(folder).with_context(written)?;
        // Lock the folder, so that concurrent commands do not overwrite each other's changes.
        // A sandbox locks its folder for as long as it runs, so continue after a short wait.
        let folder_lock = registry_client::folder::open_lock(folder).with_context(written)?;
        let began = Instant::now();
        while folder_lock.try_lock().is_err() && began.elapsed() < LOCK_TIMEOUT {
            std::thread::sleep(LOCK_TIMEOUT / 100);
        }
        let text = text(&path)?;
        let before = Self::parse(&text, &path)?;
        let mut document: DocumentMut = text.parse().with_context(written)?;
        edit(&before, &mut document)?;
        let text = document.to_string();
        let after = Self::parse(&text, &path)?;
        write(&path, folder, &text).with_context(written)?;
        Ok(after)
    }

    #[cfg(test)]
    pub(super) fn of(text: &str) -> Result<Self, Unreadable> {
        Self::parse(text, Path::new("/home/li/contexts.toml"))
    }
}

fn text(path: &Path) -> Result<String, Unreadable> {
    match fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        read => read.map_err(|error| Unreadable {
            why: error.to_string(),
            place: path.display().to_string(),
        }),
    }
}

/// Replaces the file atomically. The new file is readable only by its owner.
fn write(path: &Path, folder: &Path, text: &str) -> io::Result<()> {
    let mut file = NamedTempFile::new_in(folder)?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    Ok(())
}

/// Returns the path of the contexts file, if it can be determined.
fn path() -> Option<PathBuf> {
    // Tests must not read the developer's own contexts.
    if cfg!(test) {
        return None;
    }
    path_by(|name| std::env::var_os(name), std::env::home_dir())
}

fn path_by(variable: impl Fn(&str) -> Option<OsString>, home: Option<PathBuf>) -> Option<PathBuf> {
    if let Some(named) = variable(VARIABLE).filter(|named| !named.is_empty()) {
        return std::path::absolute(named).ok();
    }
    let (name, in_home) = match cfg!(windows) {
        true => ("APPDATA", r"AppData\Roaming"),
        false => ("XDG_CONFIG_HOME", ".config"),
    };
    // The XDG Base Directory Specification says to ignore relative paths.
    let folder = variable(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let folder = folder.or_else(|| Some(home.filter(|path| path.is_absolute())?.join(in_home)));
    Some(folder?.join("registryctl").join("contexts.toml"))
}

#[cfg(test)]
#[path = "contexts_tests.rs"]
mod tests;
