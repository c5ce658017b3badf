//! Keys that sign log checkpoints and requests. No CA certifies them, because they are registered
//! in the ledger.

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

/// Writes a new private key that only its owner can read, and returns the public key.
///
/// # Errors
/// `Exists` if the file exists. It is never overwritten.
pub fn new_signing_key(path: &Path) -> Result<PublicKey, PkiError> {
    let pem = SecretKey::new_pem().map_err(failed(path))?;
    write_new(path, &pem)?;
    Ok(SecretKey::from_pem(pem.as_bytes()).map_err(failed(path))?.public())
}

pub(super) fn add_to_node(dir: &Path, folder: &Path) -> Result<(), PkiError> {
    for path in [dir.join(LOG), folder.join(COSIGNER)] {
        if !path.exists() {
            new_signing_key(&path)?;
        }
    }
    replace(&folder.join(LOG), &read(&dir.join(LOG))?)
}

/// Creates any missing log checkpoint keys for the nodes in a folder made by [`super::init`], and
/// returns the nodes' folders.
///
/// For each name in `renewed` (a node or `log`), a new key is added at the start of the key file.
/// The existing keys continue to sign until a policy (the file of verification keys) lists the new
/// key.
///
/// # Errors
/// `File`, naming the file that cannot be read or written.
pub fn add_signing_keys(dir: &Path, renewed: &[String]) -> Result<Vec<PathBuf>, PkiError> {
    read(&dir.join("peer-ca.pem"))?;
    for name in renewed {
        let path = match checked(name)? {
            "log" => dir.join(LOG),
            node => dir.join("nodes").join(node).join(COSIGNER),
        };
        let new = SecretKey::new_pem().map_err(failed(&path))?;
        replace(&path, &(new + &read(&path)?))?;
    }
    let mut folders = files(&dir.join("nodes"))?;
    folders.sort();
    folders.iter().try_for_each(|folder| add_to_node(dir, folder))?;
    Ok(folders)
}
