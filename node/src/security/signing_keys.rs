//! The keys with which this node signs log checkpoints. They are separate from the TLS keys, which
//! change often.
//!
//! The key files are read on each use, and each file may hold several keys. The signing policy in
//! the ledger selects the key. A new key can therefore be added to the file before the policy
//! changes. A key file can also refer to keys in a hardware module.

use std::path::PathBuf;

use registry_keys::{KeyFileError, SigningKey};
use registry_proof::{KeyKind, NamedKey};
use registry_wording::text;

use crate::config::TlsConfig;

pub(crate) fn path(tls: &TlsConfig, kind: KeyKind) -> PathBuf {
    let (configured, name) = match kind {
        KeyKind::Log => (&tls.log_key, "log.key"),
        KeyKind::Cosigner => (&tls.cosigner_key, "cosigner.key"),
    };
    configured.clone().unwrap_or_else(|| tls.peer_key.with_file_name(name))
}

pub(super) fn read(tls: &TlsConfig, kind: KeyKind) -> Result<Vec<SigningKey>, KeyFileError> {
    registry_keys::read(&path(tls, kind))
}

/// Returns the public key of the first key in the key file, which is the key that a new signing
/// policy should list. Returns an empty string if there is no key.
pub(crate) fn newest(tls: &TlsConfig, kind: KeyKind) -> String {
    let keys = read(tls, kind).unwrap_or_default();
    keys.first().map(|key| key.public().to_string()).unwrap_or_default()
}

/// Finds the first of the `named` public keys for which this node has the secret key. Returns both
/// keys.
///
/// # Errors
/// Fails if the key file cannot be read, or has no secret key for any of the `named` public keys.
pub(crate) fn among<'a>(
    tls: &TlsConfig,
    kind: KeyKind,
    mut named: impl Iterator<Item = &'a NamedKey>,
) -> Result<(&'a NamedKey, SigningKey), String> {
    let own = read(tls, kind).map_err(|why| why.to_string())?;
    let secret = |key: &NamedKey| own.iter().find(|own| own.public() == key.public()).cloned();
    let found = named.find_map(|key| Some((key, secret(key)?)));
    found.ok_or_else(|| {
        text!("the signing policy lists none of the keys in {}", path(tls, kind).display())
    })
}
