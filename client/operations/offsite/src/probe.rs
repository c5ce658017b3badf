//! Tries on a bucket each kind of request that the backup commands need. `doctor` reports the result.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use futures::TryStreamExt as _;
use registry_client::new_request_id;
use serde::Deserialize;

use crate::bucket::{Bucket, failed};
use crate::catalogue::Catalogue;
use crate::{Store, transfer};

/// The folder of the probes' objects. `backup prune` removes those that a lock had protected.
pub const FOLDER: &str = "probes";
const CONTENT: &[u8] = b"twin-city-registry/store-probe/v1";

/// The findings of a probe.
pub struct Probe {
    pub cluster_id: String,
    /// How far the store's clock is ahead of this machine's clock.
    pub clock_offset_ms: Option<i64>,
    /// An error means that backups cannot be stored or read.
    pub access: Result<Access>,
}

/// The properties of a bucket in which backups can be stored and read.
pub struct Access {
    pub backups: usize,
    /// The error of each backup with an invalid record.
    pub invalid_backups: Vec<anyhow::Error>,
    /// Why an object could not be deleted, unless a lock protects it.
    pub deletion_failure: Option<anyhow::Error>,
    /// Whether a lock or versioning keeps an object that somebody deletes.
    pub is_protected: Result<bool>,
}

impl Probe {
    /// Fails only if the store file or a file that it names is invalid.
    pub async fn run(file: &Path, timeout_s: u64) -> Result<Self> {
        let store = Store::open(file, timeout_s)?;
        // The store file of a host that only restores needs no recipients.
        if !store.settings.recipients.is_empty() {
            store.recipients()?;
        }
        let access = Box::pin(access(&store)).await;
        let clock_offset_ms = store.bucket.clock_offset_ms();
        Ok(Self { cluster_id: store.cluster_id, clock_offset_ms, access })
    }
}

async fn access(store: &Store) -> Result<Access> {
    let catalogue = Catalogue::read(store).await.context("cannot list the backups")?;
    let (bucket, folder) = (&store.bucket, format!("{FOLDER}/{}", new_request_id()?));
    let mut written = Vec::new();
    let transferred = Box::pin(write_and_read(bucket, &folder, &mut written)).await;
    let deleted = bucket.delete(&written).await;
    transferred?;
    let is_protected = match deleted {
        Ok(1..) => Ok(true),
        _ => has_versioning(bucket).await,
    };
    Ok(Access {
        backups: catalogue.complete.len(),
        invalid_backups: catalogue.invalid.into_iter().map(|(_, error)| error).collect(),
        deletion_failure: deleted.err(),
        is_protected,
    })
}

/// Stores two objects, reads them back and lists them. Adds their names to `written`.
async fn write_and_read(bucket: &Bucket, folder: &str, written: &mut Vec<String>) -> Result<()> {
    let whole = transfer::put(bucket, format!("{folder}/whole"), CONTENT.to_vec()).await;
    let whole = whole.context("cannot upload an object")?;
    written.push(whole.name.clone());
    let parts = transfer::put_in_parts(bucket, format!("{folder}/parts"), CONTENT).await;
    let parts = parts.context("cannot upload an object in parts")?;
    written.push(parts.name.clone());
    for object in [&whole, &parts] {
        transfer::download(bucket, object, None).await.context("cannot read an object back")?;
    }
    let rest = read_from(bucket, &whole.name, 1).await.context("cannot resume a download")?;
    ensure!(rest == CONTENT[1..], "cannot resume a download");
    // With one name in each page, a listing that cannot be continued fails now, and not when the
    // bucket has grown beyond a page.
    let listed = bucket.list_in_pages(folder, "", 1).await?;
    ensure!(listed.len() == written.len(), "a listing omits objects that were just stored");
    Ok(())
}

async fn read_from(bucket: &Bucket, name: &str, offset: u64) -> Result<Vec<u8>> {
    let Some(found) = bucket.get_from(name, offset).await? else { return Ok(Vec::new()) };
    Ok(found.chunks.try_collect::<Vec<_>>().await.map_err(failed)?.concat())
}

async fn has_versioning(bucket: &Bucket) -> Result<bool> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Versioning {
        status: Option<String>,
    }

    let body = bucket.query(&[("versioning", "")]).await?;
    let Versioning { status } = quick_xml::de::from_str(&body)?;
    Ok(status.as_deref() == Some("Enabled"))
}
