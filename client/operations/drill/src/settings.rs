//! The cluster's settings, which a drill must leave as it found them.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use registry_client::proto::{PreferCityRequest, Topology};
use registry_wording::text;

use crate::course::Fault;
use crate::rehearsal::PATIENCE;
use crate::target::Target;
use crate::watch::leader;

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Describes each setting that differs between two cluster topologies.
pub(super) fn changes(before: &Topology, after: &Topology) -> Vec<String> {
    let settings = [
        ("preferred_city", &before.preferred_city, &after.preferred_city),
        ("recovery_city", &before.recovery_city, &after.recovery_city),
    ];
    let changed = settings.into_iter().filter(|(_, before, after)| before != after);
    let describe = |(setting, before, after): (&str, &String, &String)| {
        text!("the setting {setting} was {before:?} before the drill and is {after:?} now")
    };
    changed.map(describe).collect()
}

impl Target {
    /// Restores the preferred city after a recovery has cleared it. The ledger refuses a city that
    /// is out of the quorum, so if the city is rejoining, this function waits for it.
    pub(super) async fn restore_preferred_city(&self, city: &str) -> Result<()> {
        let operator = self.operator()?;
        self.wait_while_city_rejoins().await?;
        let request = PreferCityRequest { request_id: String::new(), city: city.to_owned() };
        operator.prefer_city(request).await.with_context(|| {
            text!(
                "the preferred city was not restored. When {city} is back in the quorum, run \
                 `registryctl failover prefer --city {city}`"
            )
        })?;
        self.course.is_over(&Fault::PreferredCity(city.to_owned()));
        Ok(())
    }

    /// Waits for a limited time until no city is on its way back into the quorum.
    pub(super) async fn wait_while_city_rejoins(&self) -> Result<()> {
        let deadline = Instant::now() + PATIENCE;
        while self.is_city_rejoining().await? && Instant::now() < deadline {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        Ok(())
    }

    async fn is_city_rejoining(&self) -> Result<bool> {
        let leader = leader(&self.watcher()?.statuses(0).await);
        // The leader may change during the return.
        Ok(leader
            .is_none_or(|it| it.topology.and_then(|it| it.one_city).is_some_and(|it| it.returning)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_preference_is_a_change_and_a_new_recovery_epoch_is_not() {
        let before = Topology { preferred_city: "shanghai".to_owned(), ..Topology::default() };
        let recovered = Topology { recovery_epoch: 1, ..before.clone() };
        assert_eq!(changes(&before, &recovered), Vec::<String>::new());
        assert_eq!(
            changes(&before, &Topology::default()),
            ["the setting preferred_city was \"shanghai\" before the drill and is \"\" now"]
        );
    }
}
