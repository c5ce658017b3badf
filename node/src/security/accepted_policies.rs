//! The policies that this node's operator has read and agreed to.
//!
//! A leader can write a policy in the officers' names, and the ledger cannot tell. Every signature
//! of a tree vouches for the policies in it, to whoever trusts the key; so the word that they are
//! the registry's comes from outside the cluster, as a file of their SHA-256.

use std::io::ErrorKind;
use std::path::PathBuf;

use registry_core::ids::hex;
use sha2::{Digest as _, Sha256};

use crate::config::TlsConfig;

/// Beside the peer authority's certificate, as its list of revoked ones is.
const FILE: &str = "accepted-policies.txt";

pub(crate) struct AcceptedPolicies {
    path: PathBuf,
    text: String,
}

impl AcceptedPolicies {
    /// None without the file: the node then takes the ledger's word.
    ///
    /// # Errors
    /// Says why it cannot be read.
    pub(crate) fn read(tls: &TlsConfig) -> Result<Option<Self>, String> {
        let path = tls.peer_ca.with_file_name(FILE);
        match std::fs::read(&path) {
            Ok(bytes) => Ok(Some(Self { path, text: String::from_utf8_lossy(&bytes).into() })),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(format!("{}: {error}", path.display())),
        }
    }

    /// The path of the file, if the file does not exist.
    pub(crate) fn missing_file(tls: &TlsConfig) -> Option<PathBuf> {
        let path = tls.peer_ca.with_file_name(FILE);
        matches!(path.try_exists(), Ok(false)).then_some(path)
    }

    /// # Errors
    /// Names the policy, if the file lacks it.
    pub(crate) fn check(&self, policy: &str) -> Result<(), String> {
        let sha256 = hex(&Sha256::digest(policy));
        match self.lists(&sha256) {
            true => Ok(()),
            false => Err(format!("{} lacks the policy {sha256}", self.path.display())),
        }
    }

    /// Each line begins with one, as `sha256sum` writes them.
    fn lists(&self, sha256: &str) -> bool {
        let lines = self.text.trim_start_matches('\u{feff}').lines();
        let mut first_words = lines.filter_map(|line| line.split_whitespace().next());
        first_words.any(|word| word.eq_ignore_ascii_case(sha256))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_word_of_a_line_accepts() {
        let lists =
            |text: &str| AcceptedPolicies { path: FILE.into(), text: text.into() }.lists("ab12");
        for file in ["ab12", "\u{feff}AB12\r\n", "cd34  first.txt\n\n ab12 *second.txt\n"] {
            assert!(lists(file), "{file}");
        }
        for file in ["", "# ab12", "cd34 ab12", "ab1", "ab123"] {
            assert!(!lists(file), "{file}");
        }
    }
}
