//! The effects of cluster proposals on durability and on the quorum.

use std::collections::BTreeSet;

use registry_client::ClientError;
use registry_client::proto::Topology;
use registry_cluster::health::{Health, most_specific_error, observe};
use registry_cluster::preflight::Planned;
use registry_presentation::sentence;

use super::Lookup;
use crate::proposals::display::Effects;

impl Lookup {
    /// Returns the cluster topology and the ids of the responding nodes.
    async fn cluster(&self) -> Result<(Topology, BTreeSet<u64>), ClientError> {
        let nodes = self.operator.statuses_of_all(0).await;
        let health = Health::new(&nodes);
        match health.newest().and_then(|newest| newest.topology.clone()) {
            Some(topology) => Ok((topology, health.answered())),
            None => Err(most_specific_error(&nodes).cloned().unwrap_or_else(|| {
                ClientError::Protocol("no node reports a bootstrapped cluster".to_owned())
            })),
        }
    }

    pub(super) async fn city_leave(&self, city: &str) -> Effects {
        let (topology, _) = self.cluster().await?;
        if topology.one_city.as_ref().is_some_and(|one| one.city_out == city && one.returning) {
            return Ok(vec![sentence!(
                "the pending return of {city} is cancelled, so that city stays out of the quorum"
            )]);
        }
        let mut effects = vec![sentence!(
            "after the approval, acknowledged writes are no longer guaranteed to be stored in \
             {city}: if the other city is then lost, those writes are lost too"
        )];
        let checks = observe(&self.operator, None).await.preflight(Planned::Leave(city));
        effects.extend(checks.into_iter().filter(|check| !check.passed).map(|check| {
            let (what, found) = (check.what, check.found);
            sentence!("this check currently fails: {what}: {found}")
        }));
        Ok(effects)
    }

    pub(super) async fn city_return(&self, city: &str) -> Effects {
        let (topology, answered) = self.cluster().await?;
        Ok(vec![returned(&topology, &answered, city)])
    }

    pub(super) async fn recovery_right(&self, city: &str) -> Effects {
        let holder = self.cluster().await?.0.recovery_city;
        Ok(vec![sentence!(
            "{city} may continue alone if the other city is lost; {holder} will need a sealed \
             override to continue alone"
        )])
    }
}

fn returned(topology: &Topology, answered: &BTreeSet<u64>, city: &str) -> String {
    let voters = topology.nodes.iter().filter(|of| of.city == city && of.standing == "voter");
    let (there, silent): (Vec<_>, Vec<_>) = voters.partition(|of| answered.contains(&of.node_id));
    match there.len() > silent.len() {
        true => {
            sentence!("{city} rejoins the quorum once a majority of its voters has the whole log")
        }
        false => {
            let silent: Vec<&str> = silent.iter().map(|of| of.node_name.as_str()).collect();
            let silent = silent.join(", ");
            sentence!(
                "{city} cannot rejoin the quorum until a majority of its voters respond, and no \
                 other change of voters would be possible until then; voters that do not \
                 respond: {silent}"
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use registry_client::proto::NodeRecord;

    use super::*;

    #[test]
    fn a_return_that_would_wait_says_for_whom() {
        let node = |node_id| NodeRecord {
            node_id,
            node_name: format!("sh-{node_id}"),
            city: "shanghai".to_owned(),
            standing: "voter".to_owned(),
            ..Default::default()
        };
        let topology = Topology { nodes: (1..=3).map(node).collect(), ..Default::default() };
        let told =
            |answered: &[u64]| returned(&topology, &answered.iter().copied().collect(), "shanghai");
        assert!(told(&[1, 3]).contains("rejoins the quorum"), "{}", told(&[1, 3]));
        assert!(told(&[2]).ends_with("do not respond: sh-1, sh-3"), "{}", told(&[2]));
    }
}
