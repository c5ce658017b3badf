//! An error that all clocks share stays out of the ledger, unless two operators accept it.

use anyhow::{Context as _, Result, ensure};
use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::{Cluster, Layout, TimeSource};
use registry_chaos_tests::market::{credit_code, new_firm};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::{DEADLINE, RTT};

const HOUR_MS: i64 = 3_600_000;
/// Longer than any certificate is valid.
const DECADES_MS: i64 = 20 * 365 * 24 * HOUR_MS;

/// Waits until the alarm is raised on every node, or on no node.
async fn alarm_becomes(cluster: &Cluster, code: &str, is_raised: bool) -> Result<()> {
    let found = eventually(code, DEADLINE, || async {
        for status in cluster.all_statuses().await? {
            let has_alarm = status.alarm_list.iter().any(|alarm| alarm.code == code);
            ensure!(has_alarm == is_raised, "{}: {:?}", status.node_name, status.alarms);
        }
        Ok(Some(()))
    });
    cluster.with_logs(found.await)
}

/// Makes a write, and returns how far its ledger time is ahead of the true time, in whole hours.
async fn hours_ahead(cluster: &Cluster, firm: u64) -> Result<i64> {
    let stamp = cluster.registry()?.open_account(new_firm(firm)).await?.stamp.unwrap_or_default();
    Ok((stamp.ledger_time_ms - beijing::now().0 + HOUR_MS / 2).div_euclid(HOUR_MS))
}

async fn accept(cluster: &Cluster, operator: &str, error_ms: i64) -> Result<String> {
    let now = OffsetDateTime::from_unix_timestamp((beijing::now().0 + error_ms) / 1_000)?;
    let arguments = ["cluster", "accept-time", "--now", &now.format(&Rfc3339)?];
    cluster.registryctl(operator, arguments).await
}

async fn time_is_stored(cluster: &Cluster) -> Result<()> {
    for id in cluster.node_ids() {
        let file = cluster.data_dir(id)?.join("clock");
        eventually("the stored time", DEADLINE, || async { Ok(file.exists().then_some(())) })
            .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_step_of_all_clocks_enters_the_ledger_only_if_two_operators_accept_it() -> Result<()> {
    let source = TimeSource::new(&scratch::folder("clock-step-source")?)?;
    let plan = scratch::plan("clock-step", Layout::SingleCity, |_| {})?.run_by(&source.node);
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    time_is_stored(&cluster).await?;

    source.step_to(DECADES_MS)?;
    alarm_becomes(&cluster, "CLOCK_STEPPED", true).await?;
    assert_eq!(hours_ahead(&cluster, 101).await?, 0);
    cluster.restart_at(None).await?;
    assert_eq!(hours_ahead(&cluster, 102).await?, 0, "after a restart of all nodes");
    source.step_to(0)?;
    alarm_becomes(&cluster, "CLOCK_STEPPED", false).await?;

    source.step_to(2 * HOUR_MS)?;
    assert!(accept(&cluster, "operator-2", 0).await.is_err(), "the clocks show another time");
    accept(&cluster, "operator-1", 2 * HOUR_MS).await?;
    assert_eq!(hours_ahead(&cluster, 103).await?, 0, "one operator is not enough");
    accept(&cluster, "operator-2", 2 * HOUR_MS).await?;
    cluster.restart_at(None).await?;
    assert_eq!(hours_ahead(&cluster, 104).await?, 2, "the accepted time survives a restart");

    // The operators were wrong, and now accept the true time.
    source.step_to(0)?;
    accept(&cluster, "operator-1", 0).await?;
    accept(&cluster, "operator-2", 0).await?;
    alarm_becomes(&cluster, "LEDGER_TIME_AHEAD", true).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_that_cannot_persist_an_accepted_time_keep_holding_and_the_command_fails()
-> Result<()> {
    let source = TimeSource::new(&scratch::folder("clock-unwritten-source")?)?;
    let plan = scratch::plan("clock-unwritten", Layout::SingleCity, |_| {})?.run_by(&source.node);
    let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    time_is_stored(&cluster).await?;
    // A folder with the name of the temporary file makes the write fail.
    let mut obstacles = Vec::new();
    for id in cluster.node_ids().into_iter().skip(1) {
        let obstacle = cluster.data_dir(id)?.join("clock.new");
        std::fs::create_dir(&obstacle)?;
        obstacles.push(obstacle);
    }

    source.step_to(2 * HOUR_MS)?;
    accept(&cluster, "operator-1", 2 * HOUR_MS).await?;
    let failed = accept(&cluster, "operator-2", 2 * HOUR_MS).await.expect_err("two nodes fail");
    assert!(failed.to_string().contains("may still distrust their clocks"), "{failed}");
    assert_eq!(hours_ahead(&cluster, 101).await?, 0);

    obstacles.iter().try_for_each(std::fs::remove_dir)?;
    accept(&cluster, "operator-1", 2 * HOUR_MS).await?;
    accept(&cluster, "operator-2", 2 * HOUR_MS).await?;
    assert_eq!(hours_ahead(&cluster, 102).await?, 2);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn two_officers_set_ledger_time_back_and_no_write_is_lost() -> Result<()> {
    const OFFICERS: [&str; 2] = ["registry-officer-1", "registry-officer-2"];
    const ERROR_MS: i64 = 300 * 24 * HOUR_MS;
    let source = TimeSource::new(&scratch::folder("time-setback-source")?)?;
    let plan = scratch::plan("time-setback", Layout::SingleCity, |_| {})?.run_by(&source.node);
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    time_is_stored(&cluster).await?;
    let uscc = credit_code(101);
    let write = ["--request-id", "once", "account", "open", "--uscc", &uscc, "--name", "Firm"];
    for error_ms in [ERROR_MS, 0] {
        source.step_to(error_ms)?;
        accept(&cluster, "operator-1", error_ms).await?;
        accept(&cluster, "operator-2", error_ms).await?;
        cluster.registryctl(OFFICERS[0], write).await?;
    }
    alarm_becomes(&cluster, "LEDGER_TIME_AHEAD", true).await?;

    let now = OffsetDateTime::now_utc().format(&Rfc3339)?;
    let set_back = ["cluster", "set-time-back", "--now", &now, "--document", "incident"];
    assert!(cluster.registryctl("operator-1", set_back).await.is_err(), "only officers may");
    let stale = ["cluster", "set-time-back", "--now", "2021-07-16T09:30:00Z", "--document", "old"];
    let effects = cluster.registryctl(OFFICERS[0], stale).await?;
    ensure!(effects.contains("state the current time"), "{effects}");
    cluster.by_two(OFFICERS, &set_back).await?;
    alarm_becomes(&cluster, "LEDGER_TIME_AHEAD", false).await?;
    cluster.restart_at(None).await?;
    assert_eq!(hours_ahead(&cluster, 102).await?, 0);
    cluster.registryctl(OFFICERS[0], write).await.context("a retry is still recognized")?;
    cluster.agreed_state(DEADLINE).await?;
    cluster.registryctl("auditor-1", ["audit"]).await?;
    let report = cluster.registryctl("auditor-1", ["exceptions", "--output", "json"]).await?;
    ensure!(report.contains("ledger time was set back"), "{report}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_downtime_blocks_writes_until_two_operators_confirm_the_time() -> Result<()> {
    let plan = scratch::plan("clock-guard", Layout::SingleNode, |raft| {
        // The demo's files turn the guard off, so remove the key to get the node's default.
        raft.clock_downtime_limit_ms = None;
    })?;
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    time_is_stored(&cluster).await?;
    cluster.restart_at(beijing::now().0 + 8 * HOUR_MS).await?;
    alarm_becomes(&cluster, "CLOCK_UNCONFIRMED", true).await?;
    cluster.leader().await?;
    let write = ["--timeout", "1", "bank", "open", "--bank", "101", "--name", "Bank"];
    let refused = cluster.registryctl("registry-officer-1", write).await.expect_err("blocked");
    assert!(refused.to_string().contains("leader"), "{refused}");

    accept(&cluster, "operator-1", 8 * HOUR_MS).await?;
    accept(&cluster, "operator-2", 8 * HOUR_MS).await?;
    assert_eq!(hours_ahead(&cluster, 101).await?, 8);
    Ok(())
}
