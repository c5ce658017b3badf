//! Both cities fail over, and the city with the override must stop on contact.

use anyhow::{Context as _, ensure};
use registry_chaos_tests::link::Command;
use registry_chaos_tests::wait::eventually;
use registry_client::recovery::SealedOverride;

use super::bed::{Bed, DEADLINE};
use crate::workload::failover::Operators;

/// One city's machines and its operators.
struct Side {
    city: String,
    machines: Vec<u64>,
    endpoints: Vec<String>,
    operators: Operators,
}

impl Side {
    fn new(bed: &Bed, city: &str) -> anyhow::Result<Self> {
        let machines = bed.manned_in(city);
        let endpoints = machines.iter().map(|it| bed.cluster.endpoint(*it));
        let endpoints = endpoints.collect::<anyhow::Result<_>>()?;
        let connect = |user| bed.cluster.connect_to(user, &machines);
        let operators = Operators::new(connect("operator-1")?, connect("operator-2")?);
        Ok(Self { city: city.to_owned(), machines, endpoints, operators })
    }

    fn kill(&self, bed: &mut Bed) -> anyhow::Result<()> {
        self.machines.iter().try_for_each(|machine| bed.kill(*machine, "with its city"))
    }

    async fn start(&self, bed: &mut Bed) -> anyhow::Result<()> {
        for machine in &self.machines {
            bed.start(*machine).await?;
        }
        Ok(())
    }

    /// Fails over from the other city, and waits until a write is acknowledged.
    async fn continue_alone(
        &self,
        lost: &Self,
        sealed: Option<&SealedOverride>,
    ) -> anyhow::Result<()> {
        let Self { operators, endpoints, .. } = self;
        eventually("a city to serve alone", DEADLINE, || async {
            if !operators.have_failed_over(endpoints).await {
                operators.fail_over(&lost.city, endpoints.len(), sealed).await?;
                return Ok(None);
            }
            Ok(operators.can_write().await.then_some(()))
        })
        .await
    }
}

/// Splits the ledger of a cluster that has been through all other faults. The recovery city must
/// keep serving.
pub(super) async fn run(bed: &mut Bed) -> anyhow::Result<()> {
    let (_, before) = bed.leader().await?;
    let recovery_city = before.topology.context("a topology")?.recovery_city;
    let standby_city = if recovery_city == "wuhan" { "shanghai" } else { "wuhan" };
    let (winner, loser) = (Side::new(bed, &recovery_city)?, Side::new(bed, standby_city)?);
    let everywhere = [&winner.endpoints[..], &loser.endpoints[..]].concat();
    let sealed = eventually("a sealed override", DEADLINE, || async {
        winner.operators.seal_override(standby_city, &everywhere).await.map(Some)
    });
    let sealed = sealed.await?;

    loser.kill(bed)?;
    winner.continue_alone(&loser, None).await?;
    winner.kill(bed)?;
    bed.links.emulator.apply(&Command::cut("shanghai", "wuhan"));
    loser.start(bed).await?;
    loser.continue_alone(&winner, Some(&sealed)).await?;
    winner.start(bed).await?;
    bed.history.note("both cities serve, and the link is repaired");
    bed.links.emulator.heal();
    eventually("the city with the override to stop", DEADLINE, || async {
        Ok(loser.operators.are_superseded(&loser.endpoints).await.then_some(()))
    })
    .await?;

    bed.links.emulator.apply(&Command::cut("shanghai", "wuhan"));
    loser.kill(bed)?;
    loser.start(bed).await?;
    let stays_stopped = loser.operators.are_superseded(&loser.endpoints).await;
    ensure!(stays_stopped, "{standby_city} serves its split ledger again after a restart");
    ensure!(winner.operators.can_write().await, "{recovery_city} does not serve after the split");
    Ok(())
}
