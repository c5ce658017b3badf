//! The keys with which this node signs checkpoints: apart from those of TLS, which change often.
//!
//! The files are read whenever they are needed, and each may hold several keys: a policy says
//! which one signs, so the next lies beside the one in force until that changes.

use std::path::PathBuf;

use registry_proof::{KeyKind, NamedKey, SecretKey};

use super::tls::key_pem;
use crate::config::TlsConfig;

fn path(tls: &TlsConfig, kind: KeyKind) -> PathBuf {
    let (configured, name) = match kind {
        KeyKind::Log => (&tls.log_key, "log.key"),
        KeyKind::Cosigner => (&tls.cosigner_key, "cosigner.key"),
    };
    configured.clone().unwrap_or_else(|| tls.peer_key.with_file_name(name))
}

fn read(tls: &TlsConfig, kind: KeyKind) -> Result<Vec<SecretKey>, String> {
    let path = path(tls, kind);
    let pem = key_pem(&path).map_err(|error| error.to_string())?;
    SecretKey::all_in_pem(&pem).map_err(|why| format!("{}: {why}", path.display()))
}

/// The public half of the file's first key, which a new policy is to name; empty without one.
pub(crate) fn newest(tls: &TlsConfig, kind: KeyKind) -> String {
    let keys = read(tls, kind).unwrap_or_default();
    keys.first().map(|key| key.public().to_string()).unwrap_or_default()
}

/// The key of a policy that this node has the secret of.
///
/// # Errors
/// Says why there is none.
pub(crate) fn among<'a>(
    tls: &TlsConfig,
    kind: KeyKind,
    mut named: impl Iterator<Item = &'a NamedKey>,
) -> Result<(&'a NamedKey, SecretKey), String> {
    let own = read(tls, kind)?;
    let secret = |key: &NamedKey| own.iter().find(|own| own.public() == key.public()).cloned();
    let found = named.find_map(|key| Some((key, secret(key)?)));
    found.ok_or_else(|| format!("the policy names no key of {}", path(tls, kind).display()))
}
