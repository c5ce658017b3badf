//! Encrypted backups and log archives in S3-compatible object storage.
//!
//! age encrypts each object, but does not show who wrote it. Therefore a node signs a *record* with
//! the hashes of the objects. A record is written after its objects, and an object without a record
//! is never used. No name is written twice, because a write-once bucket would refuse that.
//! `docs/formats.md` specifies the layout.

#![warn(clippy::print_stderr, reason = "only the commands print")]

pub mod bucket;
pub mod catalogue;
pub mod keys;
pub mod log;
pub mod probe;
pub mod record;
pub mod retention;
mod settings;
pub mod times;
pub mod transfer;

use std::path::Path;

use anyhow::Result;
use registry_client::signed::PeerAuthority;

use self::bucket::Bucket;
use self::keys::Recipients;
use self::settings::Settings;

/// The part of a bucket that belongs to one cluster, as a store file describes it.
pub struct Store {
    pub bucket: Bucket,
    pub cluster_id: String,
    /// The CA whose nodes may sign manifests and records.
    pub authority: PeerAuthority,
    pub settings: Settings,
}

impl Store {
    /// Reads a store file. The server is not contacted yet.
    pub fn open(file: &Path, timeout_s: u64) -> Result<Self> {
        let settings = Settings::read(file)?;
        Ok(Self {
            bucket: Bucket::connect(&settings, timeout_s)?,
            cluster_id: settings.cluster_id.clone(),
            authority: settings.authority()?,
            settings,
        })
    }

    pub fn recipients(&self) -> Result<Recipients> {
        Recipients::parse(&self.settings.recipients).map_err(|why| self.settings.invalid(why))
    }
}
