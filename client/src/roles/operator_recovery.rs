//! An operator's calls for a failover and for a split ledger. Without a quorum there is no leader,
//! so every node is called individually.

use std::future::Future;
use std::time::Duration;

use prost::Message as _;
use registry_proto::registry::recovery_service_client::RecoveryServiceClient;
use registry_proto::registry::{
    ApplyChoiceReply, ApplyChoiceRequest, ApproveChoiceReply, ApproveChoiceRequest,
    ApproveRecoveryReply, ApproveRecoveryRequest, InspectReply, InspectRequest,
    ListLocalEventsReply, ListLocalEventsRequest, RecoverRequest, RecoveryPlan, RecoveryRehearsal,
    SignedDocument, WipeNodeRequest,
};
use registry_wording::text;
use sha2::{Digest as _, Sha256};
use tonic::transport::Channel;

use crate::error::{ClientError, Failure, classify};
use crate::roles::operator::OperatorClient;

/// Timeout for `Inspect`, during which the node tries the lost city's nodes in turn.
pub const INSPECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The credentials for using a sealed override.
#[derive(Clone, Debug, Default)]
pub struct SealedOverride {
    /// The secret whose hash is stored in the ledger.
    pub secret: Vec<u8>,
    /// The statements that nodes of both cities signed.
    pub statements: Vec<SignedDocument>,
}

impl OperatorClient {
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

    /// Approves that this node's stopped ledger continues after a split. The response to the second
    /// operator has the signed choice.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn approve_choice(&self, endpoint: &str) -> Result<ApproveChoiceReply, ClientError> {
        let request = self.connector().named(ApproveChoiceRequest {});
        let mut client = self.recovery_at(endpoint)?;
        self.answer("approve_choice", client.approve_choice(request)).await
    }

    /// Gives one node a signed choice. A node of the other ledger stops, and a node of the chosen
    /// ledger continues if `resumes` is set.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn apply_choice(
        &self,
        endpoint: &str,
        choice: &SignedDocument,
        resumes: bool,
    ) -> Result<ApplyChoiceReply, ClientError> {
        let request = ApplyChoiceRequest { choice: Some(choice.clone()), resumes };
        let mut client = self.recovery_at(endpoint)?;
        self.effect("apply_choice", client.apply_choice(self.connector().named(request))).await
    }

    /// Reads a page of one node's own journal, even if that node has stopped.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn local_events(
        &self,
        endpoint: &str,
        after_event: u64,
        page_size: u32,
        with_requests: bool,
    ) -> Result<ListLocalEventsReply, ClientError> {
        let request = ListLocalEventsRequest { after_event, page_size, with_requests };
        let request = self.connector().named(request);
        let mut client = self.recovery_at(endpoint)?;
        self.answer("list_local_events", client.list_local_events(request)).await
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
