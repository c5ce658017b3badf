//! Checks which kinds of record the releases' stored data has, and opens the rare kinds.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::scratch;
use rocksdb::{DB, IteratorMode, MergeOperands, Options};
use serde_json::Value;

use crate::stored_data::extract;

const BASIC_DATA: &str = "bbe6f6ea/basic/stored/data.tar.gz";
const STRICT_DATA: &str = "bbe6f6ea/strict/stored/data.tar.gz";
/// The kinds that versions 12 to 15 of the rules added, according to `docs/formats.md`.
const ADDED_KINDS: RangeInclusive<u8> = 56..=93;
/// The kinds of version 16 of the rules, according to `docs/formats.md`.
const ALL_KINDS: RangeInclusive<u8> = 1..=126;
/// Only earlier rules write the kinds 58, 85 and 86, and no kind has the number 116.
const UNUSED_KINDS: [u8; 4] = [58, 85, 86, 116];
/// The kind that exists only between the approval of a compliance file and its last part.
const APPLYING_FILE: u8 = 83;

/// Reads the kinds from the keys in RocksDB, without the node's code.
fn stored_kinds(database: &Path) -> anyhow::Result<BTreeSet<u8>> {
    // RocksDB needs a merge operator to read pages of records. Their values do not matter here.
    let discard = |_: &[u8], _: Option<&[u8]>, _: &MergeOperands| Some(Vec::new());
    let mut options = Options::default();
    options.set_merge_operator_associative("registry.page", discard);
    let database = DB::open_for_read_only(&options, database, false)?;
    let mut kinds = BTreeSet::new();
    for record in database.iterator(IteratorMode::Start) {
        if let [b'r', kind, ..] = *record?.0 {
            kinds.insert(kind);
        }
    }
    Ok(kinds)
}

#[tokio::test]
async fn data_and_backups_of_bbe6f6ea_have_every_lasting_kind_of_rules_12_to_15()
-> anyhow::Result<()> {
    let (basic, strict) = (extract(BASIC_DATA).await?, extract(STRICT_DATA).await?);
    for database in ["data/sh-1/ledger", "last-backup"] {
        let mut kinds = stored_kinds(&basic.path().join(database))?;
        kinds.extend(stored_kinds(&strict.path().join(database))?);
        let missing: Vec<u8> = ADDED_KINDS.filter(|kind| !kinds.contains(kind)).collect();
        assert_eq!(missing, [APPLYING_FILE], "{database}");
    }
    Ok(())
}

#[tokio::test]
async fn the_data_of_0dcf0ebf_has_every_kind_of_record() -> anyhow::Result<()> {
    let mut kinds = BTreeSet::new();
    for (registry, folders) in
        [("market", &["data/sh-1", "applying-data"][..]), ("basic", &["data/sh-1"])]
    {
        let stored = extract(&format!("0dcf0ebf/{registry}/stored/data.tar.gz")).await?;
        for folder in folders {
            kinds.extend(stored_kinds(&stored.path().join(folder).join("ledger"))?);
        }
    }
    let missing: Vec<u8> = ALL_KINDS.filter(|kind| !kinds.contains(kind)).collect();
    assert_eq!(missing, UNUSED_KINDS);
    Ok(())
}

#[tokio::test]
async fn a_crashed_node_of_0dcf0ebf_has_bookings_only_in_its_log() -> anyhow::Result<()> {
    let stored = extract("0dcf0ebf/cluster/stored/data.tar.gz").await?;
    let stopped = stored_kinds(&stored.path().join("data/sh-1/ledger"))?;
    let crashed = stored_kinds(&stored.path().join("data/wh-1/ledger"))?;
    assert!(crashed.is_subset(&stopped) && crashed != stopped, "{crashed:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_that_a_release_was_still_applying_is_completed() -> anyhow::Result<()> {
    complete_file(BASIC_DATA).await?;
    complete_file("0dcf0ebf/market/stored/data.tar.gz").await
}

async fn complete_file(archive: &str) -> anyhow::Result<()> {
    let stored = extract(archive).await?;
    let data = stored.path().join("applying-data");
    assert!(stored_kinds(&data.join("ledger"))?.contains(&APPLYING_FILE));

    let plan =
        scratch::plan("released-file", Layout::SingleNode, |_| {})?.of_cluster("restored")?;
    scratch::copy(&data, &plan.work_dir().join("data/sh-1"))?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::ZERO).await?;
    let list = run(&cluster, "year list --province 42").await?;
    let last =
        list["compliance_files"].as_array().and_then(|files| files.last()).context("no file")?;
    let show = format!("year show --province 42 --file {} --wait 2min", last["file_id"]);
    let file = run(&cluster, &show).await?;
    assert_eq!(file["step"], "CERTIFICATES", "{file}");
    assert_eq!(file["state"], "APPLIED", "{file}");
    assert_eq!(file["refused_count"], 0, "{file}");
    run(&cluster, "audit").await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_allocations_that_bbe6f6ea_stored_become_entitlements() -> anyhow::Result<()> {
    let stored = extract(BASIC_DATA).await?;
    let plan = scratch::plan("released-entitlements", Layout::SingleNode, |_| {})?
        .of_cluster("restored")?;
    let data = plan.work_dir().join("data/sh-1");
    scratch::copy(&stored.path().join("applying-data"), &data)?;
    let mut cluster = Cluster::start_bootstrapped(plan, Duration::ZERO).await?;
    // The release's transcript shows these totals for its two allocation files.
    let expected = [20_034, 10_200 + 9_534, 300];
    assert_eq!(entitlement_totals(&cluster).await?, expected);

    cluster.stop_all().await?;
    let kinds = stored_kinds(&data.join("ledger"))?;
    assert_eq!([85, 86, 112].map(|kind| kinds.contains(&kind)), [false, false, true]);
    cluster.start_all(&cluster.node_ids()).await?;
    assert_eq!(entitlement_totals(&cluster).await?, expected);
    run(&cluster, "audit").await.map(drop)
}

/// Returns the due, given and withheld tonnes of the two firms in the release's files.
async fn entitlement_totals(cluster: &Cluster) -> anyhow::Result<[i64; 3]> {
    let mut totals = [0; 3];
    for account in [9, 10] {
        let shown =
            run(cluster, &format!("compliance entitlement --account {account} --year 2025"))
                .await?;
        let keys = ["final_allocation_tco2e", "given_tco2e", "withheld_tco2e"];
        for (total, key) in totals.iter_mut().zip(keys) {
            *total += shown[key].as_str().context(key)?.parse::<i64>()?;
        }
    }
    Ok(totals)
}

async fn run(cluster: &Cluster, command: &str) -> anyhow::Result<Value> {
    let arguments = command.split(' ').chain(["--output", "json"]);
    Ok(serde_json::from_str(&cluster.registryctl("registry-officer-1", arguments).await?)?)
}
