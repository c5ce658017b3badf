//! A temporary cluster on this machine for one drill. The `demo` program starts and stops it.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use registry_support::errors::Usage;
use registry_wording::text;
use tokio::process::Command;

use crate::target::Target;

const PROGRAM: &str = "demo";
/// The environment variable that overrides the path of `demo`, for tests.
const PROGRAM_VARIABLE: &str = "REGISTRY_DEMO_BIN";
const START_TIMEOUT: Duration = Duration::from_secs(120);
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// A running local cluster. Dropping it stops the cluster if it is still running.
pub struct Local {
    folder: PathBuf,
    stopped: bool,
    note: fn(&str),
}

impl Local {
    pub async fn start(layout: &str, rtt_ms: u64, folder: &Path, note: fn(&str)) -> Result<Self> {
        let local = Self { folder: folder.to_owned(), stopped: false, note };
        let rtt_ms = rtt_ms.to_string();
        local.told(&["cluster", "--layout", layout, "--rtt-ms", &rtt_ms], START_TIMEOUT).await?;
        Ok(local)
    }

    pub fn target(&self) -> Result<Target> {
        Target::read(&self.folder.join("drill-target.toml"))
    }

    /// Stops the cluster. A failure is only reported, because it does not affect the drill's
    /// results.
    pub async fn stop(mut self) {
        self.stopped = true;
        if let Err(error) = self.told(&["stop"], STOP_TIMEOUT).await {
            let folder = self.folder.display();
            (self.note)(&text!("the local cluster in {folder} may still be running: {error:#}"));
        }
    }

    async fn told(&self, arguments: &[&str], timeout: Duration) -> Result<()> {
        let what = || format!("`{PROGRAM} {}`", arguments.join(" "));
        let mut child = Command::new(program()?);
        child.args(self.with_folder(arguments)).stdin(Stdio::null()).kill_on_drop(true);
        let ended = tokio::time::timeout(timeout, child.output()).await;
        let ended = ended.with_context(|| text!("{} timed out", what()))?;
        let ended = ended.with_context(what)?;
        let told = String::from_utf8_lossy(&ended.stderr);
        ensure!(ended.status.success(), text!("{} failed with {}: {told}", what(), ended.status));
        Ok(())
    }

    fn with_folder(&self, arguments: &[&str]) -> Vec<OsString> {
        let mut all: Vec<OsString> = arguments.iter().map(OsString::from).collect();
        all.extend(["--work-dir".into(), self.folder.clone().into_os_string()]);
        all
    }
}

impl Drop for Local {
    fn drop(&mut self) {
        if self.stopped {
            return;
        }
        let Ok(program) = program() else { return };
        let ended = std::process::Command::new(program)
            .args(self.with_folder(&["stop"]))
            .stdin(Stdio::null())
            .output();
        if !ended.is_ok_and(|ended| ended.status.success()) {
            (self.note)(&text!(
                "the local cluster in {} may still be running",
                self.folder.display()
            ));
        }
    }
}

/// Returns the path of `demo`, which is expected in the same directory as this binary.
fn program() -> Result<PathBuf> {
    if let Some(named) = std::env::var_os(PROGRAM_VARIABLE) {
        return Ok(named.into());
    }
    let own = std::env::current_exe().context("finding the path of registryctl")?;
    let beside = own.with_file_name(PROGRAM);
    if !beside.is_file() {
        bail!(Usage(text!(
            "a local cluster needs the program {PROGRAM:?} in the same directory as \
             registryctl: build it with `make build`, or name a cluster with --target"
        )));
    }
    Ok(beside)
}
