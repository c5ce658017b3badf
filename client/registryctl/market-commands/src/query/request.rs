//! `query request`: the outcome of an earlier write.

use anyhow::Result;
use clap::Args;
use registry_client::proto::{GetRequestOutcomeRequest, RequestOutcome};
use registry_command_context::global::Global;
use registry_presentation::language::messages;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

#[derive(Debug, Args)]
pub struct Request {
    /// Request id of a write that you sent with this same identity.
    #[arg(value_name = "REQUEST_ID")]
    id: String,
}

impl Request {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = GetRequestOutcomeRequest { write_request_id: self.id.clone() };
        let reply = global.reads()?.get_request_outcome(request).await?;
        let record = Record::default().with_state(
            "outcome",
            reply.outcome().as_str_name(),
            "REQUEST_OUTCOME_",
        );
        let page = match reply.outcome() {
            RequestOutcome::Applied | RequestOutcome::Rejected => Page::default().one(
                record
                    .with("decided_log_index", reply.decided_log_index)
                    .with("decided_at_ms", reply.decided_at_ms)
                    .with("reason", reply.reason.as_str())
                    .with("refusal", messages::in_result(&reply.refusal_parts, &reply.refusal)),
            ),
            RequestOutcome::Unknown | RequestOutcome::Unspecified => {
                Page::default().one(record).with_notice(UNKNOWN)
            }
        };
        Ok(page.stamp(stamp(reply.stamp)))
    }
}

const UNKNOWN: &str = "The registry has no response for this id and your identity, but the write may \
    still be on its way. Repeat it only with the same request id. If it is more than 30 days old, \
    check the account's statement instead.";
