//! The procedures with which a run can end. Banks book money meanwhile, and the simulation strikes
//! a second fault during each procedure.

use std::cell::Cell;

use registry_client::OperatorClient;
use registry_client::proto::GetStatusReply;
use registry_ledger::RULES_KNOWN;
use tokio::time::sleep;

use super::credits::Cashiers;
use super::{Desk, INTERVAL, Learner, lost_city};

/// The credits of a finale have numbers from this one on, which no earlier client has used.
pub(crate) const FIRST_CREDIT: u64 = 1_000_000;

/// How a run ends.
#[derive(Clone, Debug)]
pub enum Finale {
    /// A city is lost, and returns with these new nodes after the failover.
    Return(Vec<Learner>),
    /// A city is lost, and then fails over too. It must yield, because it either has no booking or
    /// is not the recovery city.
    Split { loses_recovery_city: bool },
    /// The nodes know only the released rules, and are upgraded one by one.
    Upgrade,
}

/// A change of the cluster that the simulation pairs with a second fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Procedure {
    Failover,
    /// The lost city fails over too.
    Split,
    /// The two ledgers meet, and one of them stops.
    EndOfSplit,
    Return,
    Upgrade,
}

/// A change of the machines or the links that the clients ask the nemesis for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// A node of the surviving city is killed, and misses the next writes.
    OneLags,
    /// The lost city's nodes are killed, and the lagging node starts again.
    CityGone,
    /// The lost city's nodes start again.
    TurnsUp,
    /// The lost city's nodes restart, but they and their operators cannot reach the other city.
    TurnsUpCutOff,
    /// The link between the cities is repaired.
    Reconnects,
    /// The lost city's nodes are switched off, and its new nodes start.
    NewNodes,
    /// The node with this place in the site's list restarts with the newest release.
    Upgrade(usize),
}

impl Step {
    pub(crate) const LOST_CITY: &str = "shanghai";
    pub(crate) const SURVIVING_CITY: &str = "wuhan";
}

impl Procedure {
    pub(crate) const ALL: [Self; 5] =
        [Self::Failover, Self::Split, Self::EndOfSplit, Self::Return, Self::Upgrade];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Failover => "failover",
            Self::Split => "split",
            Self::EndOfSplit => "end of a split",
            Self::Return => "return",
            Self::Upgrade => "upgrade",
        }
    }
}

impl Finale {
    /// Returns the recovery city with which the cluster is bootstrapped.
    pub(super) fn recovery_city(&self) -> &'static str {
        match self {
            Self::Split { loses_recovery_city: true } => Step::LOST_CITY,
            Self::Split { .. } | Self::Return(_) | Self::Upgrade => Step::SURVIVING_CITY,
        }
    }

    /// Runs the procedures, and returns the desk of the nodes that must agree afterwards.
    pub(super) async fn run(&self, desk: &Desk) -> anyhow::Result<Desk> {
        let mut after = desk.clone();
        match self {
            Self::Return(nodes) => {
                after.site.nodes.retain(|node| node.city != Step::LOST_CITY);
                after.site.nodes.extend(nodes.iter().map(|node| node.seat.clone()));
                lost_city::lose_and_return(desk, &after, nodes).await?;
            }
            Self::Split { loses_recovery_city } => {
                after.site.nodes.retain(|node| node.city != Step::LOST_CITY);
                lost_city::lose_and_split(desk, *loses_recovery_city).await?;
            }
            Self::Upgrade => {
                with_credits(desk, desk.under_a_fault(Procedure::Upgrade, upgrade(desk))).await?;
            }
        }
        Ok(after)
    }
}

impl Desk {
    /// Returns the number of a credit that no client has booked yet.
    pub(super) fn next_credit(&self) -> u64 {
        FIRST_CREDIT + self.stage.late_credits.replace(self.stage.late_credits.get() + 1)
    }

    /// Waits until the nemesis has carried out a step.
    pub(super) async fn take(&self, step: Step) {
        self.stage.step.set(Some(step));
        while self.stage.step.get().is_some() {
            sleep(INTERVAL).await;
        }
    }

    /// Lets the nemesis strike during the work, and waits until that fault has ended.
    pub(super) async fn under_a_fault<T>(
        &self,
        procedure: Procedure,
        work: impl Future<Output = T>,
    ) -> T {
        self.stage.is_at_climax.set(false);
        self.stage.procedure.set(Some(procedure));
        let result = Box::pin(work).await;
        self.stage.procedure.set(None);
        while self.stage.is_nemesis_active.get() {
            sleep(INTERVAL).await;
        }
        result
    }
}

/// Waits until each of these nodes reports a status with the wanted property.
pub(super) async fn await_all(
    operator: &OperatorClient,
    endpoints: &[String],
    is_wanted: impl Fn(&GetStatusReply) -> bool,
) {
    for endpoint in endpoints {
        while !operator.status(endpoint, 0).await.is_ok_and(|status| is_wanted(&status)) {
            sleep(INTERVAL).await;
        }
    }
}

/// Upgrades every node, and waits until the newest rules are in force without a command.
async fn upgrade(desk: &Desk) -> anyhow::Result<()> {
    let operator = OperatorClient::new(desk.cluster("operator-1")?.connector()?);
    let nodes = desk.running(|_| true);
    for (place, endpoint) in nodes.iter().enumerate() {
        let rules = operator.status(endpoint, 0).await.ok().and_then(|status| status.topology);
        let is_early = rules.is_some_and(|it| it.rules_version == RULES_KNOWN);
        anyhow::ensure!(!is_early, "the rules have risen before {endpoint} was upgraded");
        desk.take(Step::Upgrade(place)).await;
        desk.stage.is_at_climax.set(place + 1 == nodes.len());
        await_all(&operator, &nodes[place..=place], |it| it.rules_known == RULES_KNOWN).await;
    }
    let has_risen = |status: &GetStatusReply| {
        status.topology.as_ref().is_some_and(|it| it.rules_version == RULES_KNOWN)
    };
    await_all(&operator, &nodes, has_risen).await;
    desk.history.note("the rules have risen");
    Ok(())
}

/// Lets two clients book credits at the desk's nodes during the work, and once more after it.
pub(super) async fn with_credits(
    desk: &Desk,
    work: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    let is_over = Cell::new(false);
    let client = async || {
        let cashiers = Cashiers::new(desk)?;
        while !is_over.get() {
            cashiers.credit(desk.next_credit()).await;
            sleep(INTERVAL).await;
        }
        cashiers.credit(desk.next_credit()).await;
        Ok(())
    };
    let work = async { Box::pin(work).await.map(|()| is_over.set(true)) };
    futures::try_join!(work, client(), client()).map(drop)
}
