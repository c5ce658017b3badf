//! Where the files of one test's cluster go. Configurations and logs stay
//! after the test, for whoever looks for the cause of a failure, and go when
//! it runs again.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use crate::cluster::{ClusterPlan, Layout, RaftSection, find_binary, repository_root};

/// A cluster of its own for one test, in `target/<profile>/chaos/<name>`.
///
/// # Errors
/// When the folder or its files cannot be made, or no ports are free.
pub fn plan(
    name: &str,
    layout: Layout,
    adjust: impl Fn(&mut RaftSection),
) -> anyhow::Result<ClusterPlan> {
    ClusterPlan::variant(&repository_root(), &folder(name)?, layout, adjust)
}

/// Returns the folder with the workspace's programs. A test's own executable is further down, in a
/// place that depends on Cargo's version.
///
/// # Errors
/// When the running executable cannot be located.
pub fn programs() -> anyhow::Result<PathBuf> {
    let here = std::env::current_exe().context("finding this executable")?;
    let profile = here.ancestors().find(|folder| folder.join(".cargo-lock").is_file());
    Ok(profile.or(here.parent()).context("this executable is in no folder")?.to_owned())
}

/// The test's folder; a test that fails names it, and `make test` after it.
///
/// # Errors
/// When the running executable cannot be located.
pub fn folder(name: &str) -> anyhow::Result<PathBuf> {
    let folder = programs()?.join("chaos").join(name);
    // The test runner shows this when the test fails; `.ci/test-summary.awk` looks for it.
    eprintln!("files of this test's cluster: {}", folder.display());
    Ok(folder)
}

/// A cluster that the program `demo` left running in this folder, ended at the latest when
/// this is dropped.
#[derive(Debug)]
pub struct LeftRunning(pub PathBuf);

impl Drop for LeftRunning {
    fn drop(&mut self) {
        let Ok(demo) = find_binary("demo", "REGISTRY_DEMO_BIN") else { return };
        let mut stop = std::process::Command::new(demo);
        stop.args(["stop", "--work-dir"]).arg(&self.0);
        // What cannot be stopped now is shown by the next run, which refuses.
        let _ = stop.output();
    }
}

/// Copies a folder with all that is in it.
///
/// # Errors
/// When something cannot be read or written.
pub fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for item in fs::read_dir(from)? {
        let item = item?;
        let target = to.join(item.file_name());
        match item.file_type()?.is_dir() {
            true => copy(&item.path(), &target)?,
            false => drop(fs::copy(item.path(), target)?),
        }
    }
    Ok(())
}
