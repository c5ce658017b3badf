//! Statements of finished days come from the statement index, in pages if requested. A node that
//! resumes after a pause keeps its clients' connections.

use std::fs;
use std::path::Path;
use std::time::Duration;

use prost::Message as _;
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::ReadClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    ControlledCommand, GetOverviewRequest, GetStatementRequest, GetTradeHistoryRequest,
    ProposeRequest, ReserveUse, Trade,
};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::reason;
use super::scene::Scene;

const DAYS: [&str; 2] = ["2021-12-16", "2021-12-17"];
const DEADLINE: Duration = Duration::from_secs(90);
/// The log message of a node that has read a damaged file.
const UNUSABLE: &str = "a file of the statement index is unusable";

async fn start(name: &str, layout: Layout) -> anyhow::Result<Scene> {
    Scene::start_empty(scratch::plan(name, layout, |_| {})?, Duration::ZERO).await
}

/// Reads firm 1's statement of the first day, and returns its trades and the number of pages.
async fn statement(firm: &ReadClient, page_size: u32) -> anyhow::Result<(Vec<Trade>, usize)> {
    let date = DAYS[0].to_owned();
    let mut request = GetStatementRequest { date, account_id: 1, page_size, ..Default::default() };
    let (mut trades, mut totals) = (Vec::new(), Vec::new());
    loop {
        let page = firm.get_statement(request.clone()).await?;
        trades.extend(page.lines.into_iter().filter_map(|line| line.trade));
        totals.push((page.bought_yuan, page.sold_yuan));
        request.after_sequence = page.next_after_sequence;
        if request.after_sequence == 0 {
            assert!(totals.iter().all(|each| *each == totals[0]), "{totals:?}");
            return Ok((trades, totals.len()));
        }
    }
}

async fn indexed(file: &Path) -> anyhow::Result<Vec<u8>> {
    eventually("the day to be indexed", DEADLINE, || async { Ok(fs::read(file).ok()) }).await
}

/// Settles both days. Returns the first day's trades as firm 1 sees its own, and the others.
async fn settle_days(scene: &Scene) -> anyhow::Result<(Vec<Trade>, Vec<Trade>)> {
    let market = scene.open_firms(8, 100_000).await?;
    let (registry, exchange) = (scene.year.registry(), scene.cluster.exchange()?);
    for date in DAYS {
        let day = ExchangeDay::new(date, market.trades(date, 1, 200)?)?;
        Box::pin(day.settle(registry, &exchange, 64)).await?;
    }
    let is_own = |trade: &Trade| trade.buyer_account == 1 || trade.seller_account == 1;
    let (own, others): (Vec<_>, _) = market.trades(DAYS[0], 1, 200)?.into_iter().partition(is_own);
    let own_side = |trade: Trade| match trade.buyer_account {
        1 => Trade { seller_account: 0, seller_bank: 0, ..trade },
        _ => Trade { buyer_account: 0, buyer_bank: 0, ..trade },
    };
    Ok((own.into_iter().map(own_side).collect(), others))
}

/// Damages the trades of account 1, with which the file begins. The node notices the damage only if
/// it reads those trades from the file.
fn damage(file: &Path, mut bytes: Vec<u8>) -> std::io::Result<()> {
    bytes[20] ^= 1;
    fs::write(file, bytes)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_overview_finds_proposals_about_a_finished_day_through_the_index() -> anyhow::Result<()>
{
    let scene = start("overview-index", Layout::SingleNode).await?;
    let (own, others) = settle_days(&scene).await?;
    let cluster = scene.cluster;
    let node = cluster.node_ids()[0];
    let file = cluster.data_dir(node)?.join("statements").join(DAYS[0]);
    let intact = indexed(&file).await?;
    let mut proposals = Vec::new();
    for trade in [&own[0], &others[0]] {
        let (date, document) = (DAYS[0].to_owned(), "decision 1".to_owned());
        let cover = ReserveUse { date, trade_number: trade.trade_number, document };
        let command = ControlledCommand { command: Some(Command::ReserveUse(cover)) };
        let request =
            ProposeRequest { content: command.encode_to_vec().into(), ..Default::default() };
        proposals.push(cluster.registry()?.propose(request).await?.proposal_id);
    }
    let officer = ReadClient::new(cluster.connect_to("registry-officer-1", &[node])?);
    let shown = || async {
        let request = GetOverviewRequest { account_id: 1, ..Default::default() };
        let overview = officer.get_overview(request).await?;
        anyhow::Ok(overview.proposals.iter().map(|open| open.proposal_id).collect::<Vec<_>>())
    };
    assert_eq!(shown().await?, proposals[..1]);
    damage(&file, intact)?;
    assert_eq!(shown().await?, proposals[..1]);
    assert!(cluster.log(node)?.contains(UNUSABLE), "the overview did not use the index");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_finished_day_is_indexed_paged_and_survives_damage_to_its_file() -> anyhow::Result<()> {
    let scene = start("statement-index", Layout::DualCity).await?;
    let (own, others) = settle_days(&scene).await?;
    scene.certify_firm(1)?;
    let mut cluster = scene.cluster;
    let node = cluster.node_ids()[0];
    let file = cluster.data_dir(node)?.join("statements").join(DAYS[0]);
    let intact = indexed(&file).await?;

    let firm = ReadClient::new(cluster.connect_to("firm-1", &[node])?);
    assert_eq!(statement(&firm, 0).await?, (own.clone(), 1));
    assert_eq!(statement(&firm, 7).await?, (own.clone(), own.len().div_ceil(7)));
    assert_eq!(statement(&firm, u32::try_from(own.len())?).await?.1, 1, "no empty last page");
    let too_large = GetStatementRequest {
        date: DAYS[0].to_owned(),
        account_id: 1,
        page_size: 10_001,
        ..Default::default()
    };
    assert_eq!(reason(firm.get_statement(too_large).await), "OUT_OF_RANGE");
    let history = |trade: &Trade| {
        let (date, trade_number) = (DAYS[0].to_owned(), trade.trade_number);
        firm.get_trade_history(GetTradeHistoryRequest {
            date,
            trade_number,
            account_id: 1,
            ..Default::default()
        })
    };
    assert_eq!(history(&own[0]).await?.steps.len(), 2, "accepted and delivered");
    assert_eq!(reason(history(&others[0]).await), "UNKNOWN_TRADE");

    damage(&file, intact.clone())?;
    assert_eq!(statement(&firm, 0).await?.0, own);
    assert!(cluster.log(node)?.contains(UNUSABLE));
    cluster.stop(node).await?;
    cluster.restart(node).await?;
    assert_eq!(indexed(&file).await?, intact);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn calls_that_time_out_during_a_pause_do_not_cost_the_connection() -> anyhow::Result<()> {
    let cluster = start("cancelled-calls", Layout::SingleCity).await?.cluster;
    let node = cluster.node_ids()[0];
    let mut health = HealthClient::new(cluster.channel("bank-102", node).await?);
    let mut open_stream = health.watch(HealthCheckRequest::default()).await?.into_inner();
    open_stream.message().await?;
    cluster.pause(node)?;
    let abandoned = (0..200).map(|_| {
        let mut health = health.clone();
        let call = async move { health.check(HealthCheckRequest::default()).await };
        tokio::time::timeout(Duration::from_millis(300), call)
    });
    assert!(futures::future::join_all(abandoned).await.iter().all(Result::is_err));
    // A further call that times out gives the client time to send all cancellations.
    let last = tokio::time::timeout(
        Duration::from_millis(300),
        health.check(HealthCheckRequest::default()),
    );
    assert!(last.await.is_err());
    cluster.resume(node)?;
    health.check(HealthCheckRequest::default()).await?;
    if let Ok(next) = tokio::time::timeout(Duration::from_millis(300), open_stream.message()).await
    {
        assert!(matches!(next, Ok(Some(_))), "the connection was closed: {next:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn earlier_balances_come_from_the_end_of_their_period() -> anyhow::Result<()> {
    let scene = start("period-balances", Layout::SingleNode).await?;
    let market = scene.open_firms(8, 100_000).await?;
    let cluster = &scene.cluster;
    let (registry, exchange) = (scene.year.registry(), cluster.exchange()?);
    let balances = |date: String| async move {
        let arguments = ["query", "balances", "--account", "1", "--day", &date];
        let shown = cluster.registryctl_json("registry-officer-1", &arguments).await?;
        anyhow::Ok((shown["holdings"].clone(), shown["cash"].clone()))
    };
    let weekdays = (1..=30).filter(|day| ![6, 0].contains(&(day % 7)));
    let dates = weekdays
        .map(|day| format!("2021-11-{day:02}"))
        .chain(["2021-12-01", "2021-12-02"].map(str::to_owned));
    let mut expected = Vec::new();
    for date in dates {
        let day = ExchangeDay::new(&date, market.trades(&date, 1, 20)?)?;
        Box::pin(day.settle(registry, &exchange, 64)).await?;
        expected.push((date.clone(), balances(date).await?));
    }
    assert_ne!(expected[0].1, expected[19].1);
    // A day is evicted by a later write, and the first period ends when day 21 is evicted.
    let node = cluster.node_ids()[0];
    let file = cluster.data_dir(node)?.join("statements").join("balances-before-2021-11-29");
    let intact = eventually("the period's file", DEADLINE, || async {
        cluster
            .registryctl_json("registry-officer-1", &["day", "open", "--date", "2021-12-01"])
            .await
            .ok();
        Ok(fs::read(&file).ok())
    });
    let intact = intact.await?;
    for (date, had) in [0, 7, 19, 20].map(|at| &expected[at]) {
        assert_eq!(balances(date.clone()).await?, *had, "{date}");
    }
    fs::write(&file, [&[!intact[0]], &intact[1..]].concat())?;
    assert_eq!(balances(expected[7].0.clone()).await?, expected[7].1);
    assert!(cluster.log(node)?.contains(UNUSABLE), "the query did not use the period's file");
    Ok(())
}
