//! The differences from a release that are allowed, from its `differences.toml`.

use std::fs;
use std::path::Path;

use anyhow::ensure;
use figment::providers::{Format as _, Toml};
use serde::Deserialize;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct AllowedDifferences {
    /// Changes that c16668c9 has released. This list is closed.
    pub(crate) released: Vec<Difference>,
    /// Wrong results that were corrected after c16668c9.
    pub(crate) corrected: Vec<Difference>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Difference {
    pub(crate) command: String,
    /// The command's changes, in the words and the order of the replay's report.
    #[serde(default)]
    changes: Vec<String>,
    /// A command that runs instead, and must have the recorded outcome. This is for a rejected
    /// command that now succeeds, and would thereby change all later balances and event numbers.
    replacement: Option<String>,
    reason: String,
    /// Arguments that restore the old behaviour. The replay runs the command again with them, and
    /// then requires the recorded outcome.
    pub(crate) way_back: Option<String>,
    /// The version of the rules that brings the difference, if it needs one.
    #[serde(default)]
    since_rules: u32,
    #[serde(skip)]
    occurred: bool,
}

impl AllowedDifferences {
    pub(crate) fn read(directory: &Path) -> anyhow::Result<Self> {
        let allowed: Self =
            Toml::from_str(&fs::read_to_string(directory.join("differences.toml"))?)?;
        for difference in allowed.released.iter().chain(&allowed.corrected) {
            ensure!(!difference.reason.trim().is_empty(), "{} has no reason", difference.command);
        }
        Ok(allowed)
    }

    /// Keeps the differences of a cluster that begins with this version of the rules.
    pub(crate) fn under_rules(mut self, version: u32) -> Self {
        self.corrected.retain(|difference| difference.since_rules <= version);
        self
    }

    /// Finds the entry that allows exactly these changes of a command, and notes that it occurred.
    pub(crate) fn allow(&mut self, command: &str, changes: &[String]) -> Option<&Difference> {
        let mut all = self.released.iter_mut().chain(&mut self.corrected);
        let found = all.find(|entry| entry.command == command && entry.changes == changes)?;
        found.occurred = true;
        Some(found)
    }

    /// Returns the command to run for a recorded command, and notes that a replacement occurred.
    pub(crate) fn command_for(&mut self, recorded: &str) -> String {
        for entry in self.corrected.iter_mut().filter(|entry| entry.command == recorded) {
            if let Some(replacement) = &entry.replacement {
                entry.occurred = true;
                return replacement.clone();
            }
        }
        recorded.to_owned()
    }

    /// Entries that no step needed. They must be removed, or they could hide a later change.
    pub(crate) fn unused(&self) -> impl Iterator<Item = &Difference> {
        self.released.iter().chain(&self.corrected).filter(|entry| !entry.occurred)
    }
}
