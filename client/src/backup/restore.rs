//! Runs the node binary on this machine to build a data folder from a backup.

use std::path::{Path, PathBuf};

use registry_wording::text;
use serde_json::Value;
use tokio::process::Command;

use registry_core::backup::{BackupError, failed};

/// Name of the node binary.
const PROGRAM: &str = "registry-node";

/// The backup to restore, and the node to restore it for.
#[derive(Clone, Debug)]
pub struct RestoreOptions {
    /// The backup's folder, as written by [`create`](super::create()).
    pub from: PathBuf,
    /// PEM file of the CA that issued the peer-port certificates of the backed-up cluster.
    pub peer_ca: PathBuf,
    /// The log archive to replay after the backup, as written by [`follow`](super::follow()).
    pub archive: Option<PathBuf>,
    /// The last log index to restore. Nothing in a folder shows that its copy is complete, so a
    /// restore needs this field or `expect_until_ms`.
    pub to_position: Option<u64>,
    /// The ledger time that the restored entries must reach, in Unix milliseconds.
    pub expect_until_ms: Option<i64>,
    /// Configuration file of the new cluster's node. It provides the node id, the cluster id and
    /// the data folder.
    pub node_config: PathBuf,
    /// Path of `registry-node`. Default: next to this executable, or else on the `PATH`.
    pub node_program: Option<PathBuf>,
}

/// Restores a backup into a data folder, and returns the node binary's JSON report.
///
/// # Errors
/// `NotRestored` with the node binary's reason code. The data folder is then unchanged.
pub async fn restore(options: &RestoreOptions) -> Result<Value, BackupError> {
    let program = options.node_program.clone().unwrap_or_else(beside_this_program);
    let mut command = Command::new(&program);
    command.arg("--config").arg(&options.node_config);
    command.arg("--restore").arg(&options.from);
    command.arg("--peer-ca").arg(&options.peer_ca);
    if let Some(archive) = &options.archive {
        command.arg("--archive").arg(archive);
    }
    if let Some(position) = options.to_position {
        command.arg("--to-position").arg(position.to_string());
    }
    if let Some(time_ms) = options.expect_until_ms {
        command.arg(format!("--expect-until-ms={time_ms}"));
    }
    let ended = command.kill_on_drop(true).output().await.map_err(failed("run", &program))?;
    let mut told: Value = serde_json::from_slice(&ended.stdout).unwrap_or_default();
    if ended.status.success() && told["restored"].is_object() {
        return Ok(told["restored"].take());
    }
    let text = |key: &str| told["refused"][key].as_str().map(str::to_owned);
    registry_wording::import(&text("origins").unwrap_or_default());
    let (reason, message) = match (text("reason"), text("message")) {
        (Some(reason), Some(message)) => (reason, message),
        // The configuration is invalid, or the process was killed.
        _ => ("OTHER".to_owned(), said(&program, &ended)),
    };
    Err(BackupError::NotRestored { reason, message })
}

fn said(program: &Path, ended: &std::process::Output) -> String {
    let text = String::from_utf8_lossy(&ended.stderr);
    let last = text.trim().lines().last().unwrap_or("no output").to_owned();
    text!("{} failed ({}): {last}", program.display(), ended.status)
}

fn beside_this_program() -> PathBuf {
    let here = std::env::current_exe().unwrap_or_default().with_file_name(PROGRAM);
    if here.exists() { here } else { PathBuf::from(PROGRAM) }
}
