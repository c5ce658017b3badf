//! What a caller is told when a call has no answer.

use std::collections::BTreeMap;

use tonic::Code;

/// The node's code for what its own state lacks and the others may have.
pub const NOT_KNOWN_HERE: &str = "NOT_KNOWN_HERE";

/// Why a call did not give its answer.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ClientError {
    /// The request was refused. With `log_index` in its metadata, the refusal is final for the
    /// request id: no attempt was applied, and a retry gets the same response. The exception is
    /// `REQUEST_ID_REUSED`, where the id belongs to a request with other content. Without
    /// `log_index`, the refusal says nothing about an earlier call with the same request id.
    #[error("{0}")]
    Rejected(Box<RejectedError>),
    /// The certificate does not allow this call.
    #[error("{reason}: {message}")]
    Denied {
        /// `NO_IDENTITY` or `NOT_AUTHORISED`.
        reason: String,
        /// The node's sentence.
        message: String,
    },
    /// The deadline passed without a response. If the call was a write, this call was not
    /// applied, but an earlier call with the same request id may still be: keep the id.
    /// A stale read also ends this way once no reachable node knows the requested item: see
    /// [`ClientError::is_not_known_here`].
    #[error("{call}: {}: {cause}", unanswered(*write, cause))]
    Unavailable {
        /// RPC.
        call: &'static str,
        /// Whether it would have changed something.
        write: bool,
        /// What the last attempt at each endpoint met.
        cause: String,
    },
    /// The write may or may not be applied: an attempt may have reached the log, and no later
    /// attempt got the log's decision.
    /// A retry with the same request id resolves it.
    #[error("{call}: outcome unknown; {}: {cause}", resolve(request_id))]
    Unknown {
        /// RPC.
        call: &'static str,
        /// Id to retry with; empty for a call that has none.
        request_id: String,
        /// What the last attempt at each endpoint met.
        cause: String,
    },
    /// A node's answer contradicts the protocol.
    #[error("{0}")]
    Protocol(String),
    /// The client is set up wrongly: address, certificate, key.
    #[error("{0}")]
    Setup(String),
}

fn unanswered(write: bool, cause: &str) -> &'static str {
    match write {
        true => {
            "no node accepted the call before its deadline; this attempt was not applied, but an \
             earlier attempt with the same request id may still be applied"
        }
        false if cause.contains(NOT_KNOWN_HERE) => {
            "whether there is such a thing nobody can tell now"
        }
        false => "no node answered before the deadline",
    }
}

fn resolve(request_id: &str) -> String {
    match request_id {
        "" => "see whether it was done before you retry".to_owned(),
        id => format!("retry with request id {id} and the same content"),
    }
}

/// A node's "no" with everything it said about it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}{}: {message}", if field.is_empty() { String::new() } else { format!(" ({field})") })]
pub struct RejectedError {
    /// Stable reason code, e.g. `PRICE_LIMIT`.
    pub reason: String,
    /// Request field at fault; empty when none is.
    pub field: String,
    /// A sentence for a person.
    pub message: String,
    /// gRPC status code.
    pub code: Code,
    /// Everything else the node attached, e.g. `log_index`.
    pub metadata: BTreeMap<String, String>,
}

impl ClientError {
    /// The node's reason code, when a node said no.
    #[must_use]
    pub fn reason(&self) -> Option<&str> {
        match self {
            Self::Rejected(rejected) => Some(&rejected.reason),
            Self::Denied { reason, .. } => Some(reason),
            Self::Unavailable { .. }
            | Self::Unknown { .. }
            | Self::Protocol(_)
            | Self::Setup(_) => None,
        }
    }

    /// Whether a node rejected the call with this reason code.
    #[must_use]
    pub fn is_rejected_with(&self, reason: &str) -> bool {
        matches!(self, Self::Rejected(rejected) if rejected.reason == reason)
    }

    /// Whether nodes without a quorum had not heard of what was asked for. It may be there
    /// all the same: retry later, or without accepting old answers.
    #[must_use]
    pub fn is_not_known_here(&self) -> bool {
        matches!(self, Self::Unavailable { cause, .. } if cause.contains(NOT_KNOWN_HERE))
    }

    /// Whether this call may have been applied. `false` says nothing about an earlier call with
    /// the same request id.
    #[must_use]
    pub fn outcome_unknown(&self) -> bool {
        matches!(self, Self::Unknown { .. })
    }
}
