//! Steps the wall clocks of running nodes, but not their steady clocks.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, ensure};

use super::process::find_binary;

/// A time source that all nodes share.
#[derive(Debug)]
pub struct TimeSource {
    step_file: File,
    /// A script that runs a node with this time source.
    pub node: PathBuf,
}

impl TimeSource {
    /// Builds the time source in a folder. It shows the true time at first.
    ///
    /// # Errors
    /// Fails if there is no C compiler, or if a file cannot be written.
    pub fn new(folder: &Path) -> Result<Self> {
        fs::create_dir_all(folder)?;
        let [step, source, library, node] =
            ["step", "clock.c", "clock.so", "node"].map(|name| folder.join(name));
        fs::write(&source, include_str!("stepped_clock.c"))?;
        let mut compile = Command::new("cc");
        compile.args(["-shared", "-fPIC", &format!("-DSTEP_FILE=\"{}\"", step.display()), "-o"]);
        ensure!(compile.arg(&library).arg(source).arg("-ldl").status()?.success(), "{compile:?}");
        let program = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
        let (library, program) = (library.display(), program.display());
        let script =
            format!("#!/bin/sh\nLD_PRELOAD=\"{library} $LD_PRELOAD\" exec '{program}' \"$@\"\n");
        fs::write(&node, script)?;
        fs::set_permissions(&node, fs::Permissions::from_mode(0o755))?;
        Ok(Self { step_file: File::create(step)?, node })
    }

    /// Makes the wall clocks of all nodes wrong by this much, rounded to whole seconds.
    ///
    /// # Errors
    /// Fails if the file with the step cannot be written.
    pub fn step_to(&self, error_ms: i64) -> Result<()> {
        Ok(self.step_file.write_all_at(&(error_ms / 1_000).to_ne_bytes(), 0)?)
    }
}
