//! Looks up the stored response to one of the caller's own writes.

use registry_proto::registry::{Consistency, GetRequestOutcomeReply, RequestOutcome};
use tonic::Status;

use crate::security::Caller;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::status;

pub(super) async fn get(
    gateway: &Gateway,
    caller: &Caller,
    request_id: &str,
) -> Result<GetRequestOutcomeReply, Status> {
    let actor = caller.principal.actor();
    let read = gateway
        .read(Consistency::Linearizable.into(), |ledger| ledger.answer_to(&actor, request_id));
    let (stamp, answer) = read.await?;
    let mut reply = GetRequestOutcomeReply { stamp: Some(stamp), ..Default::default() };
    let Some(answer) = answer else {
        reply.set_outcome(RequestOutcome::Unknown);
        return Ok(reply);
    };
    (reply.decided_log_index, reply.decided_at_ms) = (answer.log_index, answer.ledger_time.0);
    match answer.outcome {
        Ok(_) => reply.set_outcome(RequestOutcome::Applied),
        Err(rejection) => {
            let (reason, message) = status::visible(&rejection);
            reply.set_outcome(RequestOutcome::Rejected);
            reason.code().clone_into(&mut reply.reason);
            (reply.refusal, reply.refusal_parts) =
                (message.to_string(), status::message_parts(&message));
        }
    }
    Ok(reply)
}
