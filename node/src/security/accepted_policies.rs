//! The signing policies that this node's operator has reviewed and accepted. A policy lists the
//! keys that verifiers trust to sign log checkpoints.
//!
//! A compromised leader can write a policy in the officers' names, and the ledger cannot detect
//! that. By signing a checkpoint, this node would attest to every policy in the journal.
//! Confirmation that a policy is genuine must therefore come from outside the cluster, as a file of
//! SHA-256 hashes.

use std::io::ErrorKind;
use std::path::PathBuf;

use registry_core::ids::hex;
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use crate::config::TlsConfig;

/// Name of the file that lists the accepted policies. It is in the directory of the peer CA
/// certificate, like the revocation list.
const FILE: &str = "accepted-policies.txt";

pub(crate) struct AcceptedPolicies {
    path: PathBuf,
    text: String,
}

impl AcceptedPolicies {
    /// Reads the file. A missing file accepts no policy.
    ///
    /// # Errors
    /// If the file exists but cannot be read.
    pub(crate) fn read(tls: &TlsConfig) -> Result<Self, String> {
        let path = tls.peer_ca.with_file_name(FILE);
        match std::fs::read(&path) {
            Ok(bytes) => Ok(Self { path, text: String::from_utf8_lossy(&bytes).into() }),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                Ok(Self { path, text: String::new() })
            }
            Err(error) => Err(format!("{}: {error}", path.display())),
        }
    }

    /// # Errors
    /// Fails if the file of accepted policies does not list this signing policy. The error gives
    /// the policy's hash.
    pub(crate) fn check(&self, policy: &str) -> Result<(), String> {
        let sha256 = hex(&Sha256::digest(policy));
        match self.lists(&sha256) {
            true => Ok(()),
            false => Err(text!(
                "{} does not list the policy with the hash {sha256}",
                self.path.display()
            )),
        }
    }

    /// Returns whether a line starts with this hash, as in the output of `sha256sum`.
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
