//! Resolves the configured paths once, so that no other module sees a relative path.

use std::io;
use std::path::{Path, PathBuf, absolute};

use super::{Config, ConfigError, TlsConfig};

impl Config {
    /// Makes every path absolute, resolving relative paths against `directory`.
    ///
    /// Symbolic links are resolved here only for the data directory. Certificate files are often
    /// renewed by changing a link, as Kubernetes does, so their links are followed at each read.
    pub(super) fn resolve_paths(&mut self, directory: &Path) -> Result<(), ConfigError> {
        resolve("node.data_dir", &mut self.node.data_dir, |path| {
            real_directory(&directory.join(path))
        })?;
        let TlsConfig {
            client_ca,
            client_cert,
            client_key,
            peer_ca,
            peer_cert,
            peer_key,
            cosigner_key,
            log_key,
        } = &mut self.tls;
        let files = [
            ("tls.client_ca", Some(client_ca)),
            ("tls.client_cert", Some(client_cert)),
            ("tls.client_key", Some(client_key)),
            ("tls.peer_ca", Some(peer_ca)),
            ("tls.peer_cert", Some(peer_cert)),
            ("tls.peer_key", Some(peer_key)),
            ("tls.cosigner_key", cosigner_key.as_mut()),
            ("tls.log_key", log_key.as_mut()),
        ];
        // An empty path stays empty. A node that serves a read-only copy never reads the peer
        // port's files, so it may leave them unset.
        for (key, path) in files {
            if let Some(path) = path.filter(|path| !path.as_os_str().is_empty()) {
                resolve(key, path, |path| absolute(directory.join(path)))?;
            }
        }
        Ok(())
    }
}

fn resolve(
    key: &'static str,
    path: &mut PathBuf,
    resolved: impl FnOnce(&Path) -> io::Result<PathBuf>,
) -> Result<(), ConfigError> {
    *path =
        resolved(path).map_err(|source| ConfigError::Path { key, path: path.clone(), source })?;
    Ok(())
}

/// Returns the absolute path of a directory, without symbolic links or a trailing slash.
///
/// The directory need not exist yet. Its longest existing ancestor is resolved, and the rest of the
/// path is appended.
fn real_directory(path: &Path) -> io::Result<PathBuf> {
    let path: PathBuf = absolute(path)?.components().collect();
    let resolved = path.ancestors().find_map(|ancestor| {
        let (mut real, rest) = (ancestor.canonicalize().ok()?, path.strip_prefix(ancestor).ok()?);
        real.extend(rest);
        Some(real)
    });
    Ok(resolved.unwrap_or(path))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn every_spelling_of_a_directory_resolves_to_the_same_path() {
        let temporary = tempfile::tempdir().expect("a directory");
        let home = temporary.path().canonicalize().expect("a real path");
        let disk = home.join("disk");
        fs::create_dir(&disk).expect("created");
        symlink(&disk, home.join("link")).expect("linked");
        let resolved = |path: &str| real_directory(&home.join(path)).expect(path).into_os_string();
        for spelling in ["disk", "disk/", "disk/.", "./disk//", "link", "link/", "link/../disk"] {
            assert_eq!(resolved(spelling), disk.as_os_str(), "{spelling}");
        }
        assert_eq!(resolved("link/new/data/"), disk.join("new/data").as_os_str());
    }

    #[test]
    fn a_bare_name_has_the_working_directory_as_its_parent() {
        let here = std::env::current_dir().expect("a working directory");
        let resolved = real_directory(Path::new("data")).expect("resolved");
        assert_eq!(resolved.parent(), Some(here.as_path()));
    }
}
