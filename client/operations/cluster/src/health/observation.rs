//! Collects the statuses on which a verdict about the cluster's health is based.

use std::time::Duration;

use registry_client::{ClientError, NodeStatus, OperatorClient};
use tokio::time::Instant;

use super::{Ailment, Health, is_far_behind};
use crate::compared::common_log_index;

/// How long a node may take to store an entry that the leader already has. A healthy node needs
/// milliseconds.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The statuses of all nodes, taken after each node had time to store the leader's entries.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    /// The status of each node, or the error of the request.
    pub nodes: Vec<NodeStatus>,
    /// The log index at which the statuses have their state digests.
    pub compared_index: u64,
    /// The end of the leader's log when the observation began, or 0 without a leader. The entry
    /// need not be committed, because hung disks may be what keeps it from committing.
    ///
    /// A node that still misses this entry is lagging. This reveals a hung disk before its alarm
    /// is raised, and on releases that have no such alarm.
    pub required_index: u64,
}

impl Observation {
    /// Returns the health of the cluster and of each node.
    #[must_use]
    pub fn health(&self) -> Health<'_> {
        Health::new(&self.nodes).requiring(self.required_index)
    }

    /// Returns whether a node misses only the latest few entries, so that it may soon be healthy.
    fn awaits_a_node(&self) -> bool {
        let health = self.health();
        health.leader().is_some_and(|leader| {
            health.responding.iter().any(|(_, status)| {
                health.ailment_of(status) == Some(Ailment::Lagging)
                    && !is_far_behind(leader, status)
            })
        })
    }
}

/// Queries all nodes, and waits up to two seconds for nodes that are slightly behind.
///
/// The state digests are taken at `at_log_index`. The default is the highest index that all
/// comparable nodes have applied.
pub async fn observe(operator: &OperatorClient, at_log_index: Option<u64>) -> Observation {
    let mut nodes = operator.statuses_of_all(0).await;
    let required_index = Health::new(&nodes).leader().map_or(0, |of| of.last_log_index);
    let deadline = Instant::now() + CATCH_UP_TIMEOUT;
    loop {
        let compared_index = at_log_index.unwrap_or_else(|| common_log_index(&nodes));
        let again = operator.statuses_again(&nodes, compared_index).await;
        let observation = Observation { nodes: again, compared_index, required_index };
        if !observation.awaits_a_node() || Instant::now() >= deadline {
            return observation;
        }
        nodes = observation.nodes;
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns the error that best explains why nodes gave no status, whatever their order. A node's
/// refusal says more than another node's silence.
#[must_use]
pub fn most_specific_error(nodes: &[NodeStatus]) -> Option<&ClientError> {
    let errors =
        nodes.iter().filter_map(|node| Some((node.status.as_ref().err()?, &node.endpoint)));
    let is_silence = |error: &ClientError| matches!(error, ClientError::Unavailable { .. });
    errors.min_by_key(|(error, endpoint)| (is_silence(error), *endpoint)).map(|(error, _)| error)
}
