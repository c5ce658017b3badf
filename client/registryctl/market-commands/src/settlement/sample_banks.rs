//! The banks that book the money of the sample commands.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context as _, Result};
use registry_client::BankClient;
use registry_command_context::global::Global;
use registry_presentation::say;

/// Connects as each bank. Only a bank can book incoming money, so a rehearsal needs the identities
/// `bank-CODE` in the same folder as an officer's identity.
pub(super) fn beside(
    officer: &Path,
    bank_ids: impl Iterator<Item = u32>,
    global: &Global,
) -> Result<BTreeMap<u32, BankClient>> {
    let connect = |bank_id: u32| {
        let identity = officer.with_file_name(format!("bank-{bank_id}"));
        let connector = global.connector_of(&identity).with_context(|| {
            say!("only bank {bank_id} can book the sample money, so its identity must be in the same folder as the officer's")
        })?;
        Ok((bank_id, BankClient::new(connector)))
    };
    bank_ids.collect::<BTreeSet<_>>().into_iter().map(connect).collect()
}
