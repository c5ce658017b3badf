//! Encrypted backups of real nodes in SeaweedFS. `make test-offsite` starts that server and runs
//! these tests. The tests of `split` and `strict_buckets` need no server.

mod mock;
mod relay;
mod site;
mod split;
mod strict_buckets;

use std::fs;
use std::process::Stdio;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, Layout, signal};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{self, Market, open_day};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::{SubmitOptions, hex};
use tokio::time::timeout;

use self::relay::Relay;
use self::site::{Site, refused};
use super::{DEADLINE, RTT};

async fn start(name: &str) -> Result<Cluster> {
    start_as(name, Layout::SingleCity).await
}

async fn start_as(name: &str, layout: Layout) -> Result<Cluster> {
    let plan = scratch::plan(name, layout, |_| {})?.with_metrics()?;
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    Ok(cluster)
}

/// Makes a deposit, and returns its log index once every node has applied it.
async fn deposit(cluster: &Cluster) -> Result<u64> {
    let request = market::payment("", 1, "12.34");
    let reply = cluster.bank_of(1)?.deposit(request).await?;
    cluster.agreed_state(DEADLINE).await?;
    Ok(reply.stamp.context("a stamp")?.log_index)
}

/// Takes a backup, and archives three deposits in separate segments. Returns the backup's name.
async fn back_up_and_archive(cluster: &Cluster, site: &Site) -> Result<String> {
    let backup = site.create().await?;
    for _ in 0..3 {
        deposit(cluster).await?;
        site.run("follow --once").await?;
    }
    Ok(backup)
}

async fn await_alarm(cluster: &Cluster, is_active: bool) -> Result<()> {
    eventually("all nodes to agree on BACKUP_UNVERIFIED", DEADLINE, || async {
        let statuses = cluster.all_statuses().await?;
        let mut alarms = statuses.iter().map(|status| &status.alarm_list);
        let agree =
            alarms.all(|of| of.iter().any(|alarm| alarm.code == "BACKUP_UNVERIFIED") == is_active);
        Ok(agree.then_some(()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SeaweedFS: make test-offsite"]
async fn a_lost_cluster_is_restored_from_the_store_to_the_same_digest() -> Result<()> {
    let mut cluster = start("offsite-restore").await?;
    let site = Site::new(&cluster, &[]).await?;
    refused(site.run("follow --once").await, "NO_BACKUP", 1);
    let backup = back_up_and_archive(&cluster, &site).await?;
    let state = cluster.agreed_state(DEADLINE).await?;
    site.run("follow --once").await?;

    assert_eq!(site.store_findings().await?, ["STORE_UNPROTECTED"]);
    site.add_setting("checksum = 'sha256'")?;
    assert_eq!(site.store_findings().await?, ["STORE_UNPROTECTED"]);

    // The standard tool decrypts an object with either key.
    fs::write(site.path("object"), site.get(&format!("backups/{backup}/CURRENT.age")).await?)?;
    for key in ["a.key", "b.key"] {
        assert!(site.tool("age", &["-d", "-i", key, "object"]).await?.starts_with(b"MANIFEST-"));
    }
    refused(site.run("verify --decrypt-with c.key").await, "WRONG_KEY", 1);
    refused(site.run("test-restore --decrypt-with c.key").await, "WRONG_KEY", 1);
    await_alarm(&cluster, true).await?;
    let node = cluster.node_ids()[0];
    assert_eq!(cluster.metrics(node).await?["restore_test_age_seconds"], -1.0);
    let tested = site.run("test-restore --decrypt-with a.key").await?;
    assert!(tested["entries_applied"].as_u64() >= Some(3), "{tested}");
    await_alarm(&cluster, false).await?;
    let metrics = cluster.metrics(node).await?;
    assert!(metrics["verified_backup_age_seconds"] > metrics["restore_test_age_seconds"]);
    assert!(metrics["restore_test_age_seconds"] >= 0.0);
    let listed = &site.run("list").await?["backups"][0];
    assert_eq!(listed["taken_at_ms"], cluster.leader().await?.verified_backup_at_ms);
    refused(site.run("test-restore --decrypt-with a.key --max-age 1ms").await, "ARCHIVE_GAP", 7);

    cluster.stop_all().await?;
    assert_eq!(site.run("verify").await?["decrypted"], false);
    let plan = scratch::plan("offsite-restored", Layout::SingleCity, |_| {})?.of_cluster("new")?;
    let config = plan.config_paths().next().context("a node")?;
    fs::copy(config, site.path("node.toml"))?;
    let restore = "restore --decrypt-with b.key --node-config node.toml";
    let later = site.run(&format!("{restore} --expect-until 2999-01-01T00:00:00Z")).await;
    refused(later, "ARCHIVE_GAP", 7);
    let end = format!("--expect-until 2021-12-16T00:00:00Z --to-position {}", state.log_index);
    let restored = site.run(&format!("{restore} {end}")).await?;
    assert_eq!(restored["state_digest"], hex(&state.digest), "{restored}");
    let names = fs::read_dir(site.path(""))?.flatten().map(|entry| entry.file_name());
    let left: Vec<_> = names.filter(|name| name.to_string_lossy().contains("restore")).collect();
    assert!(left.is_empty(), "decrypted files were left in {left:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SeaweedFS: make test-offsite"]
async fn changed_moved_and_missing_objects_are_detected() -> Result<()> {
    let cluster = start("offsite-changed").await?;
    let site = Site::new(&cluster, &["-pq"]).await?;
    let backup = back_up_and_archive(&cluster, &site).await?;
    let intact = site.run("verify --decrypt-with a.key").await?;
    let (heads, log): (Vec<_>, Vec<_>) =
        site.first_page("log/").await?.into_iter().partition(|name| name.contains(".head."));
    let [data, record, _, middle, last_data, last] = &log[..] else { panic!("{log:?}") };
    let verify_with = async |name: &str, bytes: Option<Vec<u8>>| {
        let original = site.get(name).await?;
        match bytes {
            Some(bytes) => site.put(name, &bytes).await?,
            None => site.delete(name).await?,
        }
        let outcome = site.run("verify --decrypt-with a.key").await;
        site.put(name, &original).await?;
        outcome
    };
    // The public key is enough to encrypt the same content again, which is a valid age file.
    fs::write(site.path("object"), site.get(data).await?)?;
    site.tool("age", &["-d", "-i", "a.key", "-o", "plain", "object"]).await?;
    let encrypted_again = site.tool("age", &["-e", "-i", "a.key", "-i", "b.key", "plain"]).await?;
    let complete = format!("backups/{backup}/backup.record");
    let edited = String::from_utf8(site.get(&complete).await?)?;
    let edited = edited.replace("\"last_index\":", "\"last_index\":1").into_bytes();
    for (name, bytes) in [
        (data, Some(encrypted_again)),
        (data, Some(site.get(last_data).await?)),
        (data, None),
        (record, Some(site.get(middle).await?)),
        (&complete, Some(edited)),
        (&format!("backups/{backup}/CURRENT.age"), Some(Vec::new())),
    ] {
        refused(verify_with(name, bytes).await, "BACKUP_BROKEN", 7);
    }
    for name in [record, middle, last] {
        refused(verify_with(name, None).await, "ARCHIVE_GAP", 7);
    }
    // Without the heads too, the archive is merely shorter, and the signed time shows that.
    for head in &heads {
        site.delete(head).await?;
    }
    let shorter = verify_with(last, None).await?;
    assert!(shorter["complete_until_ms"].as_i64() < intact["complete_until_ms"].as_i64());

    fs::write(site.path("s3.env"), "AWS_ACCESS_KEY_ID=registry\nAWS_SECRET_ACCESS_KEY=wrong\n")?;
    refused(site.run("list").await, "STORE_FAILED", 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SeaweedFS: make test-offsite"]
async fn an_interrupted_upload_is_no_backup_and_archiving_outlasts_an_outage() -> Result<()> {
    let cluster = start("offsite-interrupted").await?;
    let site = Site::new(&cluster, &[]).await?;
    let mut relay = Relay::start(&site.endpoint).await?;
    site.use_endpoint(&relay.endpoint)?;
    let statuses = cluster.all_statuses().await?;
    let on_node = |node: usize| format!("create --node {}", statuses[node].node_name);

    // Every file is stored, but the connection fails at the record.
    relay.cut_at.send_replace(Some("backup.record"));
    refused(site.run(&format!("{} --timeout 5", on_node(0))).await, "STORE_FAILED", 1);
    assert_eq!(cluster.metrics(statuses[0].node_id).await?["backup_age_seconds"], -1.0);
    relay.cut_at.send_replace(Some("backup.manifest.age"));
    let cuts = *relay.cuts.borrow();
    let mut killed = site.command(&on_node(1))?.spawn()?;
    timeout(DEADLINE, relay.cuts.wait_for(|now| *now > cuts)).await??;
    killed.kill().await?;
    relay.cut_at.send_replace(None);
    let listed = site.run("list").await?;
    assert_eq!(listed["backups"], serde_json::json!([]));
    assert_eq!(listed["incomplete_uploads"].as_array().map(Vec::len), Some(2), "{listed}");
    refused(site.run("verify").await, "NO_BACKUP", 1);
    // The failed command has released its node.
    site.run(&on_node(0)).await?;

    relay.cut_at.send_replace(Some(".age"));
    let mut follow = site.command("follow --timeout 3")?;
    let mut following = follow.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let written = deposit(&cluster).await?;
    let mut notes = tokio::io::BufReader::new(following.stderr.take().context("piped")?);
    let mut note = String::new();
    timeout(DEADLINE, tokio::io::AsyncBufReadExt::read_line(&mut notes, &mut note)).await??;
    assert!(note.contains("archiving is interrupted"), "{note}");
    relay.cut_at.send_replace(None);
    eventually("the deposit to be archived", DEADLINE, || async {
        let verified = site.run("verify").await?;
        Ok((verified["archive_last_index"].as_u64() >= Some(written)).then_some(()))
    })
    .await?;
    signal(following.id().context("running")?, "TERM")?;
    assert!(following.wait_with_output().await?.status.success());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SeaweedFS: make test-offsite"]
async fn retention_reads_all_pages_and_keeps_the_last_good_backup_with_its_log() -> Result<()> {
    let cluster = start("offsite-retention").await?;
    let site = Site::new(&cluster, &[]).await?;
    let oldest = back_up_and_archive(&cluster, &site).await?;
    // Leftovers of failed uploads push every segment's record to the second page of the listing.
    let first = site.first_page("log/").await?.into_iter().find(|name| name.contains(".age"));
    let first = first.context("a segment")?;
    let stem = first.split_once('.').context("a suffix")?.0;
    site.put(&format!("{stem}.0[1-1001].age"), b"left over").await?;
    assert!(site.first_page("log/").await?.last().is_some_and(|name| name.starts_with(stem)));
    assert_eq!(site.run("verify").await?["archive_segments"], 3);
    site.add_setting("list_version = 1")?;
    assert_eq!(site.run("verify").await?["archive_segments"], 3);
    site.use_endpoint(&site.endpoint)?;

    let tested = back_up_and_archive(&cluster, &site).await?;
    site.run("test-restore --decrypt-with a.key").await?;
    let newest = back_up_and_archive(&cluster, &site).await?;
    let names = async || {
        let listed = site.run("list").await?["backups"].take();
        let names = listed.as_array().into_iter().flatten().map(|of| of["backup"].clone());
        anyhow::Ok(names.collect::<Vec<_>>())
    };
    let prune = "prune --keep-days 0 --keep-last 1";
    assert_eq!(
        site.run(&format!("{prune} --dry-run")).await?["expired_backups"][0]["backup"],
        oldest
    );
    for damaged in [&tested, &newest] {
        let name = format!("backups/{damaged}/CURRENT.age");
        let original = site.get(&name).await?;
        site.delete(&name).await?;
        refused(site.run(prune).await, "BACKUP_BROKEN", 7);
        site.put(&name, &original).await?;
    }
    assert_eq!(names().await?, [&*oldest, &*tested, &*newest]);
    assert!(site.run(prune).await?["expired_segments"].as_u64() > Some(1_001));
    assert_eq!(names().await?, [&*tested, &*newest]);
    assert_eq!(site.first_page(&format!("backups/{oldest}/")).await?, [""; 0]);
    assert!(site.first_page("log/").await?.iter().all(|name| !name.starts_with(stem)));
    let restored =
        site.run(&format!("test-restore --decrypt-with a.key --backup {tested}")).await?;
    assert!(restored["entries_applied"].as_u64() >= Some(6), "{restored}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SeaweedFS: make test-offsite"]
async fn a_new_backup_restarts_the_archive_after_a_purge_and_after_a_failover() -> Result<()> {
    const DATE: &str = "2021-12-16";
    let plan = scratch::plan("offsite-failover", Layout::DualCity, |raft| {
        raft.snapshot_log_bytes = Some(256 << 10);
        raft.snapshot_keep_entries = Some(16);
    })?;
    let mut cluster = Cluster::start(plan, RTT).await?;
    cluster.registryctl("operator-1", ["cluster", "bootstrap", "--recovery-city", "wuhan"]).await?;
    let market = Market::set_up(&cluster.officers()?, 20, 10_000_000, 1_000_000_000_000).await?;
    let exchange = cluster.exchange()?;
    let site = Site::new(&cluster, &[]).await?;
    let before_gap = site.create().await?;
    let archived = site.run("follow --once").await?["next_log_index"].as_u64();
    cluster.registry()?.open_day(open_day(DATE)).await?;
    let day = ExchangeDay::new(DATE, market.trades(DATE, 1, 12_000)?)?;
    for (first_chunk, chunk) in (1..).zip(day.chunks(200)) {
        let options = SubmitOptions { first_chunk, ..Default::default() };
        exchange.submit_trades(DATE, vec![chunk], &options, |_| {}).await?;
    }
    eventually("every node to purge the next entry", DEADLINE, || async {
        let statuses = cluster.all_statuses().await?;
        Ok(statuses.iter().all(|of| Some(of.purged_log_index) > archived).then_some(()))
    })
    .await?;
    refused(site.run("follow --once").await, "ARCHIVE_GAP", 7);
    back_up_and_archive(&cluster, &site).await?;
    site.run("test-restore --decrypt-with a.key").await?;
    refused(site.run(&format!("verify --backup {before_gap}")).await, "ARCHIVE_GAP", 7);

    super::lose(&mut cluster, "shanghai")?;
    super::recover(&cluster, "shanghai", &[]).await?;
    refused(site.run("follow --once").await, "ARCHIVE_ENDED", 3);
    site.create().await?;
    site.run("follow --once").await?;
    assert_eq!(site.run("verify --decrypt-with a.key").await?["recovery_epoch"], 1);
    Ok(())
}
