//! Backups of one real node in a mock store that is locked, unreliable or on a wrong clock.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::scratch;
use serde_json::Value;
use time::{Duration, OffsetDateTime};

use super::mock::{Fault, Listing, MockStore};
use super::site::{Site, refused};
use super::{back_up_and_archive, deposit, start_as};

async fn start(name: &str) -> Result<(Cluster, MockStore, Site)> {
    let (cluster, store) = (start_as(name, Layout::SingleNode).await?, MockStore::start().await?);
    let site = Site::on_mock(cluster.plan(), &store.endpoint).await?;
    Ok((cluster, store, site))
}

fn backups(page: &Value, list: &str) -> Vec<String> {
    let rows = page[list].as_array().into_iter().flatten();
    rows.filter_map(|row| row["backup"].as_str().map(str::to_owned)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn no_object_is_written_twice_and_a_lock_keeps_a_backup_with_its_log() -> Result<()> {
    let (cluster, store, site) = start("bucket-locked").await?;
    let oldest = site.create().await?;
    let locked = back_up_and_archive(&cluster, &site).await?;
    let newest = site.create().await?;
    for _ in 0..2 {
        site.run("follow --once").await?;
        site.run("test-restore --decrypt-with backup.key").await?;
    }
    assert_eq!(store.bucket().replacements, 0);

    let prune = "prune --keep-days 0 --keep-last 1";
    store.bucket().denied_method = "DELETE";
    refused(site.run(prune).await, "STORE_FAILED", 1);
    store.bucket().denied_method = "";
    // The lock on a backup's files ends before the lock on its record, which is written last.
    store.bucket().locked = vec![format!("{locked}/backup.record")];
    let pruned = site.run(prune).await?;
    assert_eq!(backups(&pruned, "expired_backups"), [oldest]);
    assert_eq!(backups(&pruned, "locked_backups"), [&*locked]);
    let verified = site.run(&format!("verify --decrypt-with backup.key --backup {locked}")).await?;
    assert!(verified["archive_segments"].as_u64() >= Some(3), "{verified}");

    store.bucket().locked = vec!["/log/".to_owned()];
    assert!(site.run(prune).await?["locked_objects"].as_u64() >= Some(6));
    store.bucket().locked.clear();
    let pruned = site.run(prune).await?;
    assert!(pruned["expired_segments"].as_u64() >= Some(3) && pruned["locked_objects"] == 0);
    assert_eq!(backups(&site.run("list").await?, "backups"), [newest]);
    deposit(&cluster).await?;
    site.run("follow --once").await?;
    site.run("verify").await?;
    // The latest head record still proves that the last segment existed.
    let mut records = store.names("/log/");
    records.retain(|name| !name.contains(".head.") && name.contains(".record"));
    store.bucket().objects.remove(records.last().context("a segment")?);
    refused(site.run("verify").await, "ARCHIVE_GAP", 7);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_archived_backup_blocks_only_itself_and_keeps_its_log() -> Result<()> {
    let (cluster, store, site) = start("bucket-archived").await?;
    let oldest = site.create().await?;
    let middle = back_up_and_archive(&cluster, &site).await?;
    let newest = back_up_and_archive(&cluster, &site).await?;
    store.bucket().archived = vec![oldest.clone()];
    let listed = site.run("list").await?;
    assert_eq!(backups(&listed, "backups"), [&*middle, &*newest]);
    assert_eq!(backups(&listed, "archived_backups"), [&*oldest]);
    site.run("verify").await?;
    site.run("follow --once").await?;
    refused(site.run(&format!("verify --backup {oldest}")).await, "STORE_FAILED", 1);

    let log = store.names("/log/");
    let pruned = site.run("prune --keep-days 0 --keep-last 1").await?;
    assert_eq!(backups(&pruned, "expired_backups"), [middle]);
    assert_eq!(store.names("/log/"), log);

    // An older backup is never chosen silently.
    store.bucket().archived = vec![newest];
    refused(site.run("verify").await, "STORE_FAILED", 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn every_request_survives_a_fault() -> Result<()> {
    let (cluster, store, site) = start("bucket-faults").await?;
    for fault in [Fault::Busy, Fault::LostResponse, Fault::CutBody, Fault::DamagedRequest] {
        store.bucket().objects.clear();
        store.bucket().fault = Some(fault);
        site.create().await.with_context(|| format!("{fault:?}"))?;
        let written = deposit(&cluster).await?;
        site.run("follow --once").await.with_context(|| format!("{fault:?}"))?;
        let verified = site.run("verify --decrypt-with backup.key").await?;
        assert!(verified["archive_last_index"].as_u64() >= Some(written), "{fault:?}");
        // The probe includes a multipart upload.
        assert_eq!(site.store_findings().await?, ["STORE_UNPROTECTED"], "{fault:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_listing_is_read_to_its_end_or_reported() -> Result<()> {
    let (cluster, store, site) = start("bucket-listings").await?;
    let names = [site.create().await?, back_up_and_archive(&cluster, &site).await?];
    let verified = site.run("verify").await?;
    store.bucket().listing = Listing::IgnoresVersion2;
    assert_eq!(backups(&site.run("list").await?, "backups"), names);
    assert_eq!(site.run("verify").await?, verified);
    for listing in [Listing::IgnoresCursor, Listing::WebPage, Listing::RefusesVersion2] {
        store.bucket().listing = listing;
        refused(site.run("list").await, "STORE_FAILED", 1);
    }
    site.add_setting("list_version = 1")?;
    assert_eq!(site.run("verify").await?, verified);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_clock_neither_expires_a_backup_nor_fails_a_restore_test() -> Result<()> {
    let (_cluster, store, site) = start("bucket-clock").await?;
    for days in [-60, 0, 0, 60] {
        store.bucket().clock_error = Duration::days(days);
        site.create().await?;
    }
    assert_eq!(site.run("prune --keep-last 1").await?["kept_backups"], 4);
    for days in [60, -60] {
        store.bucket().clock_error = Duration::days(days);
        site.run("follow --once").await?;
        let tested = site.run("test-restore --decrypt-with backup.key").await?;
        let until_s = tested["complete_until_ms"].as_i64().context("a time")? / 1_000;
        assert!(until_s.abs_diff(OffsetDateTime::now_utc().unix_timestamp()) < 900, "{tested}");
    }
    // A backup still expires when all clocks agree. `retention.rs` tests the other two clocks.
    assert_eq!(site.run("prune --keep-last 1 --keep-days 0").await?["kept_backups"], 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_names_what_is_wrong_with_a_bucket() -> Result<()> {
    let (_cluster, store, site) = start("bucket-doctor").await?;
    assert_eq!(site.store_findings().await?, ["STORE_EMPTY", "STORE_UNPROTECTED"]);
    assert_eq!(store.names(""), [""; 0]);
    store.bucket().listing = Listing::IgnoresCursor;
    assert_eq!(site.store_findings().await?, ["STORE_UNUSABLE"], "even if the bucket is empty");
    store.bucket().listing = Listing::Version2;
    store.bucket().refuses_md5 = true;
    assert_eq!(site.store_findings().await?, ["STORE_UNUSABLE"]);
    site.add_setting("checksum = 'sha256'")?;
    site.create().await?;

    store.bucket().locked = vec![String::new()];
    store.bucket().clock_error = Duration::days(-2);
    assert_eq!(site.store_findings().await?, ["STORE_CLOCK_OFFSET"]);
    store.bucket().locked.clear();
    store.bucket().clock_error = Duration::ZERO;
    assert_eq!(store.names("/probes/").len(), 2);
    site.run("prune").await?;
    assert_eq!(store.names("/probes/").len(), 0);

    store.bucket().has_versioning = true;
    assert_eq!(site.store_findings().await?, [""; 0]);
    store.bucket().denied_method = "DELETE";
    let record = store.names("backup.record").pop().context("a backup")?;
    store.bucket().objects.get_mut(&record).context("a record")?.0[2] ^= 1;
    let codes = ["STORE_BACKUP_INVALID", "STORE_EMPTY", "STORE_CANNOT_DELETE"];
    assert_eq!(site.store_findings().await?, codes);
    fs::write(site.path("s3.env"), "")?;
    assert_eq!(site.store_findings().await?, ["STORE_FILE_INVALID"]);
    Ok(())
}

/// Puts the files of a folder into the bucket, as if they were copied there at the time `copied`.
fn fill(store: &MockStore, root: &Path, folder: &Path, copied: OffsetDateTime) -> Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            fill(store, root, &path, copied)?;
        } else {
            let name = path.strip_prefix(root)?.display().to_string();
            store.bucket().objects.insert(name, (fs::read(&path)?, copied));
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_bucket_of_a_release_is_verified_and_restored() -> Result<()> {
    let plan = scratch::plan("bucket-released", Layout::SingleNode, |_| {})?;
    let store = MockStore::start().await?;
    let site = Site::on_mock(&plan, &store.endpoint).await?;
    let expected: Value = serde_json::from_slice(&fs::read(site.path("expected.json"))?)?;
    let (verified, restored) = (&expected["verify"], &expected["test_restore"]);
    let until_s = verified["complete_until_ms"].as_i64().context("a time")? / 1_000;
    let copied = OffsetDateTime::from_unix_timestamp(until_s)? + Duration::DAY;
    fill(&store, &site.path("objects"), &site.path("objects"), copied)?;
    let text = format!(
        "endpoint = {:?}\nallow_http = true\nbucket = 'b'\ncluster_id = {}\n\
         peer_ca = 'peer-ca.pem'\ncredentials_file = 's3.env'\n",
        store.endpoint, verified["cluster_id"]
    );
    fs::write(site.path("store.toml"), text)?;

    assert_eq!(site.run("list").await?["backups"], expected["list"]["backups"]);
    let found = site.run("verify --decrypt-with backup.key").await?;
    for key in ["backup", "archive_last_index", "archive_segments", "complete_until_ms"] {
        assert_eq!(found[key], verified[key], "{key}");
    }
    fs::copy(plan.config_paths().next().context("a node")?, site.path("node.toml"))?;
    let restore = "restore --decrypt-with backup.key --node-config node.toml --to-position";
    let found = site.run(&format!("{restore} {}", restored["log_index"])).await?;
    assert_eq!(found["state_digest"], restored["state_digest"]);
    // The release's single head record still proves the archive's end.
    let last = format!("{}.record", restored["log_index"]);
    store.bucket().objects.retain(|name, _| !name.ends_with(&last));
    refused(site.run("verify").await, "ARCHIVE_GAP", 7);
    Ok(())
}
