//! Failover after the loss of a city: inspects the surviving nodes' logs, derives a recovery plan,
//! and has the survivors execute it.
//!
//! Without a quorum there is no leader, so every node is called individually.

mod choice;
mod evidence;
mod plan;
mod resume;
mod sick;
mod split;

use std::collections::BTreeSet;

use futures::future::join_all;
use registry_client::proto::{GetStatusReply, RecoveryPlan, Topology};
use registry_client::{ClientError, INSPECT_TIMEOUT, OperatorClient};
use tokio::time::Instant;

pub use self::choice::{Choice, ChoiceError, choose_ledger};
pub use self::evidence::Proof;
pub use self::plan::{PlanError, Survey, plan_sha256};
pub use self::resume::NextPlan;
pub use self::split::{
    Bookings, Branch, Comparison, SplitError, bookings_of_branch, compare_ledgers,
};
use crate::health::Health;

/// Queries every responding node for the state of its log, and for whether it can reach the
/// lost city.
///
/// # Errors
/// - `Answering` if a node of the lost city still responds.
/// - `OtherCityLost` if only that city responds.
/// - `NobodyLeft` if no survivor responds.
/// - `City` if `lost_city` is not one of the two main cities.
/// - `NotInspected` if a voter responds, but does not complete the inspection.
/// - `Client` if a node refuses the inspection.
pub async fn survey(operator: &OperatorClient, lost_city: &str) -> Result<Survey, PlanError> {
    let nodes = operator.statuses_of_all(0).await;
    let health = Health::new(&nodes);
    let nobody = || PlanError::NobodyLeft(lost_city.to_owned());
    let topology = health.newest().and_then(|of| of.topology.as_ref()).ok_or_else(nobody)?;
    let in_part = taking_part(&health);
    let epochs: BTreeSet<u64> = in_part.iter().map(|(_, of)| of.recovery_epoch).collect();
    // Skip this check if the nodes are in different epochs: an interrupted recovery may already
    // have removed the city from some nodes' topology.
    if epochs.len() < 2 {
        check_city(topology, lost_city)?;
    }
    refuse_answering(&in_part, topology, lost_city)?;
    let began = Instant::now();
    let asked = in_part
        .iter()
        .map(async |(endpoint, _)| (operator.inspect(endpoint, lost_city).await, began.elapsed()));
    let mut survivors = Vec::new();
    for ((reply, waited), (endpoint, status)) in join_all(asked).await.into_iter().zip(&in_part) {
        let reply = match reply {
            Ok(reply) => reply,
            Err(ClientError::Unavailable { cause, .. }) => {
                // A node that closes its connection is not hung. It has stopped, or restarts
                // for a repair, and counts as down.
                let has_timed_out =
                    waited >= INSPECT_TIMEOUT.min(operator.connector().call_timeout());
                if !has_timed_out || !sick::may_vote(topology, status.node_id) {
                    continue;
                }
                let node_name = status.node_name.clone();
                return Err(PlanError::NotInspected { node_name, cause });
            }
            Err(error) => return Err(error.into()),
        };
        if !reply.answering.is_empty() {
            let (lost, answering) = (lost_city.to_owned(), reply.answering.join(", "));
            return Err(PlanError::Answering { lost, answering });
        }
        survivors.push(((*endpoint).to_owned(), reply));
    }
    if survivors.is_empty() { Err(nobody()) } else { Ok(Survey { survivors }) }
}

/// Inspects the nodes of the current recovery epoch, and returns the results together with the
/// plan that started that epoch. Returns `None` if no responding node entered the epoch through
/// a recovery.
///
/// # Errors
/// `Client` if a node refuses the inspection.
pub async fn last_recovery(
    operator: &OperatorClient,
) -> Result<Option<(Survey, RecoveryPlan)>, PlanError> {
    let nodes = operator.statuses_of_all(0).await;
    let in_part = taking_part(&Health::new(&nodes));
    let asked = in_part.iter().map(|(endpoint, _)| operator.inspect(endpoint, ""));
    let mut survivors = Vec::new();
    for (reply, (endpoint, _)) in join_all(asked).await.into_iter().zip(&in_part) {
        match reply {
            Ok(reply) => survivors.push(((*endpoint).to_owned(), reply)),
            Err(ClientError::Unavailable { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let epoch = survivors.iter().map(|(_, reply)| reply.recovery_epoch).max();
    let plans = survivors.iter().filter_map(|(_, reply)| resume::decode(&reply.kept_plan));
    let plan = plans.filter(|plan| Some(plan.recovery_epoch) == epoch).last();
    Ok(plan.map(|plan| (Survey { survivors }, plan)))
}

fn check_city(topology: &Topology, lost_city: &str) -> Result<(), PlanError> {
    let cities: Vec<&str> = topology.cities.iter().map(|of| of.city.as_str()).collect();
    let found = topology.cities.iter().find(|of| of.city == lost_city && !of.is_witness);
    if found.is_none() || cities.len() < 2 {
        let (city, cities) = (lost_city.to_owned(), cities.join(", "));
        return Err(PlanError::City { city, cities });
    }
    Ok(())
}

/// Returns the endpoint and status of each responding node that no recovery has superseded, in
/// order of node id. A node that is listed under two addresses appears once.
fn taking_part<'a>(health: &Health<'a>) -> Vec<(&'a str, &'a GetStatusReply)> {
    let nodes = health.responding().iter().filter(|(_, status)| status.superseded_by_epoch == 0);
    let mut nodes: Vec<_> = nodes.map(|(node, status)| (node.endpoint.as_str(), *status)).collect();
    // Two machines with the same node id are both kept if their logs differ.
    nodes.dedup_by_key(|(_, of)| {
        (of.cluster_id.clone(), of.node_id, of.recovery_epoch, of.last_log_index)
    });
    nodes
}

fn refuse_answering(
    nodes: &[(&str, &GetStatusReply)],
    topology: &Topology,
    lost_city: &str,
) -> Result<(), PlanError> {
    let alive = nodes.iter().filter(|(_, status)| status.city == lost_city);
    let alive: Vec<&str> = alive.map(|(_, status)| status.node_name.as_str()).collect();
    let other = topology.cities.iter().find(|it| it.city != lost_city && !it.is_witness);
    let lost = lost_city.to_owned();
    match other.filter(|other| nodes.iter().all(|(_, status)| status.city != other.city)) {
        _ if alive.is_empty() => Ok(()),
        Some(other) => Err(PlanError::OtherCityLost { lost, other: other.city.clone() }),
        None => Err(PlanError::Answering { lost, answering: alive.join(", ") }),
    }
}
