//! Reads the PIN, and logs in without using up the attempts that a token allows.
//!
//! Two guards work together. This process remembers each PIN that a token rejected. The token's own
//! report of a wrong PIN covers other processes and restarts.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use registry_wording::text;
use sha2::{Digest as _, Sha256};

use crate::uri::{PinSource, TokenName};
use crate::{LoginState, ModuleError, Token, Uri, failed, lock};

/// How many logins without a result are allowed with a PIN that has never worked. A token may have
/// counted each of them as a wrong PIN, and many tokens lock at the third.
const INCONCLUSIVE_LOGINS_LIMIT: u32 = 2;

/// The reason for a login.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Login {
    /// A node or a client needs a signature.
    Automatic,
    /// A person runs a command that manages the key, for example after correcting the PIN.
    Manual,
}

/// What this process knows about one PIN on one token.
#[derive(Clone, Copy)]
enum History {
    Unproven { inconclusive_logins: u32 },
    Accepted,
    Rejected,
}

/// A token, a PIN's hash, and the time at which the PIN's file was last saved.
type PinId = (TokenName, [u8; 32], Option<SystemTime>);

static HISTORIES: Mutex<BTreeMap<PinId, Arc<Mutex<History>>>> = Mutex::new(BTreeMap::new());

pub(crate) fn log_in(token: &mut dyn Token, uri: &Uri, login: Login) -> Result<(), ModuleError> {
    let (pin, saved_at) = read(&uri.pin_source)?;
    let id = (uri.token.clone(), Sha256::digest(&pin).into(), saved_at);
    let untried = || Arc::new(Mutex::new(History::Unproven { inconclusive_logins: 0 }));
    let history = Arc::clone(lock(&HISTORIES).entry(id).or_insert_with(untried));
    // The lock is held during the login, so that two keys on one token share a single attempt.
    let mut history = lock(&history);
    match (token.login_state()?, *history) {
        (LoginState::LoggedIn, _) => return Ok(()),
        (LoginState::NoSpareAttempt, _) => {
            return Err(failed(
                "the token's PIN is locked or has only one attempt left, so no PIN was tried: \
                 log in or unlock the token with its vendor's tool",
            ));
        }
        (_, History::Rejected) => return Err(ModuleError::PinRejected),
        (LoginState::AfterWrongPin, _) if login == Login::Automatic => {
            return Err(failed(
                "the token reports an earlier wrong PIN, so no PIN was tried: check the PIN, \
                 then run `registryctl signing check-key`",
            ));
        }
        (_, History::Unproven { inconclusive_logins: INCONCLUSIVE_LOGINS_LIMIT.. }) => {
            return Err(failed(
                "two logins with this PIN ended without a result, so it will not be tried again: \
                 check the PIN with `registryctl signing check-key`, then save the PIN file again",
            ));
        }
        _ => {}
    }
    let result = token.log_in(&pin);
    match (&result, &mut *history) {
        (Ok(()), history) => *history = History::Accepted,
        (Err(ModuleError::PinRejected), history) => *history = History::Rejected,
        (Err(_), History::Unproven { inconclusive_logins }) => *inconclusive_logins += 1,
        (Err(_), _) => {}
    }
    result
}

/// Returns the PIN, and the time at which its file was saved.
fn read(source: &PinSource) -> Result<(String, Option<SystemTime>), ModuleError> {
    let (text, saved_at, name) = match source {
        PinSource::File(path) => {
            let (text, saved_at) = read_file(path)?;
            (text, saved_at, path.display().to_string())
        }
        PinSource::Variable(name) => {
            let unset =
                |_| failed(text!("the environment variable {name} is not set: set it to the PIN"));
            (std::env::var(name).map_err(unset)?, None, name.clone())
        }
    };
    let pin = text.trim_end_matches(['\r', '\n']);
    // Guessing what was meant could cost an attempt.
    if pin.is_empty()
        || pin != pin.trim()
        || pin.contains(|it: char| it.is_control() || it == '\u{fffd}')
    {
        return Err(failed(text!(
            "{name} must contain only the PIN, on one line in UTF-8, with no space before or \
             after it"
        )));
    }
    Ok((pin.to_owned(), saved_at))
}

fn read_file(path: &Path) -> Result<(String, Option<SystemTime>), ModuleError> {
    let unreadable = |why| failed(text!("cannot read the PIN file {}: {why}", path.display()));
    let metadata = std::fs::metadata(path).map_err(unreadable)?;
    #[cfg(unix)]
    if std::os::unix::fs::MetadataExt::mode(&metadata) & 0o007 != 0 {
        return Err(failed(text!(
            "every user of this machine may access the PIN file {}: run chmod o= on it",
            path.display()
        )));
    }
    Ok((registry_core::pem::read(path).map_err(unreadable)?, metadata.modified().ok()))
}
