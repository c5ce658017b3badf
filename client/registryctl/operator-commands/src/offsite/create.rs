//! `backup create --store`: streams a backup from a node into the store. No plaintext is written to
//! a disk.

use std::path::Path;

use anyhow::{Result, bail};
use prost::Message as _;
use registry_client::backup::{BACKUP_MANIFEST, BackupClient, BackupSession};
use registry_client::proto::BackupManifest;
use registry_cluster::is_superseded;
use registry_command_context::global::Global;
use registry_command_context::progress::bar;
use registry_offsite::catalogue::{backup_name, completion_record, file_object};
use registry_offsite::keys::Recipients;
use registry_offsite::record::{Content, RecordWriter, members};
use registry_offsite::{Store, transfer};
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_support::clock::now_ms;
use registry_support::errors::Usage;

use super::stop::Stop;
use crate::backup::{MB, manifest_record};

/// Backs up the node at `endpoint`.
pub(crate) async fn run(
    global: &Global,
    store_file: &Path,
    endpoint: impl Future<Output = Result<String>>,
    limit_bytes_per_s: u64,
) -> Result<Page> {
    let store = Store::open(store_file, global.timeout)?;
    let recipients = store.recipients()?;
    let members = members(&global.operator()?, Some(&store.cluster_id)).await?;
    let endpoint = endpoint.await?;
    // The store would take the ledger of its latest backup for the ledger that continues.
    if let Some((_, stopped)) = members.iter().find(|(at, it)| *at == endpoint && is_superseded(it))
    {
        bail!(Usage(say!(
            "{} no longer takes part in the ledger, so back it up with --out instead of --store",
            stopped.node_name
        )));
    }
    let session = BackupSession::new(BackupClient::new(global.connector()?), endpoint)?;
    let upload = Upload { store, recipients, session, stop: Stop::listen()?, limit_bytes_per_s };
    let stored = upload.stop.cancelling_late(Box::pin(upload.store(global))).await;
    upload.session.end(stored.is_ok()).await;
    let (name, manifest) = stored?;
    let bytes: u64 = manifest.files.iter().map(|file| file.length_bytes).sum();
    let record = manifest_record(&manifest)
        .with("backup", name.as_str())
        .with("bytes", bytes)
        .with("signature_checked", true);
    let headline = say!("backup of {} is stored encrypted as {name}", manifest.node_name);
    Ok(Page::default().with_headline(headline).one(record))
}

struct Upload {
    store: Store,
    recipients: Recipients,
    session: BackupSession,
    stop: Stop,
    limit_bytes_per_s: u64,
}

impl Upload {
    /// Stores the files, the manifest and finally the record. Returns the backup's name.
    async fn store(&self, global: &Global) -> Result<(String, BackupManifest)> {
        let Self { store, recipients, session, stop, .. } = self;
        let writer_clock_ms = Some(now_ms());
        let (manifest, document) = stop.cancelling(session.begin(&store.authority)).await?;
        if manifest.cluster_id != store.cluster_id {
            let why = "`cluster_id` must be the id that `cluster status` prints";
            return Err(store.settings.invalid(why.to_owned()));
        }
        let name = backup_name(&manifest.backup_id, document.signed_at_ms)?;
        let progress = bar("MB");
        progress.set_length(manifest.files.iter().map(|file| file.length_bytes).sum::<u64>() / MB);
        let (mut objects, mut done) = (Vec::new(), 0);
        for file in &manifest.files {
            let mut reader = session.file(file, self.limit_bytes_per_s);
            let source = async || {
                let data = stop.cancelling(reader.next()).await?;
                done += data.as_ref().map_or(0, |data| data.len() as u64);
                progress.set_position(done / MB);
                Ok(data)
            };
            let (object, length) = (file_object(&name, &file.name), file.length_bytes);
            let stored = transfer::upload(&store.bucket, recipients, object, length, source);
            objects.push(Box::pin(stored).await?);
        }
        let (object, signed) = (file_object(&name, BACKUP_MANIFEST), document.encode_to_vec());
        objects.push(transfer::upload_bytes(&store.bucket, recipients, object, &signed).await?);
        let content = Content {
            name: completion_record(&name),
            recovery_epoch: manifest.recovery_epoch,
            failover_id: manifest.failover_id,
            last_index: manifest.log_index,
            taken_at_ms: document.signed_at_ms,
            writer_clock_ms,
            objects,
            ..Content::default()
        };
        RecordWriter::new(store, global.operator()?).write(content).await?;
        progress.finish();
        Ok((name, manifest))
    }
}
