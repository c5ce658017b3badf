//! The reversible drill: one city serves alone while the other city's nodes are stopped. The stopped
//! nodes then return with their data, as after maintenance.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use registry_client::proto::Topology;
use registry_wording::text;

use crate::alerts::Situation;
use crate::course::Fault;
use crate::rehearsal::{PATIENCE, Rehearsal, names};
use crate::target::Target;
use crate::watch::leader;

const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Takes the leader's city out of the quorum, so that successive runs alternate between the cities.
pub(super) async fn served(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let out = rehearsal.leader().await?.city;
    let (serving, nodes) = (rehearsal.other_city(&out).await?, rehearsal.target.members_in(&out));
    let is_preferred = rehearsal.record().await?.preferred_city == out;
    if is_preferred {
        rehearsal.target.course.begins(Fault::PreferredCity(out.clone()));
    }
    let from = Instant::now();
    rehearsal.switch_over(&serving).await?;
    rehearsal.target.course.begins(Fault::CityOut(out.clone()));
    let leave = ["failover", "leave", "--city", &out, "--document", "drill"];
    rehearsal.by_two(&leave, "the city to leave the quorum", is_out).await?;
    for node in &nodes {
        rehearsal.target.stop_temporarily(node).await?;
    }
    rehearsal.note(text!("stopped {}", names(&nodes)));
    rehearsal.measured("one-city", from).await?;
    rehearsal.observe(&Situation::CITY_OUT).await;

    let from = Instant::now();
    rehearsal.start(&nodes).await?;
    let back = ["failover", "return", "--city", &out, "--document", "drill"];
    rehearsal.by_two(&back, "both cities to be in the quorum", |it| it.one_city.is_none()).await?;
    rehearsal.target.course.is_over(&Fault::CityOut(out.clone()));
    rehearsal.note("writes are durable in both cities again");
    if is_preferred {
        rehearsal.target.restore_preferred_city(&out).await?;
    }
    rehearsal.whole().await?;
    rehearsal.measured("failback", from).await
}

fn is_out(topology: &Topology) -> bool {
    topology.one_city.is_some() && topology.in_force.len() == 1
}

impl Target {
    /// Proposes and approves the return of a city that an unfinished drill has left out of the quorum.
    pub(super) async fn bring_back(&self, city: &str) -> Result<()> {
        let deadline = Instant::now() + PATIENCE;
        // The ledger refuses the return while the city is still leaving.
        let is_needed = loop {
            match leader(&self.watcher()?.statuses(0).await).and_then(|it| it.topology) {
                Some(it) if it.one_city.as_ref().is_none_or(|one| one.returning) => break false,
                Some(it) if is_out(&it) => break true,
                _ if Instant::now() > deadline => break true,
                _ => tokio::time::sleep(RETRY_INTERVAL).await,
            }
        };
        if is_needed {
            let back = ["failover", "return", "--city", city, "--document", "drill"];
            let approval = self.propose(&back).await?;
            ensure!(
                self.has_second_operator(),
                text!("{city} returns once operator 2 runs: registryctl {}", approval.join(" "))
            );
            let approval: Vec<&str> = approval.iter().map(String::as_str).collect();
            self.registryctl(1, &self.member_endpoints(), &approval, |_| {}).await?;
        }
        self.course.is_over(&Fault::CityOut(city.to_owned()));
        self.wait_while_city_rejoins().await
    }
}
