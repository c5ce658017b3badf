//! Remembers the checkpoint of the user's last audit of a registry, so that the next audit detects
//! a rewritten journal without any option.
//!
//! A registry is identified by its client CA and the configured cluster id. Both come from the
//! user's own files, so a registry cannot escape the comparison by claiming another identity.

use std::io::ErrorKind;
use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow};
use registry_audit::{AuditError, Checkpoint};
use registry_client::backup::create_private_folder;
use registry_client::hex;
use registry_command_context::global::Global;
use registry_presentation::say;
use registry_support::errors::Advice;
use registry_support::output_file::{self, Audience};
use registry_support::state_folder;
use sha2::{Digest as _, Sha256};

/// The file with the checkpoint of the last audit of one registry.
pub(super) struct LastAudit {
    /// `None` if the user has no home folder.
    path: Option<PathBuf>,
}

impl LastAudit {
    pub(super) fn of(global: &Global) -> Result<Self> {
        let cluster_id = global.connection.cluster_id()?.map(|(_, id)| id).unwrap_or_default();
        let registry = Sha256::digest(cluster_id + global.own_identity()?.ca_pem());
        Ok(Self { path: state_folder::of("audits").map(|it| it.join(hex(&registry[..16]))) })
    }

    /// Returns the checkpoint, or `None` before the first audit.
    pub(super) fn read(&self) -> Result<Option<Checkpoint>> {
        let Some(path) = &self.path else { return Ok(None) };
        let checkpoint = match std::fs::read_to_string(path) {
            Ok(text) => text.trim().parse().map_err(|why: String| anyhow!(why)),
            Err(error)
                if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) =>
            {
                return Ok(None);
            }
            Err(error) => Err(error.into()),
        };
        checkpoint.map(Some).with_context(|| say!("cannot read {}", path.display()))
    }

    /// Stores a checkpoint, and returns whether that succeeded.
    pub(super) fn save(&self, checkpoint: Checkpoint) -> bool {
        let text = format!("{checkpoint}\n");
        self.path.as_deref().is_some_and(|path| {
            path.parent().is_some_and(|folder| create_private_folder(folder).is_ok())
                && output_file::replace(path, text.as_bytes(), Audience::Owner).is_ok()
        })
    }

    /// Names this file in the advice, if the journal does not match the file's checkpoint.
    pub(super) fn explain(&self, error: AuditError) -> anyhow::Error {
        match (&error, &self.path) {
            (AuditError::OtherRoot { .. }, Some(path)) => anyhow!(error).context(Advice(say!(
                "the journal has changed since your last audit, whose checkpoint is in {}: preserve \
                 all disks and find the cause; move the file away only if a restore or a \
                 failover is known to have lost events",
                path.display()
            ))),
            _ => error.into(),
        }
    }
}
