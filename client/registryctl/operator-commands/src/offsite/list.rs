//! `backup list`: the backups in a store.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_offsite::Store;
use registry_offsite::catalogue::{Backup, Catalogue, Folder};
use registry_presentation::output::{Page, Record};
use registry_support::errors::Alarm;

#[derive(Debug, Args)]
pub struct List {
    /// Store file that describes the object storage with the encrypted backups.
    #[arg(long, value_name = "FILE")]
    store: PathBuf,
}

impl List {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let catalogue = Catalogue::read(&Store::open(&self.store, global.timeout)?).await?;
        let named = |folder: &Folder| Record::default().with("backup", folder.name.as_str());
        let incomplete = catalogue.incomplete.iter();
        let incomplete = incomplete.map(|it| named(it).with("modified_at_ms", it.modified_at_ms));
        let invalid = catalogue.invalid.iter();
        let invalid = invalid.map(|(it, error)| named(it).with("error", exit::message(error)));
        let page = Page::default()
            .many("backups", catalogue.complete.iter().map(row).collect())
            .many("incomplete_uploads", incomplete.collect())
            .many("archived_backups", catalogue.archived.iter().map(|it| named(&it.0)).collect())
            .many("invalid_backups", invalid.collect());
        if catalogue.invalid.is_empty() {
            return Ok(page);
        }
        Ok(page.with_alarm(Alarm {
            text: "the store contains backups without a valid signature".to_owned(),
            exit_code: exit::BROKEN,
            hint: "check `peer_ca` in the store file. If it is right, find out who changed the \
                   bucket"
                .to_owned(),
        }))
    }
}

pub(super) fn row(backup: &Backup) -> Record {
    Record::default()
        .with("backup", backup.name.as_str())
        .with("taken_at_ms", backup.record.taken_at_ms)
        .with("recovery_epoch", backup.record.recovery_epoch)
        .with("log_index", backup.record.last_index)
        .with("bytes", backup.bytes())
        .with("tested_at_ms", backup.tested_at_ms)
}
