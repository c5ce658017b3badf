//! The keys that `registryctl` stores for applications and for imported identities.

use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::context::Contexts;

/// The extension with which the client library finds a signing key next to the TLS key.
pub const SIGNING_KEY: &str = "signing.key";
/// The extension of a signing key that the registry has not registered yet.
pub const NEXT_SIGNING_KEY: &str = "signing.next";
/// The names of the CA certificate, the TLS certificate and its key in an identity's folder.
pub const FILES: [&str; 3] = ["ca.pem", "user.pem", "user.key"];

/// Returns the folder that has a folder for each identity and each application.
pub fn folder() -> Result<PathBuf> {
    Ok(Contexts::writable_path()?.with_file_name("identities"))
}

/// Iterates over the files of all identities and applications.
pub fn files() -> impl Iterator<Item = PathBuf> {
    let entries = |folder| std::fs::read_dir(folder).into_iter().flatten().flatten();
    let paths = move |folder: PathBuf| entries(folder).map(|entry| entry.path());
    folder().into_iter().flat_map(paths).flat_map(paths)
}

/// Iterates over the signing keys that exist next to a TLS key, the registered key first.
pub fn signing_keys(key: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let paths = [SIGNING_KEY, NEXT_SIGNING_KEY].map(|extension| key.with_extension(extension));
    paths.into_iter().filter(|path| path.exists())
}
