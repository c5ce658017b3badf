//! A city is lost while money is credited and a bank searches for pledges. One survivor lacks the
//! latest entries. Two operators fail over, and every waiting client gets its response.

use std::cell::Cell;
use std::time::Duration;

use anyhow::ensure;
use registry_client::SealedOverride;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{CityReturn, GetStatusReply};
use tokio::time::sleep;

use super::credits::Cashiers;
use super::failover::Operators;
use super::finale::{await_all, with_credits};
use super::{Desk, INTERVAL, Learner, Procedure, Step, TRADERS, learner, pledges, searches};

/// The firm that pledges just before the loss, and that a bank searches throughout the failover.
const BORROWER: u64 = TRADERS + 1;
/// The delay before the operators repeat their command.
const RETRY_DELAY: Duration = Duration::from_millis(50);
const LOST: &str = Step::LOST_CITY;
const SURVIVING: &str = Step::SURVIVING_CITY;

/// Loses the city, and brings it back with new nodes. `after` has the nodes of the final cluster.
pub(super) async fn lose_and_return(
    desk: &Desk,
    after: &Desk,
    nodes: &[Learner],
) -> anyhow::Result<()> {
    lose(desk, None).await?;
    desk.take(Step::TurnsUp).await;
    await_superseded(desk).await?;
    desk.take(Step::NewNodes).await;
    let operators = operators(after, |_| true)?;
    let is_back = |status: &GetStatusReply| {
        let topology = status.topology.as_ref();
        topology.is_some_and(|it| it.recovery_epoch == 1 && it.one_city.is_none())
    };
    let returned = async {
        for node in nodes {
            learner::admit(&operators.first, node).await;
        }
        let order = CityReturn { city: LOST.to_owned(), document: "rebuilt".to_owned() };
        while let Err(error) =
            operators.deciders.carry_out("return", Command::CityReturn(order.clone())).await
        {
            ensure!(error.reason().is_none(), "the return was refused: {error}");
            sleep(INTERVAL).await;
        }
        desk.stage.is_at_climax.set(true);
        await_all(&operators.first, &after.running(|_| true), is_back).await;
        desk.history.note("the city is back");
        Ok(())
    };
    with_credits(after, desk.under_a_fault(Procedure::Return, returned)).await
}

/// Loses the city, which then fails over too while it is cut off. It must stop on contact, and stay
/// stopped when it restarts without contact.
pub(super) async fn lose_and_split(desk: &Desk, is_recovery_city: bool) -> anyhow::Result<()> {
    let standby_city = if is_recovery_city { SURVIVING } else { LOST };
    let (issuers, everywhere) = (operators(desk, |_| true)?, desk.running(|_| true));
    let sealed = loop {
        match issuers.seal_override(standby_city, &everywhere).await {
            Ok(sealed) => break sealed,
            Err(_) => sleep(INTERVAL).await,
        }
    };
    lose(desk, is_recovery_city.then_some(&sealed)).await?;

    desk.take(Step::TurnsUpCutOff).await;
    let failover = fail_over(desk, LOST, (!is_recovery_city).then_some(&sealed));
    desk.under_a_fault(Procedure::Split, failover).await?;
    desk.history.note("both cities serve");
    desk.take(Step::Reconnects).await;
    let (has_stopped, rivals) = (Cell::new(false), operators(desk, |city| city == LOST)?);
    let stops = async { await_superseded(desk).await.map(|()| has_stopped.set(true)) };
    // The recovery city would continue if it had a booking.
    let books = async {
        while !is_recovery_city && !has_stopped.get() {
            rivals.can_write().await;
            sleep(INTERVAL).await;
        }
    };
    desk.under_a_fault(Procedure::EndOfSplit, futures::future::join(stops, books)).await.0?;
    desk.take(Step::TurnsUpCutOff).await;
    await_superseded(desk).await?;
    let serves = operators(desk, |city| city == LOST)?.can_write().await;
    ensure!(!serves, "{LOST} serves its split ledger again after a restart");
    desk.take(Step::Reconnects).await;
    Ok(())
}

/// Loses the city and fails over, while clients use the nodes of both cities.
async fn lose(desk: &Desk, sealed: Option<&SealedOverride>) -> anyhow::Result<()> {
    // A leader beside the lagging node would bring it up to date once it is back.
    let operator = operators(desk, |_| true)?.first;
    while operator.hand_over(LOST, 0).await.is_err() {
        sleep(INTERVAL).await;
    }
    let is_over = Cell::new(false);
    let recovered = async {
        desk.take(Step::OneLags).await;
        Cashiers::new(desk)?.credit(desk.next_credit()).await;
        pledges::make_lasting_pledge(desk, BORROWER).await?;
        desk.take(Step::CityGone).await;
        desk.under_a_fault(Procedure::Failover, fail_over(desk, SURVIVING, sealed)).await?;
        desk.history.note("the others go on");
        is_over.set(true);
        Ok(())
    };
    let searched = searches::repeat(desk, BORROWER, "failover", || is_over.get());
    futures::try_join!(with_credits(desk, recovered), searched).map(drop)
}

/// Returns two operators who can reach the nodes of the wanted cities.
fn operators(desk: &Desk, is_wanted: impl Fn(&str) -> bool) -> anyhow::Result<Operators> {
    let endpoints = desk.running(is_wanted);
    let connect = |user| anyhow::Ok(desk.cluster_of(user, endpoints.clone())?.connector()?);
    Ok(Operators::new(connect("operator-1")?, connect("operator-2")?))
}

/// Repeats the operators' command until every survivor of its plan serves in `city`.
async fn fail_over(desk: &Desk, city: &str, sealed: Option<&SealedOverride>) -> anyhow::Result<()> {
    let (lost_city, operators) =
        (if city == LOST { SURVIVING } else { LOST }, operators(desk, |it| it == city)?);
    // Some operators wait for all three nodes, and the others continue with two nodes.
    let awaited = if desk.rng.clone().chance(50) { 3 } else { 2 };
    let nodes = desk.running(|it| it == city);
    let voters = loop {
        if let Some(voters) = operators.voters_after_failover(&nodes).await {
            break voters;
        }
        if let Err(error) = operators.fail_over(lost_city, awaited, sealed).await {
            desk.history.note(&format!("no recovery yet: {error:#}"));
        }
        sleep(RETRY_DELAY).await;
    };
    let own = desk.site.nodes.iter().filter(|node| nodes.contains(&node.endpoint));
    let left_out = own.filter(|node| !voters.contains(&node.endpoint));
    desk.stage.given_up.borrow_mut().extend(left_out.map(|node| node.name.clone()));
    Ok(())
}

async fn await_superseded(desk: &Desk) -> anyhow::Result<()> {
    let (operator, nodes) =
        (operators(desk, |it| it == LOST)?.first, desk.running(|it| it == LOST));
    await_all(&operator, &nodes, |status| status.superseded_by_epoch == 1).await;
    Ok(())
}
