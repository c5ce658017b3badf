//! Keys that sign checkpoints and requests. No authority certifies them: the ledger names them.

use std::io;
use std::path::{Path, PathBuf};

use registry_proof::{PublicKey, SecretKey};

use super::renew::{files, read, replace};
use super::{PkiError, checked, write_new};

const LOG: &str = "log.key";
const COSIGNER: &str = "cosigner.key";

fn failed(path: &Path) -> impl Fn(registry_proof::KeyError) -> PkiError {
    |why| PkiError::File { path: path.to_owned(), cause: io::Error::other(why) }
}

/// Writes a new key, which only its owner may read; answers what checks its signatures.
///
/// # Errors
/// `Exists`: nothing is overwritten.
pub fn new_signing_key(path: &Path) -> Result<PublicKey, PkiError> {
    let pem = SecretKey::new_pem().map_err(failed(path))?;
    write_new(path, &pem, 0o600)?;
    Ok(SecretKey::from_pem(pem.as_bytes()).map_err(failed(path))?.public())
}

pub(super) fn add_to_node(dir: &Path, folder: &Path) -> Result<(), PkiError> {
    for path in [dir.join(LOG), folder.join(COSIGNER)] {
        if !path.exists() {
            new_signing_key(&path)?;
        }
    }
    replace(&folder.join(LOG), &read(&dir.join(LOG))?, 0o600)
}

/// Gives every node of a folder made by [`super::init`] the keys for checkpoints that it lacks;
/// answers their folders. Those named in `renewed`, nodes or `log`, get a new key in front of the
/// ones that they have, which go on signing until a policy names the new one.
///
/// # Errors
/// `File` names what cannot be read or written.
pub fn add_signing_keys(dir: &Path, renewed: &[String]) -> Result<Vec<PathBuf>, PkiError> {
    read(&dir.join("peer-ca.pem"))?;
    for name in renewed {
        let path = match checked(name)? {
            "log" => dir.join(LOG),
            node => dir.join("nodes").join(node).join(COSIGNER),
        };
        let new = SecretKey::new_pem().map_err(failed(&path))?;
        replace(&path, &(new + &read(&path)?), 0o600)?;
    }
    let mut folders = files(&dir.join("nodes"))?;
    folders.sort();
    folders.iter().try_for_each(|folder| add_to_node(dir, folder))?;
    Ok(folders)
}
