//! Opens private keys that have a passphrase, and changes that passphrase.
//!
//! A passphrase comes from the file that `REGISTRY_PASSPHRASE_FILE` names, from the terminal, or from
//! the console's first page. The process remembers it, so that a person enters it only once.

mod cipher;
pub(crate) mod command;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use anyhow::{Context as _, Result, bail, ensure};
use registry_client::{folder, key_file, pem};
use registry_presentation::{output, say};
use registry_support::errors::{Place, Usage};

use crate::identities;

const FILE_VARIABLE: &str = "REGISTRY_PASSPHRASE_FILE";
/// The least number of characters in a new passphrase.
const MIN_LENGTH: usize = 8;
/// A command fails after this many wrong entries on the terminal.
const WRONG_ENTRIES_LIMIT: u8 = 3;
const WRONG: &str =
    "the passphrase is wrong: check the caps lock key and the input method, and enter it again";

static MEMORY: Mutex<Memory> =
    Mutex::new(Memory { opened: BTreeMap::new(), may_prompt: true, wrong_entries: 0 });

struct Memory {
    /// The plain text and the passphrase of each encrypted text. Decryption is slow on purpose, and a
    /// console reads its key every few seconds.
    opened: BTreeMap<String, (String, String)>,
    may_prompt: bool,
    wrong_entries: u8,
}

fn memory() -> MutexGuard<'static, Memory> {
    MEMORY.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Lets every reader of keys in this process open a key that has a passphrase.
pub fn enable() {
    key_file::decrypt_with(|path, pem| {
        open_file(path, pem).map_err(|error| io::Error::other(format!("{error:#}")))
    });
}

/// Stops this process from prompting on the terminal, because its user looks at a browser.
pub fn never_prompt() {
    memory().may_prompt = false;
}

/// Decrypts a key's text with a passphrase that a person has entered.
pub fn open_with(pem: &str, passphrase: &str) -> Result<String> {
    let plain = cipher::decrypt(pem, passphrase).context(WRONG)?;
    remember(pem, &plain, passphrase);
    Ok(plain)
}

fn remember(encrypted: &str, plain: &str, passphrase: &str) {
    memory().opened.insert(encrypted.to_owned(), (plain.to_owned(), passphrase.to_owned()));
}

/// Returns a key's plain text if it has no passphrase, or has one that is already known.
pub fn open_known(pem: &str) -> Option<String> {
    if !key_file::has_passphrase(pem) {
        return Some(pem.to_owned());
    }
    let opened = memory().opened.get(pem).map(|(plain, _)| plain.clone());
    let known: BTreeSet<String> =
        memory().opened.values().map(|(_, passphrase)| passphrase.clone()).collect();
    opened.or_else(|| known.iter().find_map(|passphrase| open_with(pem, passphrase).ok()))
}

/// Returns whether a person must enter a passphrase before this key can be used.
pub fn is_needed(key: &Path) -> bool {
    file_in_environment().is_none() && key_file::read(key).is_ok_and(|it| open_known(&it).is_none())
}

fn file_in_environment() -> Option<PathBuf> {
    std::env::var_os(FILE_VARIABLE).filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// Opens a key if it has a passphrase, so that a failure is reported with its own remedy.
pub(crate) fn open(key: &Path) -> Result<()> {
    // The reader of the identity reports a file that cannot be read.
    let Ok(stored) = key_file::read(key) else { return Ok(()) };
    open_file(key, &stored).map(drop).with_context(|| Place(key.display().to_string()))
}

fn open_file(path: &Path, pem: &str) -> Result<String> {
    if let Some(plain) = open_known(pem) {
        return Ok(plain);
    }
    if let Some(file) = file_in_environment() {
        return open_with(pem, &first_line(&file)?);
    }
    while memory().wrong_entries < WRONG_ENTRIES_LIMIT {
        let entered = prompt(&say!("Passphrase of {}:", path.display())).context(
            "the key has a passphrase: run the command in a terminal, or name a file that contains \
             the passphrase in REGISTRY_PASSPHRASE_FILE",
        )?;
        if let Ok(plain) = open_with(pem, &entered) {
            return Ok(plain);
        }
        memory().wrong_entries += 1;
        output::note(WRONG);
    }
    bail!(WRONG)
}

fn first_line(path: &Path) -> Result<String> {
    let bytes = std::fs::read(path).with_context(|| say!("cannot read {}", path.display()))?;
    Ok(pem::decode(&bytes).lines().next().unwrap_or_default().to_owned())
}

/// Reads a line from the terminal without showing it. Returns `None` if nobody can type there.
fn prompt(question: &str) -> Option<String> {
    let terminal = console::Term::stderr();
    if !(memory().may_prompt && terminal.is_term() && io::stdin().is_terminal()) {
        return None;
    }
    terminal.write_str(&format!("{question} ")).and_then(|()| terminal.read_secure_line()).ok()
}

/// Gives a new key the passphrase of the key in the file `model`, if that key has one.
pub fn protect_like(model: &Path, pem: &str) -> Result<String> {
    let stored = key_file::read(model)?;
    open_file(model, &stored).with_context(|| Place(model.display().to_string()))?;
    let passphrase = memory().opened.get(&stored).map(|(_, passphrase)| passphrase.clone());
    protect(pem, passphrase.as_deref())
}

fn protect(plain: &str, passphrase: Option<&str>) -> Result<String> {
    let Some(passphrase) = passphrase else { return Ok(plain.to_owned()) };
    let encrypted = cipher::encrypt(plain, passphrase).context(
        "only a key in the PKCS#8 format can have a passphrase: convert the key with OpenSSL, or \
         apply for a new key",
    )?;
    remember(&encrypted, plain, passphrase);
    Ok(encrypted)
}

/// Sets or removes the passphrase of a TLS key and of its signing keys. It also changes the copies that
/// an application or an earlier import has left on this computer. Returns the changed files.
pub fn change(key: &Path, passphrase: Option<&str>) -> Result<Vec<PathBuf>> {
    if passphrase.is_some_and(|it| it.chars().count() < MIN_LENGTH) {
        bail!(Usage(say!("a passphrase needs at least {MIN_LENGTH} characters")));
    }
    let mut keys = plain_keys(key)?;
    let digits = |pem: &str| String::from_iter(pem.split_whitespace());
    let own: Vec<String> = keys.values().map(|plain| digits(plain)).collect();
    for path in identities::files() {
        let plain = key_file::read(&path).ok().and_then(|stored| open_known(&stored));
        if let Some(plain) = plain.filter(|plain| own.contains(&digits(plain))) {
            keys.insert(path.canonicalize()?, plain);
        }
    }

    // All files are written before the first is replaced, so that a full disk changes nothing.
    let staged = |path: &Path| path.with_added_extension("new");
    for (path, plain) in &keys {
        let text = protect(plain, passphrase)?;
        let _ = std::fs::remove_file(staged(path));
        key_file::create(&staged(path), &text)
            .with_context(|| say!("cannot write {}", path.display()))?;
    }
    for path in keys.keys() {
        std::fs::rename(staged(path), path)
            .and_then(|()| path.parent().map_or(Ok(()), folder::sync))
            .with_context(|| say!("cannot write {}", path.display()))?;
    }
    Ok(keys.into_keys().collect())
}

/// Reads a TLS key and its signing keys. A signing key in a hardware module has its own PIN, and is
/// left out.
fn plain_keys(key: &Path) -> Result<BTreeMap<PathBuf, String>> {
    let mut keys = BTreeMap::new();
    for path in [key.to_owned()].into_iter().chain(identities::signing_keys(key)) {
        let plain = pem::read(&path).with_context(|| say!("cannot read {}", path.display()))?;
        if plain.contains(r"PRIVATE KEY-----") {
            keys.insert(path.canonicalize()?, plain);
        }
    }
    ensure!(!keys.is_empty(), say!("{} contains no private key", key.display()));
    Ok(keys)
}
