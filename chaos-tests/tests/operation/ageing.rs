//! A node's disk and memory stay bounded across restarts and under a flood of refused requests.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection, find_binary};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{Market, bank_of};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::RequestWithdrawalRequest;
use registry_client::proto::cash_service_client::CashServiceClient;
use tonic::{Code, Status};

use super::DEADLINE;

const NODE: u64 = 11;

/// Requests a withdrawal that the ledger refuses, and returns the error.
async fn refusal(cluster: &Cluster, firm: u64, id: u64) -> anyhow::Result<Status> {
    let mut client = CashServiceClient::new(cluster.channel(&format!("firm-{firm}"), NODE).await?);
    let request = RequestWithdrawalRequest {
        request_id: format!("withdrawal-{id}"),
        account_id: firm,
        bank_id: bank_of(firm),
        amount_yuan: "900000000.00".to_owned(),
    };
    Ok(client.request_withdrawal(request).await.expect_err("the firm has too little money"))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flood_of_refused_requests_stops_only_its_caller() -> anyhow::Result<()> {
    let plan = scratch::plan("stored-responses", Layout::SingleNode, RaftSection::keep_leader)?;
    let node = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
    let wrapper = plan.work_dir().join("start-node");
    let limits = "REGISTRY__LIMITS__STORED_BYTES_PER_CALLER=16384 \
                  REGISTRY__LIMITS__MEMORY_BUDGET_BYTES=1048576";
    fs::write(&wrapper, format!("#!/bin/sh\n{limits} exec '{}' \"$@\"\n", node.display()))?;
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755))?;
    let mut cluster = Cluster::start_bootstrapped(plan.run_by(&wrapper), Duration::ZERO).await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    cluster.await_alarm(NODE, "MEMORY_HIGH").await?;

    let first = refusal(&cluster, 1, 0).await?;
    let mut sent = 1;
    while refusal(&cluster, 1, sent).await?.code() == first.code() {
        sent += 1;
        assert!(sent < 20_000, "the firm was never stopped");
    }
    assert!(sent > 50, "16 KiB hold more than {sent} refusals");
    cluster.stop(NODE).await?;
    cluster.restart(NODE).await?;
    eventually("another firm's request to reach the ledger", DEADLINE, || async {
        Ok((refusal(&cluster, 2, 0).await?.code() == first.code()).then_some(()))
    })
    .await?;
    let stopped = refusal(&cluster, 1, sent).await?;
    assert_eq!(stopped.code(), Code::ResourceExhausted, "{stopped}");
    assert!(stopped.message().contains("limit of 16 KiB"), "{stopped}");
    eventually("a retry to get its stored response", DEADLINE, || async {
        Ok((refusal(&cluster, 1, 0).await?.details() == first.details()).then_some(()))
    })
    .await?;
    cluster.await_alarm_text(NODE, "the stored responses of firm/1 ").await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_of_earlier_processes_counts_towards_a_snapshot() -> anyhow::Result<()> {
    // Each day's trades take about 100 kB of log.
    let every_few_days = |raft: &mut RaftSection| raft.snapshot_log_bytes = Some(256 << 10);
    let plan = scratch::plan("snapshot-across-restarts", Layout::SingleNode, every_few_days)?;
    let mut cluster = Cluster::start_bootstrapped(plan, Duration::ZERO).await?;
    let market = Market::set_up(&cluster.officers()?, 8, 1_000_000, 1_000_000_000).await?;
    for date in (13..=17).chain(20..=24).map(|day| format!("2021-12-{day}")) {
        let day = ExchangeDay::new(&date, market.trades(&date, 1, 2_000)?)?;
        Box::pin(day.settle(&cluster.registry()?, &cluster.exchange()?, 512)).await?;
        cluster.stop(NODE).await?;
        cluster.restart(NODE).await?;
    }
    eventually("a snapshot", DEADLINE, || async {
        Ok((cluster.status(NODE).await?.snapshot_log_index > 0).then_some(()))
    })
    .await
}
