//! Compares rendered files with the output folder, and updates the folder.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use diffy::{DiffOptions, PatchFormatter};
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use serde::{Deserialize, Serialize};

use super::Files;
use super::topology::Topology;

const MANIFEST_NAME: &str = "manifest.json";
const MANIFEST_VERSION: u32 = 1;

/// The record of what was rendered into a folder. `docs/formats.md` describes it.
#[derive(Debug, Deserialize, Serialize)]
struct Manifest {
    version: u32,
    cluster_id: String,
    layout: String,
    files: BTreeSet<String>,
}

impl Manifest {
    /// Reads a folder's manifest. Returns `None` if the folder is empty or does not exist.
    fn read(folder: &Path) -> Result<Option<Self>> {
        let (path, shown) = (folder.join(MANIFEST_NAME), folder.display());
        let Some(text) = read_if_present(&path)? else {
            ensure!(
                !fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()),
                Usage(say!(
                    "the folder {shown} contains files that this command did not write: give a \
                     new or empty folder with --out"
                ))
            );
            return Ok(None);
        };
        let manifest =
            serde_json::from_str(&text).ok().filter(Self::is_valid).ok_or_else(|| {
                Usage(say!(
                    "{} is damaged, or was written by a newer release: give a new or empty folder \
                 with --out",
                    path.display()
                ))
            })?;
        Ok(Some(manifest))
    }

    /// Listed files may be deleted, so every path must stay inside the folder.
    fn is_valid(&self) -> bool {
        let is_inside = |path: &String| {
            Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
        };
        self.version == MANIFEST_VERSION && self.files.iter().all(is_inside)
    }

    fn write(&self, folder: &Path) -> Result<()> {
        write(&folder.join(MANIFEST_NAME), &(serde_json::to_string_pretty(self)? + "\n"))
    }
}

/// A file that is added, changed or removed.
#[derive(Debug)]
pub(super) struct Change {
    pub(super) path: String,
    before: Option<String>,
    after: Option<String>,
}

impl Change {
    /// Returns the change as a unified diff.
    pub(super) fn diff(&self) -> String {
        let [(old_name, old), (new_name, new)] =
            [("a", &self.before), ("b", &self.after)].map(|(side, text)| match text {
                Some(text) => (format!("{side}/{}", self.path), text.as_str()),
                None => ("/dev/null".to_owned(), ""),
            });
        let mut options = DiffOptions::new();
        options.set_original_filename(old_name).set_modified_filename(new_name);
        let patch = options.create_patch(old, new);
        PatchFormatter::new().suppress_blank_empty(false).fmt_patch(&patch).to_string()
    }
}

/// The changes that bring an output folder up to date.
#[derive(Debug)]
pub(super) struct Plan {
    folder: PathBuf,
    manifest: Manifest,
    /// Whether nothing was rendered into the folder before.
    pub(super) is_first: bool,
    pub(super) changes: Vec<Change>,
}

impl Plan {
    pub(super) fn new(folder: &Path, topology: &Topology, mut files: Files) -> Result<Self> {
        let manifest = Manifest {
            version: MANIFEST_VERSION,
            cluster_id: topology.cluster_id.clone(),
            layout: topology.layout.name().to_owned(),
            files: files.keys().cloned().collect(),
        };
        let previous = Manifest::read(folder)?;
        let mut paths = manifest.files.clone();
        if let Some(Manifest { cluster_id, layout, files, .. }) = &previous {
            ensure!(
                *cluster_id == manifest.cluster_id && *layout == manifest.layout,
                Usage(say!(
                    "the folder {} belongs to the cluster {cluster_id} with the layout {layout}, \
                     and a cluster's id and layout never change: correct the topology file, or \
                     give another folder with --out for a new cluster",
                    folder.display()
                ))
            );
            paths.extend(files.iter().cloned());
        }
        let mut changes = Vec::new();
        for path in paths {
            let (before, after) = (read_if_present(&folder.join(&path))?, files.remove(&path));
            if before != after {
                changes.push(Change { path, before, after });
            }
        }
        Ok(Self { folder: folder.to_owned(), manifest, is_first: previous.is_none(), changes })
    }

    /// Removes old files, then writes the manifest, and then writes the new files. In this order,
    /// the manifest lists every rendered file even if the command is interrupted.
    pub(super) fn apply(&self) -> Result<()> {
        for change in self.changes.iter().filter(|change| change.after.is_none()) {
            let path = self.folder.join(&change.path);
            fs::remove_file(&path).with_context(|| say!("cannot remove {}", path.display()))?;
            if let Some(parent) = path.parent().filter(|parent| *parent != self.folder) {
                // This fails while the folder contains other files, which is intended.
                let _ = fs::remove_dir(parent);
            }
        }
        self.manifest.write(&self.folder)?;
        for Change { path, after, .. } in &self.changes {
            if let Some(text) = after {
                write(&self.folder.join(path), text)?;
            }
        }
        Ok(())
    }
}

fn read_if_present(path: &Path) -> Result<Option<String>> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).into_owned())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| say!("cannot read {}", path.display())),
    }
}

fn write(path: &Path, text: &str) -> Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder).with_context(|| say!("cannot write {}", path.display()))?;
    }
    output_file::replace(path, text.as_bytes(), Audience::Public)
}
