//! `pki inventory`: lists TLS certificates with their holders and expiry.

use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Result, ensure};
use clap::Args;
use registry_pki as pki;
use registry_pki::{AuthorityOf, InventoryEntry};
use registry_presentation::language::worded;
use registry_presentation::output::{Page, Record};
use registry_presentation::sentence;

const DAY_MS: i64 = 86_400_000;

#[derive(Debug, Args)]
pub struct Inventory {
    /// Files and folders to search, such as the PKI folder or the folder of your organisation's CA.
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// List only the certificates that need a renewal: those that have expired or expire within
    /// this number of days, and are neither renewed nor revoked.
    #[arg(long, value_name = "DAYS")]
    expiring_within: Option<u16>,
}

impl Inventory {
    pub(super) fn run(&self) -> Result<Page> {
        let found = pki::inventory(&self.paths)?;
        ensure!(
            !found.entries.is_empty(),
            "no certificate was found: give a folder with .pem, .crt or .cer files"
        );
        let now_ms = i64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis())?;
        let is_listed = |entry: &&InventoryEntry| {
            self.expiring_within.is_none_or(|days| {
                let is_due = entry.expires_at_ms <= now_ms + i64::from(days) * DAY_MS;
                is_due && !entry.is_renewed && !entry.is_revoked
            })
        };
        let rows = found.entries.iter().filter(is_listed).map(|entry| row(entry, now_ms));
        let mut page = Page::default().many("certificates", rows.collect());
        for path in &found.unverified_lists {
            page = page.with_warning(sentence!(
                "the revocation list {} is ignored, because its CA was not found: add that CA's \
                 certificate to the paths",
                path.display()
            ));
        }
        Ok(page)
    }
}

fn row(entry: &InventoryEntry, now_ms: i64) -> Record {
    let (role, name) = match &entry.holder {
        Some(holder) => (holder.role.as_str(), &holder.name),
        None if entry.is_authority => ("ca", &entry.subject),
        None => ("", &entry.subject),
    };
    let (status, words) = match entry {
        _ if entry.is_revoked => ("revoked", worded("revoked")),
        _ if entry.expires_at_ms < now_ms => ("expired", worded("expired")),
        _ if entry.valid_from_ms > now_ms => ("not_yet_valid", worded("not yet valid")),
        _ if entry.is_renewed => ("renewed", worded("valid, renewed")),
        _ => ("valid", worded("valid")),
    };
    Record::default()
        .with("role", role)
        .with("name", name.as_str())
        .with("port", entry.port.map(AuthorityOf::as_str))
        .with("expires_at_ms", entry.expires_at_ms)
        .with_words("status", status, words)
        .with_wide("issuer", entry.issuer.as_str())
        .with_wide("serial", entry.serial.as_str())
        .with_wide("file", entry.path.display().to_string())
        .with_detail("sha256", entry.sha256.as_str())
}
