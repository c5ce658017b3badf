//! The listed breaks of a transcript, from its `differences.toml`.

use std::path::Path;

use anyhow::ensure;
use figment::Figment;
use figment::providers::{Format as _, Toml};
use serde::Deserialize;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct AllowedDifferences {
    difference: Vec<Difference>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Difference {
    command: String,
    /// The command's changes, in the words and the order of the replay's report.
    changes: Vec<String>,
    reason: String,
    #[serde(skip)]
    occurred: bool,
}

impl AllowedDifferences {
    /// Reads the list in a transcript's directory. Without that file, no difference is allowed.
    pub(crate) fn read(directory: &Path) -> anyhow::Result<Self> {
        let allowed: Self =
            Figment::from(Toml::file(directory.join("differences.toml"))).extract()?;
        for difference in &allowed.difference {
            ensure!(!difference.reason.trim().is_empty(), "{} has no reason", difference.command);
        }
        Ok(allowed)
    }

    /// Returns whether an entry allows exactly these changes of a command, and notes that they
    /// occurred.
    pub(crate) fn allow(&mut self, command: &str, changes: &[String]) -> bool {
        let mut entries = self.difference.iter_mut();
        let found = entries.find(|entry| entry.command == command && entry.changes == changes);
        found.map(|entry| entry.occurred = true).is_some()
    }

    /// Returns the commands of the entries that no step needed. Such an entry could hide a later
    /// change.
    pub(crate) fn unused(&self) -> Vec<&str> {
        let unused = self.difference.iter().filter(|entry| !entry.occurred);
        unused.map(|entry| entry.command.as_str()).collect()
    }
}
