//! A maker-checker pair of registry officers: one proposes and the other approves.

use std::collections::BTreeMap;

use prost::Message as _;
use registry_proto::methods::control_service;
use registry_proto::registry::approve_reply::Result as Approved;
use registry_proto::registry::controlled_command::Command;
use registry_proto::registry::{
    AccountsOpened, ApproveReply, ApproveRequest, BookLoading, ControlledCommand, Day, FreezeStep,
    Holding, InclusiveQuota, Issuance, Platform, PledgeStep, ProposeRequest, Resumption,
    Suspension, WithdrawRequest,
};
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use crate::BankClient;
use crate::error::ClientError;
use crate::roles::registry::RegistryClient;
use crate::transport::request_ids;
use registry_core::ids::MAX_REQUEST_ID_BYTES;

/// Maximum length of the request id that maker and checker share. It leaves room for the suffix
/// that each officer's request adds.
pub const MAX_SHARED_ID_BYTES: usize = MAX_REQUEST_ID_BYTES - ":propose".len();

/// A maker and a checker in one client, for programs that are trusted with both officers'
/// identities, such as a job that populates a test registry.
///
/// In normal operation, two people call [`RegistryClient::propose`] and
/// [`RegistryClient::approve`], each with their own identity.
#[derive(Clone, Debug)]
pub struct TwoOfficers {
    maker: RegistryClient,
    checker: RegistryClient,
    pub(crate) banks: BTreeMap<u32, BankClient>,
}

impl TwoOfficers {
    /// Creates the pair. Maker and checker must be different people.
    #[must_use]
    pub fn new(maker: RegistryClient, checker: RegistryClient) -> Self {
        Self { maker, checker, banks: BTreeMap::new() }
    }

    /// Returns the maker's client, which proposes commands and executes those that need no
    /// approval.
    #[must_use]
    pub fn maker(&self) -> &RegistryClient {
        &self.maker
    }

    /// Returns the checker's client, which approves proposals.
    #[must_use]
    pub fn checker(&self) -> &RegistryClient {
        &self.checker
    }

    /// Proposes and approves a command.
    ///
    /// The command is executed at most once per `request_id`, which has 1 to 56 characters. If the
    /// approval is rejected, the proposal is withdrawn, so that no other officer can approve it later.
    ///
    /// # Errors
    /// Any [`ClientError`]. `Unknown` contains the request id of the whole operation. Retry with
    /// that id to get the result.
    pub async fn carry_out(
        &self,
        request_id: &str,
        command: Command,
    ) -> Result<ApproveReply, ClientError> {
        let content = ControlledCommand { command: Some(command) }.encode_to_vec();
        let id = match request_id {
            "" => {
                request_ids::choose(&self.maker.connector, control_service::propose.path, &content)?
            }
            given if given.len() <= MAX_SHARED_ID_BYTES => given.to_owned(),
            given => {
                return Err(ClientError::Setup(text!(
                    "request id {given:?} must be at most {MAX_SHARED_ID_BYTES} characters"
                )));
            }
        };
        // Report the shared id, not the id of the failed step. A retry with a step's id would
        // propose and approve the command a second time.
        let with_shared_id = |error: ClientError| match error {
            ClientError::Unknown { call, cause, .. } => {
                ClientError::Unknown { call, request_id: id.clone(), cause }
            }
            other => other,
        };
        // Compute the hash locally instead of trusting the node's response, so that the checker
        // approves exactly this content.
        let content_sha256 = Sha256::digest(&content).to_vec();
        let propose = ProposeRequest {
            request_id: format!("{id}:propose"),
            content: content.into(),
            ..Default::default()
        };
        let proposal_id = self.maker.propose(propose).await.map_err(with_shared_id)?.proposal_id;
        let approve = ApproveRequest {
            request_id: format!("{id}:approve"),
            proposal_id,
            content_sha256: content_sha256.into(),
        };
        let approved = self.checker.approve(approve).await.map_err(with_shared_id);
        if let Err(ClientError::Rejected(_) | ClientError::Denied { .. }) = &approved {
            let withdraw = WithdrawRequest { request_id: format!("{id}:undo"), proposal_id };
            // The approval's error is returned even if the withdrawal fails because the proposal is
            // already gone.
            if let Err(error) = self.maker.withdraw(withdraw).await {
                tracing::warn!(proposal_id, %error, "failed to withdraw the proposal after its approval was rejected");
            }
        }
        approved
    }

    /// Issues units into an account's registered position.
    ///
    /// # Errors
    /// Same as [`TwoOfficers::carry_out`].
    pub async fn issue(&self, request_id: &str, units: Issuance) -> Result<Holding, ClientError> {
        match self.carry_out(request_id, Command::Issuance(units)).await?.result {
            Some(Approved::Holding(holding)) => Ok(holding),
            other => Err(unexpected(&other)),
        }
    }

    /// Atomically opens many accounts with their opening balances.
    ///
    /// # Errors
    /// Same as [`TwoOfficers::carry_out`].
    pub async fn load_books(
        &self,
        request_id: &str,
        books: BookLoading,
    ) -> Result<AccountsOpened, ClientError> {
        match self.carry_out(request_id, Command::BookLoading(books)).await?.result {
            Some(Approved::Accounts(opened)) => Ok(opened),
            other => Err(unexpected(&other)),
        }
    }

    /// Activates a pledge, enforces it, or releases it on a court's order.
    ///
    /// # Errors
    /// Same as [`TwoOfficers::carry_out`].
    pub async fn pledge_step(
        &self,
        request_id: &str,
        command: Command,
    ) -> Result<PledgeStep, ClientError> {
        match self.carry_out(request_id, command).await?.result {
            Some(Approved::Pledge(step)) => Ok(step),
            other => Err(unexpected(&other)),
        }
    }

    /// Imposes a court freeze, seizes the frozen assets, or lifts the freeze.
    ///
    /// # Errors
    /// Same as [`TwoOfficers::carry_out`].
    pub async fn freeze_step(
        &self,
        request_id: &str,
        command: Command,
    ) -> Result<FreezeStep, ClientError> {
        match self.carry_out(request_id, command).await?.result {
            Some(Approved::Freeze(step)) => Ok(step),
            other => Err(unexpected(&other)),
        }
    }

    /// Increases a platform's credit quota. The first quota also admits the platform.
    ///
    /// # Errors
    /// Same as [`TwoOfficers::carry_out`].
    pub async fn grant_quota(
        &self,
        request_id: &str,
        quota: InclusiveQuota,
    ) -> Result<Platform, ClientError> {
        match self.carry_out(request_id, Command::InclusiveQuota(quota)).await?.result {
            Some(Approved::Platform(platform)) => Ok(platform),
            other => Err(unexpected(&other)),
        }
    }

    /// Suspends a settlement day.
    ///
    /// # Errors
    /// Same as [`TwoOfficers::carry_out`].
    pub async fn suspend_day(&self, request_id: &str, date: &str) -> Result<Day, ClientError> {
        let command = Command::Suspension(Suspension { date: date.to_owned() });
        self.day_step(request_id, command).await
    }

    /// Resumes a suspended settlement day.
    ///
    /// # Errors
    /// Same as [`TwoOfficers::carry_out`].
    pub async fn resume_day(&self, request_id: &str, date: &str) -> Result<Day, ClientError> {
        let command = Command::Resumption(Resumption { date: date.to_owned() });
        self.day_step(request_id, command).await
    }

    async fn day_step(&self, request_id: &str, command: Command) -> Result<Day, ClientError> {
        match self.carry_out(request_id, command).await?.result {
            Some(Approved::Day(day)) => Ok(day),
            other => Err(unexpected(&other)),
        }
    }
}

fn unexpected(result: &Option<Approved>) -> ClientError {
    ClientError::Protocol(text!("unexpected response to the approval: {result:?}"))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tonic::{Code, Status};

    use super::*;
    use crate::Connector;
    use crate::transport::fake_node::{FakeNode, Script, outcome_unknown, status};

    /// Suspends a day at a fake node, which responds to the approval with `approve`. Returns the
    /// outcome, and the node's record of requests to withdraw the proposal.
    async fn suspend(
        approve: impl Fn() -> Result<ApproveReply, Status> + Send + Sync + 'static,
    ) -> (Result<Day, ClientError>, Vec<String>) {
        let approve = Box::new(move |_| approve());
        let node = FakeNode::start(Script { approve, ..Default::default() }).await;
        let timeout = Duration::from_secs(2);
        let connector = Connector::plaintext(std::slice::from_ref(&node.address), timeout);
        let officer = RegistryClient::new(connector);
        let officers = TwoOfficers::new(officer.clone(), officer);
        let outcome = officers.suspend_day("a", "2021-12-16").await;
        (outcome, node.asked())
    }

    #[tokio::test]
    async fn a_refused_proposal_is_withdrawn() {
        let cases = [
            (Code::FailedPrecondition, "SELF_APPROVAL"),
            (Code::PermissionDenied, "NOT_AUTHORISED"),
        ];
        for (code, reason) in cases {
            let (outcome, withdrawn) = suspend(move || Err(status(code, reason, &[]))).await;
            assert_eq!(outcome.expect_err("refused").reason(), Some(reason));
            assert_eq!(withdrawn, ["a:undo of 7"]);
        }
    }

    #[tokio::test]
    async fn a_proposal_that_may_be_approved_stays() {
        let (outcome, withdrawn) = suspend(|| Err(outcome_unknown())).await;
        let Err(ClientError::Unknown { request_id, .. }) = outcome else { panic!("{outcome:?}") };
        assert_eq!(request_id, "a", "the id to retry with is the shared id");
        assert!(withdrawn.is_empty(), "{withdrawn:?}");
        let day = Some(Approved::Day(Day::default()));
        let (outcome, withdrawn) =
            suspend(move || Ok(ApproveReply { result: day.clone(), ..Default::default() })).await;
        assert!(outcome.is_ok() && withdrawn.is_empty(), "{outcome:?} {withdrawn:?}");
    }
}
