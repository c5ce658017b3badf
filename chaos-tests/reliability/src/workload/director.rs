//! Forms the cluster and its market, and looks at the end whether all agree.

use std::time::Duration;

use anyhow::Context as _;
use futures::future::try_join_all;
use registry_chaos_tests::market::{BANKS, Market};
use registry_client::proto::officer_order::Order;
use registry_client::proto::{AssignProvinceRequest, GetStatusReply, RecordEmissionsRequest};
use registry_client::{
    ExchangeClient, OperatorClient, ProvinceClient, RegistryClient, TwoOfficers,
};
use registry_cluster::is_fenced;
use tokio::time::sleep;

use super::officers::{YEAR, generous_limits};
use super::{
    Desk, Finale, HOLDER, INTERVAL, Load, PLEDGORS, PROVINCE, TRADERS, days, insurers, learner,
    locks, offsets, proofs, reads,
};
use crate::check::Broken;

/// What each firm has to trade.
const TONNES: i64 = 1_000_000;
/// What a pledgor has and offers: all of it.
pub(super) const PLEDGEABLE: i64 = TONNES;
/// What each firm has at its bank when the market opens.
pub(crate) const CASH_FEN: i64 = 100_000_000_000;
/// What each firm may surrender: some have done it before the end.
const EMITTED: i64 = 15;

pub(super) async fn run(
    mut desk: Desk,
    load: Load,
    workers: usize,
    patience: Duration,
) -> anyhow::Result<()> {
    let operator = OperatorClient::new(desk.cluster("operator-1")?.connector()?);
    let officer = |number: u32| {
        let cluster = desk.cluster(&format!("registry-officer-{number}"))?;
        anyhow::Ok(RegistryClient::new(cluster.connector()?).with_timeout(patience))
    };
    let may_recover = load.finale.as_ref().map_or("", Finale::recovery_city);
    // It is not retried: the one attempt has all the time.
    let mut founding = desk.cluster("operator-1")?;
    (founding.attempt_timeout, founding.call_timeout) = (patience, patience);
    let founder = OperatorClient::new(founding.connector()?);
    founder.bootstrap(may_recover).await.context("bootstrap")?;
    let banks = BANKS.map(|id| anyhow::Ok((id, desk.bank(id)?.with_timeout(patience))));
    let banks = banks.into_iter().collect::<anyhow::Result<_>>()?;
    let officers = TwoOfficers::new(officer(1)?, officer(2)?).with_banks(banks);
    Market::set_up(&officers, TRADERS + PLEDGORS, TONNES, CASH_FEN).await?;
    emissions(&desk, &officers).await?;
    offsets::set_up(&officers).await?;
    locks::set_up(&officers).await?;
    let limits = (1..=HOLDER).map(|account| officers.carry_out("", generous_limits(account)));
    try_join_all(limits).await.context("setting daily limits")?;
    let exchange = ExchangeClient::new(desk.cluster("exchange-sh")?.connector()?);
    Box::pin(days::set_up(officers.maker(), &exchange.with_timeout(patience), &load)).await?;
    if load.has_emissions_and_insurers {
        Box::pin(insurers::set_up(&desk, &officers)).await?;
    }
    proofs::set_up(&desk, &operator, &officers).await?;
    desk.history.note("the market stands");
    desk.stage.working_until.set(Some(desk.history.now() + load.lasts));
    if let Some(learner) = &load.learner {
        learner::run(&mut desk, &operator, learner).await;
    }
    while desk.stage.finished.get() < workers || desk.stage.is_nemesis_active.get() {
        sleep(INTERVAL).await;
    }
    all_agree(&desk, &operator).await?;
    let is_whole = desk.history.why_ended().is_empty() && desk.history.fenced().is_empty();
    // The policy does not name the nodes that joined later, as real nodes always do.
    let has_first_nodes = desk.site.dialler.is_some() && load.learner.is_none();
    proofs::in_the_end(&desk, &operator, is_whole && has_first_nodes).await?;
    all_agree(&desk, &operator).await?;
    // Two intact nodes of a city hold everything; where one is fenced, it may take the third.
    if let Some(finale) = load.finale.filter(|_| desk.running(|_| true).len() == 6) {
        let after = Box::pin(finale.run(&desk)).await?;
        all_agree(&after, &OperatorClient::new(after.cluster("operator-1")?.connector()?)).await?;
    }
    desk.stage.is_over.set(true);
    Ok(())
}

async fn all_agree(desk: &Desk, operator: &OperatorClient) -> anyhow::Result<()> {
    // Of two that are one node only one stays.
    while desk.stage.runs_twice() {
        sleep(INTERVAL).await;
    }
    while !agree(desk, operator).await? {
        sleep(INTERVAL).await;
    }
    let running = desk.running(|_| true);
    reads::answered_by_each(desk, &running.iter().map(String::as_str).collect::<Vec<_>>()).await
}

/// Every trader owes tonnes of a year.
async fn emissions(desk: &Desk, officers: &TwoOfficers) -> anyhow::Result<()> {
    let province = desk.cluster(&format!("province-{PROVINCE}"))?;
    let province = ProvinceClient::new(province.connector()?);
    for account_id in 1..=TRADERS {
        let assigning = AssignProvinceRequest {
            account_id,
            province: PROVINCE,
            document: "letter 1".to_owned(),
            ..Default::default()
        };
        officers
            .order(Order::ProvinceAssignment(assigning))
            .await
            .context("assigning a province")?;
        let verified = RecordEmissionsRequest {
            province: PROVINCE,
            account_id,
            year: YEAR,
            verified_tco2e: EMITTED,
            report_sha256: vec![7; 32].into(),
            ..Default::default()
        };
        province.record_emissions(verified).await.context("recording emissions")?;
    }
    Ok(())
}

/// Whether every node that runs holds the same at one place of the log.
async fn agree(desk: &Desk, operator: &OperatorClient) -> anyhow::Result<bool> {
    let endpoints = desk.running(|_| true);
    let statuses = async |at_log_index| -> Vec<GetStatusReply> {
        let asked = endpoints.iter().map(|at| operator.status(at, at_log_index));
        futures::future::join_all(asked).await.into_iter().flatten().collect()
    };
    let found = statuses(0).await;
    let fenced = found.iter().filter(|status| is_fenced(status));
    let fenced: Vec<&str> = fenced.map(|status| status.node_name.as_str()).collect();
    if !fenced.is_empty() {
        fenced.into_iter().for_each(|node| desk.history.is_fenced(node));
        return Ok(false);
    }
    if found.iter().flat_map(|status| &status.alarm_list).any(|it| it.code == "DATA_DAMAGED") {
        return Ok(false);
    }
    // One that is behind has no digest there yet.
    let Some(log_index) = found.iter().map(|status| status.applied_log_index).max() else {
        return Ok(false);
    };
    let found = statuses(log_index).await;
    let digests: Vec<_> = found.iter().map(|status| &status.digest_at_index).collect();
    if found.len() < endpoints.len() || digests.iter().any(|digest| digest.is_empty()) {
        return Ok(false);
    }
    let same = digests.windows(2).all(|pair| pair[0] == pair[1]);
    Broken::Divergent
        .unless(same, || format!("digests differ at log index {log_index}: {digests:?}"))?;
    desk.history.agreed(log_index, registry_client::hex(digests[0]));
    Ok(true)
}
