//! A city is lost for good while money is credited: two operators let the other one go on,
//! where one node lacks the latest entries, and whoever waits for an answer gets it. Nobody
//! listens to what turns up again.

use std::cell::Cell;

use anyhow::ensure;
use registry_client::OperatorClient;
use registry_client::recovery::SealedOverride;
use tokio::time::sleep;

use super::credits::Cashiers;
use super::failover::Operators;
use super::{Desk, INTERVAL, Loss, Lost, Procedure, TRADERS, pledges, searches};

/// Numbers of credits that nobody used before a city was lost.
pub(crate) const FIRST_CREDIT: u64 = 1_000_000;
/// The firm that pledges just before the loss, and that a bank searches throughout the failover.
const BORROWER: u64 = TRADERS + 1;

/// Loses the city. If the ledger `splits`, that city then fails over too.
pub(super) async fn run(desk: &Desk, city: &'static str, splits: bool) -> anyhow::Result<()> {
    let (lost, others) = (endpoints(desk, |of| of == city), endpoints(desk, |of| of != city));
    let everywhere = [&lost[..], &others[..]].concat();
    let operators = operators(desk, &everywhere)?;
    let mut sealed = None;
    while splits && sealed.is_none() {
        sealed = operators.seal_override(city, &everywhere).await.ok();
        sleep(INTERVAL).await;
    }
    let is_over = Cell::new(false);
    let recovered = async {
        one_lags(desk, &operators.first, city).await?;
        pledges::make_lasting_pledge(desk, BORROWER).await?;
        desk.stage.lost.set(Some(Lost { city, phase: Loss::Gone }));
        let failover = fail_over(desk, &operators, city, &others, None);
        under_a_fault(desk, Procedure::Failover, "wuhan", failover).await;
        desk.history.note("the others go on");
        if !splits {
            desk.stage.lost.set(Some(Lost { city, phase: Loss::TurnsUp }));
            await_superseded(desk, &operators, &lost).await;
        }
        is_over.set(true);
        anyhow::Ok(())
    };
    let searched = searches::repeat(desk, BORROWER, "failover", || is_over.get());
    futures::try_join!(
        recovered,
        searched,
        credits(desk, 1, &is_over),
        credits(desk, 2, &is_over)
    )?;
    match sealed {
        Some(sealed) => split(desk, city, &sealed).await,
        None => Ok(()),
    }
}

/// The lost city fails over with its override while it is cut off. It must stop on contact, and
/// stay stopped when it restarts without contact.
async fn split(desk: &Desk, city: &'static str, sealed: &SealedOverride) -> anyhow::Result<()> {
    let own = endpoints(desk, |of| of == city);
    let rivals = operators(desk, &own)?;
    let enter = |phase| desk.stage.lost.set(Some(Lost { city, phase }));
    enter(Loss::TurnsUpCutOff);
    let failover = fail_over(desk, &rivals, "wuhan", &own, Some(sealed));
    under_a_fault(desk, Procedure::Split, city, failover).await;
    desk.history.note("both cities serve");
    enter(Loss::Reconnects);
    under_a_fault(desk, Procedure::EndOfSplit, city, await_superseded(desk, &rivals, &own)).await;
    enter(Loss::TurnsUpCutOff);
    sleep(INTERVAL).await;
    await_superseded(desk, &rivals, &own).await;
    ensure!(!rivals.can_write().await, "{city} serves its split ledger again after a restart");
    enter(Loss::Reconnects);
    Ok(())
}

/// Lets the nemesis strike the nodes of `city` during the work, and waits until that fault has ended.
async fn under_a_fault(
    desk: &Desk,
    procedure: Procedure,
    city: &'static str,
    work: impl Future<Output = ()>,
) {
    desk.stage.procedure.set(Some((procedure, city)));
    Box::pin(work).await;
    desk.stage.procedure.set(None);
    while desk.stage.is_nemesis_active.get() {
        sleep(INTERVAL).await;
    }
}

fn endpoints(desk: &Desk, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
    let nodes = desk.site.nodes.iter().filter(|node| is_wanted(&node.city));
    nodes.map(|node| node.endpoint.clone()).collect()
}

fn operators(desk: &Desk, endpoints: &[String]) -> anyhow::Result<Operators> {
    let connect = |user| anyhow::Ok(desk.cluster_of(user, endpoints.to_vec())?.connector()?);
    Ok(Operators::new(connect("operator-1")?, connect("operator-2")?))
}

async fn fail_over(
    desk: &Desk,
    operators: &Operators,
    lost_city: &str,
    survivors: &[String],
    sealed: Option<&SealedOverride>,
) {
    while !operators.have_failed_over(&desk.remaining(survivors)).await {
        let count = desk.remaining(survivors).len();
        if let Err(error) = operators.fail_over(lost_city, count, sealed).await {
            desk.history.note(&format!("no recovery yet: {error:#}"));
        }
        sleep(INTERVAL).await;
    }
    while !operators.can_write().await {
        sleep(INTERVAL).await;
    }
}

async fn await_superseded(desk: &Desk, operators: &Operators, endpoints: &[String]) {
    while !operators.are_superseded(&desk.remaining(endpoints)).await {
        sleep(INTERVAL).await;
    }
}

/// Has something acknowledged that a node outside of the city misses.
async fn one_lags(
    desk: &Desk,
    operator: &OperatorClient,
    city: &'static str,
) -> anyhow::Result<()> {
    // A leader beside that node would bring it up to date once it is back.
    while operator.hand_over(city, 0).await.is_err() {
        sleep(INTERVAL).await;
    }
    desk.stage.lost.set(Some(Lost { city, phase: Loss::OneLags }));
    sleep(INTERVAL).await;
    Cashiers::new(desk)?.credit(FIRST_CREDIT).await;
    Ok(())
}

/// Books every second credit, so that two of these clients never send the same request.
async fn credits(desk: &Desk, offset: u64, is_over: &Cell<bool>) -> anyhow::Result<()> {
    let cashiers = Cashiers::new(desk)?;
    for number in (FIRST_CREDIT + offset..).step_by(2) {
        cashiers.credit(number).await;
        if is_over.get() {
            break;
        }
        sleep(INTERVAL).await;
    }
    Ok(())
}
