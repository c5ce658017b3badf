//! Creates, finds and checks keys in a hardware module, on a person's command.
//!
//! These functions block. Unlike automatic signing, they try the PIN even if the token reports an
//! earlier wrong PIN, so a program must not call them in a loop.

use cryptoki::context::Pkcs11;

use crate::pin::{Login, log_in};
use crate::signer::sign_verified;
use crate::token::LocalToken;
use crate::{KeyReference, ModuleError, Uri};

/// The message that is signed to test a key. It is not a log checkpoint, a cosignature or a
/// request, so its signature authorizes nothing.
pub const CHECK_MESSAGE: &[u8] = b"twin-city-registry/key-check/v1";

/// Generates an Ed25519 key in the token, and tests it. The private key cannot be exported.
///
/// # Errors
/// Fails if the token already has a key with this name, or if the module fails.
pub fn create_key(uri: &Uri) -> Result<KeyReference, ModuleError> {
    let mut token = LocalToken::open(uri, Pkcs11::open_rw_session)?;
    log_in(&mut token, uri, Login::Manual)?;
    token.generate_key()?;
    tested_reference(&mut token, uri)
}

/// Reads the public key of an existing key, and tests the key.
///
/// # Errors
/// Fails unless the token has exactly one Ed25519 key pair with this name, and that key signs.
pub fn find_key(uri: &Uri) -> Result<KeyReference, ModuleError> {
    tested_reference(&mut logged_in(uri)?, uri)
}

/// Logs in, makes a test signature and verifies it.
///
/// # Errors
/// Fails if the module fails, or if its key does not match the reference's public key.
pub fn check_key(key: &KeyReference) -> Result<(), ModuleError> {
    sign_verified(&mut logged_in(&key.uri)?, key.public, CHECK_MESSAGE).map(drop)
}

fn logged_in(uri: &Uri) -> Result<LocalToken, ModuleError> {
    let mut token = LocalToken::open(uri, Pkcs11::open_ro_session)?;
    log_in(&mut token, uri, Login::Manual)?;
    Ok(token)
}

fn tested_reference(token: &mut LocalToken, uri: &Uri) -> Result<KeyReference, ModuleError> {
    let public = token.public_key()?;
    sign_verified(token, public, CHECK_MESSAGE)?;
    Ok(KeyReference { public, uri: uri.clone() })
}
