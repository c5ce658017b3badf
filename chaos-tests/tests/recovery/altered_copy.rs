//! Records of a copy that somebody changed with the database's own means, so that its
//! checksums fit: the audit names what is wrong.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use prost::encoding::encode_varint;
use registry_audit::AuditError;
use registry_chaos_tests::cluster::{Cluster, ServedCopy};
use registry_chaos_tests::scratch;
use registry_client::proto::{Consistency, GetAccountRequest};
use rocksdb::{DB, IteratorMode, MergeOperands, Options};

use super::audit_copy::TONNES;

/// Pages of records are written in parts, which the database joins: the newest of each slot
/// (place, length, value) counts.
fn join(_: &[u8], before: Option<&[u8]>, written: &MergeOperands) -> Option<Vec<u8>> {
    let mut slots = BTreeMap::new();
    for mut page in before.into_iter().chain(written) {
        while let Some(([high, low, length @ ..], _)) = page.split_first_chunk::<6>() {
            let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
            let (slot, after) = page.split_at_checked(6 + length)?;
            slots.insert([high, low], slot);
            page = after;
        }
    }
    Some(slots.into_values().collect::<Vec<_>>().concat())
}

/// Replaces bytes in the first record that has them.
fn alter(ledger: &Path, family: &str, before: &[u8], after: &[u8]) -> anyhow::Result<()> {
    let mut options = Options::default();
    options.set_merge_operator_associative("registry.page", join);
    let families = DB::list_cf(&options, ledger)?;
    let families = families.into_iter().map(|name| (name, options.clone()));
    let db = DB::open_cf_with_opts(&options, ledger, families)?;
    let family = db.cf_handle(family).context("a column family")?;
    for record in db.iterator_cf(family, IteratorMode::Start) {
        let (key, value) = record?;
        if let Some(at) = value.windows(before.len()).position(|window| window == before) {
            db.put_cf(family, key, [&value[..at], after, &value[at + before.len()..]].concat())?;
            return Ok(db.flush_cf(family)?);
        }
    }
    anyhow::bail!("no record has {before:?}")
}

/// As records have numbers.
fn short(number: i64) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    encode_varint(u64::try_from(number)?, &mut bytes);
    Ok(bytes)
}

pub(super) async fn altered_records_are_named(
    cluster: &Cluster,
    stopped: u64,
    copy: &Path,
) -> anyhow::Result<()> {
    let consistency = Consistency::Linearizable.into();
    let request = GetAccountRequest { account_id: 1, consistency };
    let account = cluster.registry()?.reads().get_account(request).await?.account;
    let held = account.context("account 1")?.holdings[0].trading_tco2e;
    let alterations = [
        ("default", short(held)?, short(held + 1)?, "CEA-2020 of account 1"),
        // Numbers that may be negative take twice as much.
        ("journal", short(2 * TONNES)?, short(2 * TONNES + 2)?, "(issued)"),
        // Only the root knows of another document.
        ("journal", b"Allocation 2020".into(), b"Allocation 2021".into(), "root of the node"),
    ];
    for (family, before, after, named) in alterations {
        let folder = cluster.plan().work_dir().join("altered");
        scratch::copy(copy, &folder)?;
        alter(&folder.join("ledger"), family, &before, &after)?;
        if family == "default" {
            let said = ServedCopy::refusal(cluster, stopped, &folder).await?;
            assert!(said.contains("--despite-damage"), "{said}");
        }
        let served = ServedCopy::start_despite_damage(cluster, stopped, &folder).await?;
        let found = served.audit().await.expect_err("it was altered");
        served.stop().await?;
        assert!(matches!(found, AuditError::Broken(_)), "{found}");
        assert!(found.to_string().contains(named), "{found}");
        fs::remove_dir_all(&folder)?;
    }
    Ok(())
}
