//! Decodes maker-checker requests and the commands that they contain.

use prost::Message as _;
use registry_ledger::{
    Approval, Command, ControlsCommand, PROPOSAL_BYTES_LIMIT, ProposalId, Reason, Rejection,
};
use registry_proto::access::Proposers;
use registry_proto::registry::controlled_command::Command as Content;
use registry_proto::registry::{
    ControlledCommand, DeclineRequest, ProposeRequest, WithdrawRequest,
};
use registry_proto::storage::{Approve, ExpireDue};

use super::{decoders, messages};
use crate::decode::{controls, fields};

pub(super) fn propose(message: &ProposeRequest) -> Result<Command, Rejection> {
    if message.content.len() > PROPOSAL_BYTES_LIMIT {
        return fields::too_long("content", message.content.len(), PROPOSAL_BYTES_LIMIT, "bytes");
    }
    // Reject invalid content now, so that no checker spends time on it.
    controlled(&message.content)?;
    let time_to_live_ms = fields::time_to_live_ms(message.time_to_live_ms);
    Ok(Command::Propose { content: message.content.to_vec(), time_to_live_ms })
}

/// Decodes an approval together with the approved content, in the same way on every node.
pub(super) fn approve(message: &Approve) -> Result<Command, Rejection> {
    let request = message.request.clone().unwrap_or_default();
    let proposal = proposal(request.proposal_id)?;
    let content_sha256 = fields::sha256(&request.content_sha256, "content_sha256")?;
    let content = match &message.content[..] {
        [] => None,
        content => {
            let mut command = controlled(content)?;
            if let Command::Controls(ControlsCommand::Reverse { details, .. }) = &mut command {
                **details = controls::booking_details(&message.reversed_events)?;
            }
            Some((content.to_vec(), Box::new(command)))
        }
    };
    Ok(Command::Approve(Approval { proposal, content_sha256, content }))
}

pub(super) fn decline(message: &DeclineRequest) -> Result<Command, Rejection> {
    Ok(Command::Decline {
        proposal: proposal(message.proposal_id)?,
        reason: fields::text(&message.reason, "reason", fields::LINE_BYTES)?,
    })
}

pub(super) fn withdraw_proposal(message: &WithdrawRequest) -> Result<Command, Rejection> {
    Ok(Command::WithdrawProposal(proposal(message.proposal_id)?))
}

fn proposal(id: u64) -> Result<ProposalId, Rejection> {
    if id == 0 { fields::missing("proposal_id") } else { Ok(ProposalId(id)) }
}

/// Decodes a proposal's content into a ledger command.
fn controlled(content: &[u8]) -> Result<Command, Rejection> {
    const FIELD: &str = "content";
    if content.is_empty() {
        return fields::missing(FIELD);
    }
    let decoded = ControlledCommand::decode(content).map_err(|error| {
        let message = messages::content_invalid(error);
        Rejection::new(Reason::Malformed, FIELD, message)
    })?;
    // The checker approves the hash of these bytes, so they must contain nothing that is hidden
    // from the checker.
    if decoded.encode_to_vec() != content {
        let message = messages::content_not_canonical();
        return Err(Rejection::new(Reason::Malformed, FIELD, message));
    }
    match &decoded.command {
        Some(content) => decoders::decode_content(content),
        // An unknown command decodes as `None`.
        None => Err(Rejection::new(Reason::Malformed, FIELD, messages::content_unknown())),
    }
}

/// Returns the command in a proposal's content, if this release knows it.
pub(crate) fn content(bytes: &[u8]) -> Option<Content> {
    ControlledCommand::decode(bytes).ok()?.command
}

/// Returns the callers that may propose or decide a proposal with this content.
pub(crate) fn proposers(bytes: &[u8]) -> Proposers {
    content(bytes).as_ref().map(Proposers::of).unwrap_or_default()
}

/// Decodes the command that the leader proposes when a deadline has passed.
#[expect(clippy::unnecessary_wraps, reason = "as every decoder")]
pub(super) fn expire_due(_: &ExpireDue) -> Result<Command, Rejection> {
    Ok(Command::ExpireDue)
}
