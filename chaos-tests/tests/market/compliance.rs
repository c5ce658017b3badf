//! Many firms surrender on six nodes while a settlement day is delivered and the leader dies.

use std::collections::BTreeMap;
use std::future::Future;
use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _};
use registry_audit::audit_node;
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{INSTRUMENT, credit_code};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_chaos_tests::year::YearEnd;
use registry_client::proto::{Consistency, DeclineSurrenderRequest, ListComplianceRequest};

use super::scene::{HUBEI, RTT, SHANGHAI, Scene};

const DATE: &str = "2021-12-16";
const YEAR: u32 = 2020;
const FIRMS: u64 = 40;
const TRADES: u64 = 4_000;
const CHUNK_TRADES: usize = 500;
/// The number of concurrent calls.
const CALLERS: usize = 16;
/// Long enough for an election, or for a node to catch up.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The leader is killed as soon as this many applications exist.
const APPLICATIONS_BEFORE_KILL: u32 = 8;
const CCER: &str = "CCER";

/// Odd firms are Hubei's.
fn province_of(firm: u64) -> u32 {
    if firm % 2 == 1 { HUBEI } else { SHANGHAI }
}

/// What a firm emitted.
fn emitted(firm: u64) -> i64 {
    40_000 + firm.cast_signed()
}

/// What a firm surrenders in allowances, and in reductions: all, half, or
/// nothing that its province approves.
fn surrenders(firm: u64) -> (i64, i64) {
    match firm % 5 {
        0 => (emitted(firm) / 2, 0),
        1 => (emitted(firm) - emitted(firm) / 20, emitted(firm) / 20),
        2 => (0, 0),
        _ => (emitted(firm), 0),
    }
}

async fn for_all_firms<F, T>(each: F) -> anyhow::Result<()>
where
    F: Fn(u64) -> T,
    T: Future<Output = anyhow::Result<()>>,
{
    futures::stream::iter(1..=FIRMS).map(each).buffer_unordered(CALLERS).try_collect().await
}

/// Gives each firm its province, its offsets, its pre-allocation and its verified emissions.
async fn prepare(year: &YearEnd) -> anyhow::Result<()> {
    year.register(CCER).await?;
    for (number, province) in [(FIRMS + 1, HUBEI), (FIRMS + 2, SHANGHAI)] {
        let account_id = year.open_authority(province, credit_code(number)).await?;
        assert_eq!(account_id, number);
        year.issue(account_id, INSTRUMENT, 5_000_000).await?;
    }
    for_all_firms(|firm| async move {
        let province = province_of(firm);
        year.assign(firm, province).await?;
        year.issue(firm, CCER, 10_000).await?;
        year.allocate(province, firm, INSTRUMENT, 50_000).await?;
        year.verify_emissions(province, firm, emitted(firm)).await
    })
    .await
}

/// Has a firm apply for its surrenders. The province declines if the firm is to surrender nothing.
async fn surrender(year: &YearEnd, firm: u64) -> anyhow::Result<()> {
    let (province, (allowances, reductions)) = (province_of(firm), surrenders(firm));
    if allowances == 0 {
        let surrender_id = year.apply(firm, INSTRUMENT, 1_000).await?.surrender_id;
        let reason = "wrong year".to_owned();
        let request =
            DeclineSurrenderRequest { province, surrender_id, reason, ..Default::default() };
        year.provinces()[&province].decline_surrender(request).await?;
    }
    for (instrument, tonnes) in [(INSTRUMENT, allowances), (CCER, reductions)] {
        if tonnes > 0 {
            year.surrender(province, firm, instrument, tonnes).await?;
        }
    }
    Ok(())
}

async fn check_shortfalls(year: &YearEnd) -> anyhow::Result<()> {
    let expected: BTreeMap<u64, i64> = (1..=FIRMS)
        .map(|firm| (firm, emitted(firm) - surrenders(firm).0 - surrenders(firm).1))
        .collect();
    let linearizable = Consistency::Linearizable;
    let report = year.registry().reads().all_obligations(YEAR, 0, false, linearizable).await?;
    let found = report.iter().map(|line| (line.account_id, line.shortfall_tco2e)).collect();
    assert_eq!(expected, found);
    for (province, authority) in year.provinces() {
        let short = authority.reads().all_obligations(YEAR, *province, true, linearizable).await?;
        let found: Vec<_> = short.iter().map(|line| line.account_id).collect();
        let missing = |firm: &u64| expected[firm] > 0 && province_of(*firm) == *province;
        assert_eq!(found, (1..=FIRMS).filter(missing).collect::<Vec<_>>());
    }
    Ok(())
}

async fn check_journal(year: &YearEnd) -> anyhow::Result<()> {
    let report =
        audit_node(year.registry().reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    let kinds = &report.counts.kinds;
    assert_eq!([report.obligations, kinds["Allocated"], kinds["EmissionsRecorded"]], [FIRMS; 3]);
    let approved = (1..=FIRMS).map(surrenders).flat_map(|(a, r)| [a, r]).filter(|of| *of > 0);
    assert_eq!(kinds["SurrenderApproved"], approved.count() as u64);
    Ok(())
}

/// Kills the leader once some surrenders are on their way.
async fn kill_leader(cluster: &mut Cluster, year: &YearEnd) -> anyhow::Result<u64> {
    let leader = cluster.leader().await?.node_id;
    eventually("the first surrenders", TIMEOUT, || async {
        let some =
            ListComplianceRequest { page_size: APPLICATIONS_BEFORE_KILL, ..Default::default() };
        let found = year.registry().reads().list_surrenders(some).await?.surrenders;
        Ok((found.len() >= APPLICATIONS_BEFORE_KILL as usize).then_some(()))
    })
    .await?;
    cluster.kill(leader)?;
    Ok(leader)
}

/// The dead node comes back and holds what the others hold.
async fn all_agree(cluster: &mut Cluster, killed: u64) -> anyhow::Result<()> {
    let survivors = cluster.agreed_state(TIMEOUT).await?;
    cluster.restart(killed).await?;
    cluster.applied(killed, survivors.log_index, TIMEOUT).await?;
    for state in cluster.held_states(TIMEOUT).await? {
        assert_eq!(state.digest, survivors.digest, "node {}", state.node_name);
    }
    Ok(())
}

async fn run_year(scene: &mut Scene) -> anyhow::Result<()> {
    let market = scene.open_firms(FIRMS, 1_000_000).await?;
    let (year, exchange) = (&scene.year.of_year(YEAR), scene.cluster.exchange()?);
    prepare(year).await?;
    let day = ExchangeDay::new(DATE, market.trades(DATE, 1, TRADES)?)?;
    let (delivered, (), killed) = futures::try_join!(
        day.settle(year.registry(), &exchange, CHUNK_TRADES),
        for_all_firms(|firm| surrender(year, firm)),
        kill_leader(&mut scene.cluster, year),
    )?;
    assert_eq!(delivered, TRADES);
    check_shortfalls(year).await?;
    check_journal(year).await?;
    all_agree(&mut scene.cluster, killed).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_year_ends_with_every_tonne_and_shortfall_in_its_place() -> anyhow::Result<()> {
    let plan = scratch::plan("compliance", Layout::DualCity, |_| {})?;
    let mut scene = Scene::start_empty(plan, RTT).await?;
    let done = run_year(&mut scene).await;
    scene.cluster.with_logs(done)
}
