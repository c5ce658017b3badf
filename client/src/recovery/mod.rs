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
use std::future::Future;
use std::time::Duration;

use futures::future::join_all;
use prost::Message as _;
use registry_proto::registry::recovery_service_client::RecoveryServiceClient;
use registry_proto::registry::{
    ApproveRecoveryReply, ApproveRecoveryRequest, GetStatusReply, InspectReply, InspectRequest,
    RecoverRequest, RecoveryPlan, RecoveryRehearsal, SignedDocument, Topology, WipeNodeRequest,
};
use registry_wording::text;
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;
use tonic::transport::Channel;

pub use self::choice::{Choice, ChoiceError};
pub use self::evidence::Proof;
pub use self::plan::{PlanError, Survey, plan_sha256};
pub use self::resume::NextPlan;
pub use self::split::{Bookings, Branch, Comparison, SplitError};
use crate::error::{ClientError, Failure, classify};
use crate::health::Health;
use crate::roles::operator::OperatorClient;

/// Timeout for `Inspect`, during which the node tries the lost city's nodes in turn.
const INSPECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The credentials for using a sealed override.
#[derive(Clone, Debug, Default)]
pub struct SealedOverride {
    /// The secret whose hash is stored in the ledger.
    pub secret: Vec<u8>,
    /// The statements that nodes of both cities signed.
    pub statements: Vec<SignedDocument>,
}

impl OperatorClient {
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
    pub async fn survey(&self, lost_city: &str) -> Result<Survey, PlanError> {
        let nodes = self.statuses_of_all(0).await;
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
            .map(async |(endpoint, _)| (self.inspect(endpoint, lost_city).await, began.elapsed()));
        let mut survivors = Vec::new();
        for ((reply, waited), (endpoint, status)) in join_all(asked).await.into_iter().zip(&in_part)
        {
            let reply = match reply {
                Ok(reply) => reply,
                Err(ClientError::Unavailable { cause, .. }) => {
                    // A node that closes its connection is not hung. It has stopped, or restarts
                    // for a repair, and counts as down.
                    let has_timed_out =
                        waited >= INSPECT_TIMEOUT.min(self.connector().call_timeout());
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
    pub async fn last_recovery(&self) -> Result<Option<(Survey, RecoveryPlan)>, PlanError> {
        let nodes = self.statuses_of_all(0).await;
        let in_part = taking_part(&Health::new(&nodes));
        let asked = in_part.iter().map(|(endpoint, _)| self.inspect(endpoint, ""));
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

    /// Returns the state of one node's log, and the nodes of `lost_city` that it can still reach.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn inspect(
        &self,
        endpoint: &str,
        lost_city: &str,
    ) -> Result<InspectReply, ClientError> {
        let lost_city = lost_city.to_owned();
        self.inspect_with(endpoint, InspectRequest { lost_city, ..Default::default() }).await
    }

    pub(crate) async fn inspect_with(
        &self,
        endpoint: &str,
        request: InspectRequest,
    ) -> Result<InspectReply, ClientError> {
        let mut client = self.recovery_at(endpoint)?;
        let mut request = self.connector().named(request);
        request.set_timeout(INSPECT_TIMEOUT);
        let reply = self.answer("inspect", client.inspect(request)).await?;
        registry_wording::import(&reply.origins);
        Ok(reply)
    }

    /// Has one survivor run the checks of [`Self::recover`], except for the approvals. Nothing is
    /// changed, and the override's secret is not sent.
    ///
    /// # Errors
    /// `Rejected` with `NOT_RECOVERED` and an explanation if the node would refuse the plan.
    pub async fn rehearse_recovery(
        &self,
        endpoint: &str,
        plan: &RecoveryPlan,
        sealed: Option<&SealedOverride>,
    ) -> Result<(), ClientError> {
        let mut rehearsal =
            RecoveryRehearsal { plan: plan.encode_to_vec().into(), ..Default::default() };
        if let Some(sealed) = sealed {
            rehearsal.override_secret_sha256 = Sha256::digest(&sealed.secret).to_vec().into();
            rehearsal.override_statements.clone_from(&sealed.statements);
        }
        let request = InspectRequest { rehearsal: Some(rehearsal), ..Default::default() };
        self.inspect_with(endpoint, request).await.map(drop)
    }

    /// Approves a plan at one survivor. Returns the people who have approved it at that node so
    /// far.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn approve_recovery(
        &self,
        endpoint: &str,
        plan: &RecoveryPlan,
    ) -> Result<Vec<String>, ClientError> {
        Ok(self.record_recovery_approval(endpoint, plan).await?.approved_by)
    }

    /// Approves a plan at one survivor. The response also says whether the caller had approved the
    /// plan before.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn record_recovery_approval(
        &self,
        endpoint: &str,
        plan: &RecoveryPlan,
    ) -> Result<ApproveRecoveryReply, ClientError> {
        let request = ApproveRecoveryRequest { plan: plan.encode_to_vec().into() };
        let request = self.connector().named(request);
        let mut client = self.recovery_at(endpoint)?;
        self.answer("approve_recovery", client.approve_recovery(request)).await
    }

    /// Executes a plan at one survivor.
    ///
    /// # Errors
    /// `Rejected` with `NOT_RECOVERED` and an explanation if the node refuses. This call then
    /// changed nothing. `Unknown` if the node may have executed the plan without responding.
    pub async fn recover(
        &self,
        endpoint: &str,
        plan: &RecoveryPlan,
        sealed: Option<&SealedOverride>,
    ) -> Result<(), ClientError> {
        let plan = plan.encode_to_vec().into();
        let mut request = RecoverRequest { plan, ..RecoverRequest::default() };
        if let Some(sealed) = sealed {
            request.override_secret = sealed.secret.clone().into();
            request.override_statements.clone_from(&sealed.statements);
        }
        let request = self.connector().named(request);
        let mut client = self.recovery_at(endpoint)?;
        self.effect("recover", client.recover(request)).await.map(drop)
    }

    /// Deletes the data of a node that is no longer part of the cluster, such as a node of a lost
    /// city after a failover.
    ///
    /// # Errors
    /// `Rejected` with `NOT_WIPED` if the node still participates in the cluster or has another
    /// name. `Unknown` if the node may have deleted its data without responding.
    pub async fn wipe_node(&self, endpoint: &str, node_name: &str) -> Result<(), ClientError> {
        let request = WipeNodeRequest { node_name: node_name.to_owned(), ..Default::default() };
        self.wipe_node_with(endpoint, request).await
    }

    /// Like [`Self::wipe_node`], but can also discard the bookings of a split ledger.
    ///
    /// # Errors
    /// The errors of [`Self::wipe_node`].
    pub async fn wipe_node_with(
        &self,
        endpoint: &str,
        request: WipeNodeRequest,
    ) -> Result<(), ClientError> {
        let request = self.connector().named(request);
        let mut client = self.recovery_at(endpoint)?;
        self.effect("wipe_node", client.wipe_node(request)).await.map(drop)
    }

    /// Waits for one node's response, up to the call timeout.
    pub(crate) async fn answer<T>(
        &self,
        call: &'static str,
        asked: impl Future<Output = Result<tonic::Response<T>, tonic::Status>>,
    ) -> Result<T, ClientError> {
        let within = self.connector().call_timeout();
        let unavailable = |cause| ClientError::Unavailable { call, write: false, cause };
        match tokio::time::timeout(within, Box::pin(asked)).await {
            Ok(Ok(reply)) => Ok(reply.into_inner()),
            Ok(Err(status)) => Err(match classify(&status) {
                Failure::Final(error) => error,
                Failure::Retry(retry) => unavailable(retry.cause),
            }),
            Err(_) => Err(unavailable(text!("no answer within {} ms", within.as_millis()))),
        }
    }

    /// Waits for one node's response to a call that changes the node. If the node may have
    /// received the call and does not respond, the outcome is unknown.
    async fn effect<T>(
        &self,
        call: &'static str,
        response: impl Future<Output = Result<tonic::Response<T>, tonic::Status>>,
    ) -> Result<T, ClientError> {
        let within = self.connector().call_timeout();
        let unknown = |cause| ClientError::Unknown { call, request_id: String::new(), cause };
        match tokio::time::timeout(within, Box::pin(response)).await {
            Ok(Ok(reply)) => Ok(reply.into_inner()),
            Ok(Err(status)) => Err(match classify(&status) {
                Failure::Final(error) => error,
                Failure::Retry(retry) if retry.not_applied => {
                    ClientError::Unavailable { call, write: false, cause: retry.cause }
                }
                Failure::Retry(retry) => unknown(retry.cause),
            }),
            Err(_) => Err(unknown(text!("no answer within {} ms", within.as_millis()))),
        }
    }

    fn recovery_at(&self, endpoint: &str) -> Result<RecoveryServiceClient<Channel>, ClientError> {
        Ok(RecoveryServiceClient::new(self.connector().channel_to(endpoint)?))
    }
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
