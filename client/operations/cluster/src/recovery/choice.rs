//! Makes the stopped ledger of a split continue, after it has stopped the other ledger.

use std::collections::BTreeSet;

use futures::future::join_all;
use prost::Message as _;
use registry_client::proto::{GetStatusReply, RecoveryPlan};
use registry_client::{ClientError, OperatorClient};
use registry_wording::error_texts;

use crate::health::Health;

/// Why a ledger does not continue.
#[error_texts]
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ChoiceError {
    /// The city has no stopped ledger.
    #[error(
        "no responding node in {city} has a stopped ledger with bookings of its own: list the \
         nodes of both cities in --endpoints, and check `cluster status`"
    )]
    NotStopped {
        /// The city that was chosen.
        city: String,
    },
    /// The other ledger could still reach a quorum.
    #[error(
        "too few nodes of the other ledger can be stopped, so {city} stays stopped: list the \
         nodes of both cities in --endpoints, start any that are down, and run this command again"
    )]
    RivalMayServe {
        /// The city that was chosen.
        city: String,
    },
    /// The chosen ledger could not reach a quorum.
    #[error(
        "too few nodes of the stopped ledger in {city} respond, so it could not serve: start them, \
         list them in --endpoints, and run this command again"
    )]
    NoQuorum {
        /// The city that was chosen.
        city: String,
    },
    /// A node failed.
    #[error(transparent)]
    Client(#[from] ClientError),
}

/// How far a choice has come.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Choice {
    /// The operators who have approved. Nothing changes until there are two.
    pub approved_by: Vec<String>,
    /// The nodes of the other ledger that have stopped.
    pub stopped: Vec<String>,
    /// The nodes of the chosen ledger, which now serve or restart.
    pub resumed: Vec<String>,
    /// The nodes of the chosen ledger that stay stopped until the call is repeated.
    pub missed: Vec<String>,
}

/// Approves that the stopped ledger in `city` continues. With the second operator's approval,
/// this stops the other ledger and then resumes the chosen one. The call can be repeated.
///
/// # Errors
/// See [`ChoiceError`].
pub async fn choose_ledger(operator: &OperatorClient, city: &str) -> Result<Choice, ChoiceError> {
    let statuses = operator.statuses_of_all(0).await;
    let health = Health::new(&statuses);
    let nodes: Vec<(&str, &GetStatusReply)> =
        health.responding().iter().map(|(node, it)| (node.endpoint.as_str(), *it)).collect();
    let is_stopped = |it: &GetStatusReply| it.alarm_list.iter().any(|it| it.code == "LEDGER_SPLIT");
    // Both operators must approve on the same node.
    let signers = nodes.iter().filter(|(_, it)| it.city == city && is_stopped(it));
    let signer = signers.min_by_key(|(_, it)| it.node_id);
    let (signer, own) = signer.ok_or_else(|| ChoiceError::NotStopped { city: city.to_owned() })?;
    let may_serve = || ChoiceError::RivalMayServe { city: city.to_owned() };
    // Stop nothing unless the choice can be completed.
    let is_rival = |it: &GetStatusReply| !voters(own).flatten().any(|id| *id == it.node_id);
    let rivals: Vec<_> = nodes.iter().map(|(_, it)| *it).filter(|it| is_rival(it)).collect();
    // Nodes that missed the other ledger's failover have an earlier epoch, and stop nothing.
    let stopped_by = RecoveryPlan::decode(operator.inspect(signer, "").await?.later_plan);
    let epochs = rivals.iter().map(|rival| rival.recovery_epoch);
    let rival_epoch = epochs.fold(stopped_by.unwrap_or_default().recovery_epoch, u64::max);
    if !block_quorum(&rivals, rival_epoch) {
        return Err(may_serve());
    }
    let responds = |id: &&u64| nodes.iter().any(|(_, it)| it.node_id == **id);
    if !voters(own).all(|set| 2 * set.iter().filter(responds).count() > set.len()) {
        return Err(ChoiceError::NoQuorum { city: city.to_owned() });
    }

    let approval = operator.approve_choice(signer).await?;
    let mut outcome = Choice { approved_by: approval.approved_by, ..Choice::default() };
    let Some(choice) = approval.choice else { return Ok(outcome) };

    let calls = nodes.iter().map(|(endpoint, _)| operator.apply_choice(endpoint, &choice, false));
    let (mut stopped, mut chosen) = (Vec::new(), Vec::new());
    for (reply, (endpoint, node)) in join_all(calls).await.into_iter().zip(&nodes) {
        match reply {
            Ok(reply) if reply.is_chosen => chosen.push((endpoint, node)),
            Ok(reply) if reply.is_superseded => stopped.push(*node),
            Ok(_) | Err(_) => {}
        }
    }
    if !block_quorum(&stopped, rival_epoch) {
        return Err(may_serve());
    }
    outcome.stopped = stopped.iter().map(|node| node.node_name.clone()).collect();
    for (endpoint, node) in chosen {
        operator.apply_choice(endpoint, &choice, true).await?;
        outcome.resumed.push(node.node_name.clone());
    }
    let members = own.topology.iter().flat_map(|topology| &topology.nodes);
    let own_voters = members.filter(|node| voters(own).flatten().any(|id| *id == node.node_id));
    let names = own_voters.map(|node| node.node_name.clone());
    outcome.missed = names.filter(|name| !outcome.resumed.contains(name)).collect();
    Ok(outcome)
}

/// Returns the sets of voters in a node's ledger. A quorum needs a majority of each set.
fn voters(node: &GetStatusReply) -> impl Iterator<Item = &Vec<u64>> {
    node.topology.iter().flat_map(|topology| &topology.in_force).map(|set| &set.node_ids)
}

/// Returns whether the ledger that `nodes` have in a recovery epoch has no quorum without them.
fn block_quorum(nodes: &[&GetStatusReply], epoch: u64) -> bool {
    let nodes: Vec<_> = nodes.iter().filter(|node| node.recovery_epoch == epoch).collect();
    let ids: BTreeSet<u64> = nodes.iter().map(|node| node.node_id).collect();
    let blocks = |set: &Vec<u64>| 2 * set.iter().filter(|id| ids.contains(id)).count() >= set.len();
    !nodes.is_empty() && nodes.iter().all(|node| voters(node).any(blocks))
}
