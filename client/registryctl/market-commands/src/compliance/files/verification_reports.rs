//! Hashes the firms' verification reports, and assigns each report to a firm by its file's name.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use registry_command_context::notes;
use registry_presentation::say;
use sha2::{Digest as _, Sha256};

use super::content::comparable;

pub(crate) struct VerificationReport {
    pub(crate) path: PathBuf,
    pub(crate) sha256: [u8; 32],
}

/// Hashes the named files, and the files in the named folders.
pub(super) fn load(paths: &[PathBuf]) -> Result<Vec<VerificationReport>> {
    let unreadable = |path: &Path| say!("cannot read {}", path.display());
    let mut files = Vec::new();
    for path in paths {
        if !path.is_dir() {
            files.push(path.clone());
            continue;
        }
        for entry in fs::read_dir(path).with_context(|| unreadable(path))? {
            files.extend(Some(entry?.path()).filter(|it| it.is_file()));
        }
    }
    files.sort();
    let hashed = files.into_iter().map(|path| {
        let bytes = fs::read(&path).with_context(|| unreadable(&path))?;
        Ok(VerificationReport { path, sha256: Sha256::digest(bytes).into() })
    });
    hashed.collect()
}

/// Returns the hashes of each firm's reports by credit code. `firms` has credit codes and names.
///
/// A credit code in the file's name decides. Otherwise the longest name decides, because a
/// branch's name contains the name of its company. The user is told about a match by name.
pub(super) fn assign<'a>(
    reports: &[VerificationReport],
    firms: impl Iterator<Item = (&'a str, &'a str)>,
) -> BTreeMap<String, Vec<[u8; 32]>> {
    let letters = |text: &str| comparable(text).replace(|it: char| !it.is_alphanumeric(), "");
    let firms: Vec<_> = firms.map(|(uscc, name)| (uscc, letters(uscc), letters(name))).collect();
    let mut assigned = BTreeMap::<String, Vec<_>>::new();
    for report in reports {
        let file = report.path.display();
        let stem = letters(&report.path.file_stem().unwrap_or_default().to_string_lossy());
        let firm = firms.iter().find(|(_, code, _)| stem.contains(code)).or_else(|| {
            let named = firms.iter().filter(|(.., name)| !name.is_empty() && stem.contains(name));
            named.max_by_key(|(.., name)| name.len()).inspect(|(uscc, ..)| {
                notes::warn(&say!("{file} is taken as the verification report of {uscc}"));
            })
        });
        match firm {
            Some((uscc, ..)) => assigned.entry((*uscc).to_owned()).or_default().push(report.sha256),
            None => {
                notes::warn(&say!("{file} was not used, because it names no firm of the table"))
            }
        }
    }
    assigned
}
