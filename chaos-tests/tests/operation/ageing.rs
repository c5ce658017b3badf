//! A node's disk and memory stay bounded across restarts and under a flood of refused requests.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection, find_binary};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{Market, bank_of};
use registry_chaos_tests::wait::eventually;
use registry_chaos_tests::{beijing, scratch};
use registry_client::proto::cash_service_client::CashServiceClient;
use registry_client::proto::settle_trades_reply::Outcome;
use registry_client::proto::settlement_service_client::SettlementServiceClient;
use registry_client::proto::{RequestWithdrawalRequest, SettleTradeRequest, Trade};
use registry_pki as pki;
use registry_pki::Role;
use tonic::{Code, Status};

use super::DEADLINE;

const NODE: u64 = 11;
const DATE: &str = "2021-12-13";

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

/// Starts one node whose limits on stored responses and on memory are tiny.
async fn limited_node(name: &str) -> anyhow::Result<Cluster> {
    let plan = scratch::plan(name, Layout::SingleNode, RaftSection::keep_leader)?;
    let node = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
    let wrapper = plan.work_dir().join("start-node");
    let limits = "REGISTRY__LIMITS__STORED_BYTES_PER_CALLER=16384 \
                  REGISTRY__LIMITS__MEMORY_BUDGET_BYTES=1048576";
    fs::write(&wrapper, format!("#!/bin/sh\n{limits} exec '{}' \"$@\"\n", node.display()))?;
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755))?;
    Cluster::start_bootstrapped(plan.run_by(&wrapper), Duration::ZERO).await
}

/// Sends trades for a day that was never opened in one stream, and returns each refusal's code.
async fn stream_codes(
    cluster: &Cluster,
    trade: &Trade,
    ids: Vec<u64>,
) -> anyhow::Result<Vec<Code>> {
    let trade = trade.clone();
    let requests = ids.into_iter().map(move |id| SettleTradeRequest {
        request_id: format!("trade-{id}"),
        date: DATE.to_owned(),
        trade: Some(trade.clone()),
    });
    let mut client = SettlementServiceClient::new(cluster.channel("exchange-sh", NODE).await?);
    let mut replies = client.settle_trades(futures::stream::iter(requests)).await?.into_inner();
    let mut codes = Vec::new();
    while let Some(reply) = replies.message().await? {
        let Some(Outcome::Refused(refusal)) = reply.outcome else { anyhow::bail!("{reply:?}") };
        codes.push(Code::from_i32(refusal.code));
    }
    Ok(codes)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_is_answered_in_a_stream_whose_new_trades_exceed_the_limit() -> anyhow::Result<()> {
    let cluster = limited_node("stored-responses-of-a-stream").await?;
    let market = Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    let trade = market.trades(DATE, 1, 1)?.remove(0);
    let codes = |ids: Vec<u64>| stream_codes(&cluster, &trade, ids);
    let stored = codes((0..4_000).collect()).await?[0];
    assert_ne!(stored, Code::ResourceExhausted);
    let mut new_id = 4_000;
    eventually("only the new trade to be refused", DEADLINE, || {
        new_id += 1;
        let answered = codes(vec![0, new_id, 1]);
        async move { Ok((answered.await? == [stored, Code::ResourceExhausted, stored]).then_some(())) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flood_of_refused_requests_stops_only_its_caller() -> anyhow::Result<()> {
    let mut cluster = limited_node("stored-responses").await?;
    Market::set_up(&cluster.officers()?, 2, 100, 0).await?;
    for firm in ["1", "2"] {
        pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, firm)?;
    }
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
    cluster.await_alarm_text(NODE, "the stored responses of firm/1 ").await?;

    // Nobody writes for a month, so ledger time stands still.
    cluster.restart_at(beijing::now().0 + 32 * 24 * 3_600_000).await?;
    eventually("the firm's responses to expire", DEADLINE, || async {
        Ok((refusal(&cluster, 1, sent).await?.code() == first.code()).then_some(()))
    })
    .await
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
