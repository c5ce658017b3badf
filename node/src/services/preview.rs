//! The preview service: evaluates a write on a fork of the ledger, and commits nothing.
//!
//! The write's own handler runs, so the caller gets exactly the same checks. The gateway intercepts
//! the handler's command instead of proposing it. Handlers that reach the log in another way cannot
//! be previewed.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use registry_ledger::{Entry, Reason, Receipt, Rejection};
use registry_proto::dispatch::{Route, UnaryCall};
use registry_proto::registry::preview_service_server::PreviewService;
use registry_proto::registry::{ApproveRequest, PreviewReply, PreviewRequest};
use registry_proto::storage::log_command::Command;
use registry_proto::storage::{Approve, LogBatch, LogCommand};
use sha2::{Digest as _, Sha256};
use tonic::{Request, Response, Status};

use crate::env::blocking;
use crate::operations::{self, access};
use crate::raft::{Refusal, Unavailable, now_ms};
use crate::security::{Caller, Port, Role};
use crate::services::controls::maker_checker::check_before_approval;
use crate::services::messages;
use crate::services::quota::CallQuota;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::scheduler::QueryKind;
use crate::services::rpc::status;

/// The service whose handlers change the cluster beside their commands.
const CLUSTER_SERVICE: &str = "registry.v1.ClusterService/";

tokio::task_local! {
    /// Set while a handler runs for a preview. It receives the handler's command.
    static INTERCEPTED: Arc<Mutex<Option<LogCommand>>>;
}

/// Takes a command that must not be proposed because it is only previewed, and fails so that its
/// handler ends.
pub(super) fn intercept(command: &LogCommand) -> Result<(), Status> {
    match INTERCEPTED.try_with(|slot| *slot.lock() = Some(command.clone())) {
        Ok(()) => Err(Status::aborted("")),
        Err(_) => Ok(()),
    }
}

pub(super) struct Previews {
    gateway: Gateway,
    /// The handlers of the writes that can be previewed, by their names in the access table.
    writes: HashMap<&'static str, UnaryCall>,
}

impl Previews {
    pub(super) fn new<'a>(gateway: Gateway, routes: impl Iterator<Item = &'a Route>) -> Self {
        let calls = routes.filter_map(Route::unary_call);
        let calls = calls.map(|(path, call)| (path.trim_start_matches('/'), call));
        let is_write = |rpc: &str| access::is_write(rpc) && !rpc.starts_with(CLUSTER_SERVICE);
        Self { gateway, writes: calls.filter(|(rpc, _)| is_write(rpc)).collect() }
    }

    /// Runs the write's handler under the caller's rights, and returns the command that it built.
    async fn command_of(&self, request: Request<PreviewRequest>) -> Result<LogCommand, Status> {
        let caller = Caller::of_party(request.extensions())?;
        let (metadata, mut extensions, PreviewRequest { method, request }) = request.into_parts();
        let found = self.writes.get(&*method).zip(access::row(Port::Client, &method));
        let Some((call, (_, rule))) = found else {
            let message = messages::not_previewable(&method);
            return Err(status::rejected(&Rejection::new(Reason::Malformed, "method", message)));
        };
        let caller = Caller { rpc: rule.rpc, signature: None, ..caller };
        let denied = || caller.denied(&registry_wording::text!("call {rpc}", rpc = rule.rpc));
        let scope = rule.scope_of(caller.principal.role).ok_or_else(denied)?;
        extensions.insert(Caller { scope, ..caller });
        if let Some(quota) = extensions.get::<CallQuota>() {
            quota.carry(rule.rpc, &request).map_err(|limit| status::refused_at_limit(&limit))?;
        }

        let slot = Arc::default();
        let handler = call.run(Request::from_parts(metadata, extensions, request));
        let ended = INTERCEPTED.scope(Arc::clone(&slot), handler).await;
        let command = slot.lock().take();
        match (command, ended) {
            (Some(command), _) => Ok(command),
            (None, Err(status)) => Err(status),
            (None, Ok(_)) => Err(status::fault("a previewed write ended without a command")),
        }
    }

    /// Returns the approval of a proposal by a colleague of its maker, without the proposal's id.
    async fn approval_of(
        &self,
        role: Role,
        command: &LogCommand,
    ) -> Result<Option<Approve>, Status> {
        let has_checkers =
            matches!(role, Role::Registry | Role::Operator | Role::Firm | Role::Bank);
        let Some(Command::Propose(proposal)) = command.command.as_ref().filter(|_| has_checkers)
        else {
            return Ok(None);
        };
        let checked = check_before_approval(&self.gateway, operations::content(&proposal.content));
        let request = ApproveRequest {
            request_id: proposal.request_id.clone(),
            proposal_id: 0,
            content_sha256: Bytes::copy_from_slice(&Sha256::digest(&proposal.content)),
        };
        let (content, reversed_events) = (proposal.content.clone(), checked.await?);
        Ok(Some(Approve { request: Some(request), content, reversed_events }))
    }
}

/// Converts a command to an entry as if the leader appended it after `log_index`.
fn entry_of(term: u64, log_index: u64, command: &LogCommand) -> Result<Entry, Rejection> {
    let batch = LogBatch { proposed_at_ms: now_ms(), ..Default::default() };
    operations::log_entry(term, log_index.saturating_add(1), &batch, command)
}

#[tonic::async_trait]
impl PreviewService for Previews {
    async fn preview(
        &self,
        request: Request<PreviewRequest>,
    ) -> Result<Response<PreviewReply>, Status> {
        let (gateway, role) =
            (&self.gateway, Caller::of_party(request.extensions())?.principal.role);
        let unavailable = |reason: Unavailable| gateway.unavailable(&reason);
        let rejected = |rejection: Rejection| status::rejected(&rejection);
        gateway.replica.leading().map_err(unavailable)?;
        let command = self.command_of(request).await?;
        gateway.barrier().await?;
        gateway.replica.proposal().add(&command).map_err(|refusal| match refusal {
            Refusal::Rejected(rejection) => rejected(rejection),
            Refusal::Unavailable(reason) => unavailable(reason),
        })?;
        let approval = self.approval_of(role, &command).await;
        let mut entry = entry_of(0, 0, &command).map_err(rejected)?;

        let turn = gateway.scheduler.turn(QueryKind::Scan).await;
        gateway.must_serve()?;
        let mut view = gateway.replica.ledger().write().await;
        let stamp = Some(gateway.stamp(&view, Basis::Quorum));
        (entry.term, entry.log_index) = (view.term, view.log_index.saturating_add(1));
        if let Some(outcome) = view.ledger.known_outcome(&entry) {
            let reply = PreviewReply { stamp, is_repeated: true, includes_approval: false };
            return outcome.map(|_| Response::new(reply)).map_err(rejected);
        }
        let mut fork = turn.measure(|| view.ledger.fork());
        drop(view);

        let evaluate = move || {
            let Receipt::Proposed { proposal, .. } = fork.evaluate(&entry).map_err(rejected)?
            else {
                return Ok(false);
            };
            let Some(mut approval) = approval? else { return Ok(false) };
            approval.request.get_or_insert_default().proposal_id = proposal.0;
            let (actor, command) = (format!("{}-checker", entry.actor), Command::Approve(approval));
            let command = LogCommand { actor, command: Some(command), ..Default::default() };
            let approved = entry_of(entry.term, entry.log_index, &command);
            let approved = approved.and_then(|approval| fork.evaluate(&approval));
            approved.map(|_| true).map_err(|rejection| status::rejected_at_approval(&rejection))
        };
        let evaluated = blocking(move || turn.measure(evaluate)).await;
        let includes_approval = evaluated.map_err(|error| status::fault(&error.to_string()))??;
        Ok(Response::new(PreviewReply { stamp, is_repeated: false, includes_approval }))
    }
}
