//! Ed25519 signing keys that are stored in a file or in a hardware module (PKCS#11).
//!
//! A key file contains private keys in PEM, references to keys in a module, or both. Reading the
//! file never calls the module. `docs/operation/hardware-keys.md` describes the setup.

#![warn(missing_docs)]

mod file;
mod manage;
mod pin;
mod signer;
#[cfg(test)]
mod tests;
mod token;
mod uri;

use registry_wording::error_texts;

pub use file::{KeyFileError, KeyReference, SigningKey, parse, read};
pub use manage::{CHECK_MESSAGE, check_key, create_key, find_key};
pub use signer::{Health, ModuleSigner, Opener};
pub use token::{LoginState, Token, open_token};
pub use uri::{Uri, UriError};

/// Why a hardware module did not do what was requested. The text never contains a PIN.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ModuleError {
    /// The token refused the PIN.
    #[error(
        "the token rejected the PIN, which will not be tried again automatically: correct the \
         PIN, then run `registryctl signing check-key`"
    )]
    PinRejected,
    /// The module did not respond within this number of seconds.
    #[error(
        "the hardware module did not respond within {0} s: check the device and its connection"
    )]
    Timeout(u64),
    /// Any other failure.
    #[error("{0}")]
    Failed(String),
}

fn failed(text: impl Into<String>) -> ModuleError {
    ModuleError::Failed(text.into())
}

/// Locks a mutex even if it is poisoned. No mutex of this crate guards a change of several steps.
fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
