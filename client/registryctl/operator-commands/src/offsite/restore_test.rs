//! `backup test-restore`: restores a backup into a temporary folder, and reports the outcome to the
//! nodes.

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::Result;
use clap::{ArgGroup, Args};
use futures::future::join_all;
use registry_client::backup::{BackupClient, BackupError, RestoreOptions, read_manifest, restore};
use registry_client::new_request_id;
use registry_command_context::duration::Period;
use registry_command_context::global::Global;
use registry_offsite::Store;
use registry_offsite::catalogue::new_test_record;
use registry_offsite::record::{Content, RecordWriter, members};
use registry_offsite::times::{self, Times};
use registry_presentation::output::{Page, Record};
use registry_support::clock;
use serde_json::Value;

use super::restore::{Source, work_folder};
use super::stop::Stop;

/// The configuration of a node that is never started, without its cluster id and data folder.
const NODE: &str = include_str!("restore_test.toml");

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("tested").args(["store", "from"]).required(true)))]
#[command(mut_arg("store", |store| store.requires("decrypt_with")))]
#[command(mut_group("Source", |source| source.conflicts_with("from")))]
pub struct TestRestore {
    #[command(flatten)]
    source: Source,
    /// Fail if the backup and its archive lack writes that are older than this, such as 15min or
    /// 26h.
    #[arg(long, value_name = "DURATION", default_value = "15min")]
    max_age: Period,
    /// Folder that `backup create` made.
    #[arg(long, value_name = "FOLDER", requires = "peer_ca")]
    from: Option<PathBuf>,
    /// PEM file of the original cluster's peer CA, to verify the backup's signature.
    #[arg(long, value_name = "FILE", conflicts_with = "store")]
    peer_ca: Option<PathBuf>,
    /// Folder of a log archive that `backup follow` made. The archived entries that follow the
    /// backup are restored too.
    #[arg(long, value_name = "FOLDER", conflicts_with = "store")]
    archive: Option<PathBuf>,
    /// Folder for temporary decrypted files. Default: the current folder.
    #[arg(long, value_name = "FOLDER")]
    work_dir: Option<PathBuf>,
    /// Path of the registry-node binary. Default: found in the directory of registryctl or in PATH.
    #[arg(long, value_name = "FILE")]
    node_program: Option<PathBuf>,
}

impl TestRestore {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let (stop, began) = (Stop::listen()?, Instant::now());
        let (restored, record) = match stop.cancelling(Box::pin(self.restore(global))).await {
            Ok(passed) => passed,
            Err(error) => {
                // A program that cannot be started says nothing about the backup.
                let has_not_run =
                    matches!(error.downcast_ref(), Some(BackupError::File { what: "run", .. }));
                if !stop.is_requested() && !has_not_run {
                    // The test's own error matters more than a failure to report it.
                    let _ = report(global, None).await;
                }
                return Err(error);
            }
        };
        let is_recorded = report(global, Some(&restored)).await?;
        let record = record
            .with("source_cluster_id", restored["source_cluster_id"].clone())
            .with("backup_log_index", restored["backup_log_index"].clone())
            .with("entries_applied", restored["entries_applied"].clone())
            .with("log_index", restored["log_index"].clone())
            .with("state_digest", restored["state_digest"].clone())
            .with("took_ms", u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX))
            .with("recorded_by_nodes", is_recorded);
        let page = Page::default().with_headline("the restore test passed".to_owned()).one(record);
        let warning = "no node recorded the result, so the metrics and the alarm do not reflect \
                       it; use an operator's identity, and upgrade the nodes";
        Ok(if is_recorded { page } else { page.with_warning(warning.to_owned()) })
    }

    /// Returns the node binary's report, and the fields that describe a stored backup.
    async fn restore(&self, global: &Global) -> Result<(Value, Record)> {
        let work = work_folder(self.work_dir.as_deref().unwrap_or(Path::new(".")))?;
        let options = RestoreOptions {
            from: self.from.clone().unwrap_or_default(),
            peer_ca: self.peer_ca.clone().unwrap_or_default(),
            archive: self.archive.clone(),
            to_position: None,
            expect_until_ms: None,
            node_config: write_node_config(work.path())?,
            node_program: self.node_program.clone(),
        };
        let Some(store_file) = &self.source.store else {
            let cluster_id = read_manifest(&options.from)?.0.cluster_id;
            let members = members(&global.operator()?, Some(&cluster_id)).await?;
            // An idle registry has no recent write, so an archive with its last write is complete.
            let last_write_ms = members.iter().map(|(_, status)| status.ledger_time_ms).max();
            let due_ms = clock::now_ms().saturating_sub(self.max_age.ms());
            let expect_until_ms = last_write_ms.map(|last_ms| last_ms.min(due_ms));
            let options = RestoreOptions { expect_until_ms, ..options };
            return Ok((restore(&options).await?, Record::default()));
        };
        let selection = self.source.select(Store::open(store_file, global.timeout)?, None).await?;
        let now_ms = agreed_now_ms(global, &selection.store).await?;
        let options = RestoreOptions {
            // Stop at the anchor, because a node has signed the state digest at that index.
            to_position: Some(selection.log.anchor.log_index),
            expect_until_ms: Some(now_ms.saturating_sub(self.max_age.ms())),
            ..options
        };
        let restored = Box::pin(selection.restore(work.path(), options)).await?;
        let content = Content {
            name: new_test_record(&selection.backup.name)?,
            recovery_epoch: selection.backup.record.recovery_epoch,
            last_index: selection.log.anchor.log_index,
            ..Content::default()
        };
        RecordWriter::new(&selection.store, global.operator()?).write(content).await?;
        Ok((restored, selection.record()))
    }
}

/// Returns the current time by the clocks of the nodes, of this machine and of the store.
async fn agreed_now_ms(global: &Global, store: &Store) -> Result<i64> {
    let members = members(&global.operator()?, Some(&store.cluster_id)).await?;
    let node = times::median(members.iter().map(|(_, status)| status.clock_ms));
    let local_ms = clock::now_ms();
    let store = store.bucket.clock_offset_ms().map(|offset_ms| local_ms + offset_ms);
    Ok(Times { node, writer: Some(local_ms), store }.agreed_ms())
}

fn write_node_config(work: &Path) -> Result<PathBuf> {
    let mut config: toml_edit::DocumentMut = NODE.parse()?;
    config["cluster_id"] = toml_edit::value(format!("test-{}", new_request_id()?));
    config["node"]["data_dir"] = toml_edit::value(work.join("data").display().to_string());
    let path = work.join("node.toml");
    std::fs::write(&path, config.to_string())?;
    Ok(path)
}

/// Reports a passed or a failed test to all responding nodes. Returns whether any node recorded it.
async fn report(global: &Global, restored: Option<&Value>) -> Result<bool> {
    let cluster_id = restored.and_then(|restored| restored["source_cluster_id"].as_str());
    let backup_at_ms = restored.and_then(|restored| restored["signed_at_ms"].as_i64());
    let client = BackupClient::new(global.connector()?);
    let members = members(&global.operator()?, cluster_id).await?;
    let reports = members.iter().map(|(node, _)| client.record_restore_test(node, backup_at_ms));
    Ok(join_all(reports).await.iter().any(Result::is_ok))
}
