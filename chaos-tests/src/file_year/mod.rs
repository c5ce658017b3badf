//! Runs the steps of a compliance year through `registryctl`, for the tests and the demo.

pub mod firms;
pub mod library;

use std::fs;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_client::ReadClient;
use registry_client::proto::{ComplianceFile, FileState, GetFileRequest};
use serde_json::Value;

use crate::cluster::{Cluster, registryctl_command};
use crate::wait::eventually;

/// The compliance year of all files.
pub const YEAR: u32 = 2025;
/// The vintage of that year.
pub const VINTAGE: &str = "CEA-2025";
/// The officer who reviews and approves the files.
pub const OFFICER: &str = "registry-officer-1";

const APPLY_TIMEOUT: Duration = Duration::from_secs(300);

/// A province's desk, at which its files are written and its commands are run.
#[derive(Debug)]
pub struct Desk {
    province: u32,
    folder: PathBuf,
    commands: AtomicUsize,
    /// An officer's client, which watches the progress of files.
    reads: ReadClient,
}

impl Desk {
    /// Creates the province's folder. The province must already have a TLS certificate.
    ///
    /// # Errors
    /// Fails if the folder cannot be created, or the officer's TLS certificate cannot be read.
    pub fn new(cluster: &Cluster, province: u32) -> anyhow::Result<Self> {
        let folder = cluster.plan().work_dir().join(format!("province-{province}"));
        fs::create_dir_all(&folder)?;
        let reads = cluster.registry()?.reads().clone();
        Ok(Self { province, folder, commands: AtomicUsize::new(0), reads })
    }

    /// Returns the province's code.
    #[must_use]
    pub fn province(&self) -> u32 {
        self.province
    }

    /// Returns the number of commands that the province has run.
    #[must_use]
    pub fn commands(&self) -> usize {
        self.commands.load(Ordering::Relaxed)
    }

    /// Returns the path of a file in the province's folder.
    #[must_use]
    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// Writes a file in the province's folder.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write(&self, name: &str, content: &str) -> anyhow::Result<()> {
        fs::write(self.path(name), content).with_context(|| format!("writing {name}"))
    }

    /// Runs `registryctl` as the province, in its folder. Returns the exit code, and the JSON of the
    /// result or, without a result, of the error.
    ///
    /// # Errors
    /// Fails if the program cannot be run, or prints no JSON.
    pub async fn try_run(&self, cluster: &Cluster, line: &str) -> anyhow::Result<(i32, Value)> {
        self.commands.fetch_add(1, Ordering::Relaxed);
        let identity = cluster.plan().pki_dir().join(format!("province-{}", self.province));
        let mut command = registryctl_command()?;
        command.args(line.split(' ')).args(["--output", "json", "--lang", "zh"]);
        command.arg("--endpoints").arg(cluster.plan().endpoints().join(","));
        command.arg("--identity").arg(std::path::absolute(identity)?);
        let done = command.current_dir(&self.folder).kill_on_drop(true).output().await?;
        let printed = if done.stdout.is_empty() { &done.stderr } else { &done.stdout };
        let json = serde_json::from_slice(printed)
            .with_context(|| format!("{line}: {}", String::from_utf8_lossy(printed)))?;
        Ok((done.status.code().unwrap_or(-1), json))
    }

    /// Runs a command that must succeed, and returns its result.
    ///
    /// # Errors
    /// Fails if the command fails.
    pub async fn run(&self, cluster: &Cluster, line: &str) -> anyhow::Result<Value> {
        let (code, json) = self.try_run(cluster, line).await?;
        ensure!(code == 0, "{line} ended with the exit code {code}: {json:#}");
        Ok(json)
    }

    /// Submits a step, has the officer review and approve it, and waits until it is applied.
    /// `source` is a file's name or `--from-registry`, and may be followed by flags. Returns the
    /// result of `year submit`.
    ///
    /// # Errors
    /// Fails if a command fails, or a row is refused.
    pub async fn complete(
        &self,
        cluster: &Cluster,
        step: &str,
        source: &str,
    ) -> anyhow::Result<Value> {
        let line = format!("{} --out {step}-results.xlsx", submit_line(step, source));
        let submitted = self.run(cluster, &line).await?;
        if submitted["row_count"] != 0 {
            let id = submitted["proposal_id"].to_string();
            cluster.registryctl(OFFICER, ["control", "show", "--proposal", &id]).await?;
            approve(cluster, &submitted).await?;
            let file = self.applied(&submitted).await?;
            ensure!(file.refused_rows == 0, "{} rows of {step} were refused", file.refused_rows);
        }
        Ok(submitted)
    }

    /// Returns the current state of the file that `submitted` names.
    ///
    /// # Errors
    /// Fails if the cluster does not return the file.
    pub async fn file(&self, submitted: &Value) -> anyhow::Result<ComplianceFile> {
        let file_id = submitted["file_id"].as_u64().context("the result names no file")?;
        let request = GetFileRequest { province: self.province, file_id, consistency: 0 };
        Ok(self.reads.get_file(request).await?.file.unwrap_or_default())
    }

    /// Waits until the file that `submitted` names is applied.
    ///
    /// # Errors
    /// Fails if that takes more than five minutes.
    pub async fn applied(&self, submitted: &Value) -> anyhow::Result<ComplianceFile> {
        eventually("the file is applied", APPLY_TIMEOUT, || async {
            let file = self.file(submitted).await?;
            ensure!(file.state() == FileState::Applied, "{} parts are applied", file.applied_parts);
            Ok(Some(file))
        })
        .await
    }
}

/// Returns the command that submits a step. Its document is named after the step and the source.
#[must_use]
pub fn submit_line(step: &str, source: &str) -> String {
    let first = source.split(' ').next().unwrap_or_default();
    format!("year submit {step} {source} --year {YEAR} --document {step}/{first}")
}

/// Has the officer approve the proposal that `submitted` names.
///
/// # Errors
/// Fails if the approval fails.
pub async fn approve(cluster: &Cluster, submitted: &Value) -> anyhow::Result<()> {
    let id = submitted["proposal_id"].to_string();
    let sha256 = submitted["content_sha256"].as_str().context("the result names no proposal")?;
    let line = ["control", "approve", "--proposal", &id, "--sha256", sha256];
    cluster.registryctl(OFFICER, line).await.map(drop)
}

/// Returns a quantity of tonnes from a command's result.
///
/// # Errors
/// Fails if the result has no such quantity.
pub fn tonnes(result: &Value, key: &str) -> anyhow::Result<i64> {
    result[key]
        .as_str()
        .and_then(|it| it.parse().ok())
        .with_context(|| format!("no {key} in {result}"))
}
