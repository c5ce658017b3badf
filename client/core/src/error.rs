//! Errors returned by calls to the registry.

use std::collections::BTreeMap;

use tonic::Code;

/// Reason code from a node whose possibly stale state does not contain an item that other nodes may
/// have.
pub const NOT_KNOWN_HERE: &str = "NOT_KNOWN_HERE";

/// Why a call failed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ClientError {
    /// The request was rejected.
    ///
    /// With `log_index` in its metadata, the rejection is final for the request id: no attempt was
    /// applied, and a retry gets the same response. The exception is `REQUEST_ID_REUSED`, where the
    /// id belongs to a request with other content. Without `log_index`, the rejection says nothing
    /// about an earlier call with the same request id.
    #[error("{0}")]
    Rejected(Box<RejectedError>),
    /// The caller's TLS certificate does not authorise this call.
    #[error("{reason}: {message}")]
    Denied {
        /// `NO_IDENTITY` or `NOT_AUTHORISED`.
        reason: String,
        /// The node's error message.
        message: String,
    },
    /// The deadline passed without a response.
    ///
    /// If the call was a write, this call was not applied, but an earlier call with the same
    /// request id may still be: keep the id. A stale read also ends this way once no reachable node
    /// knows the requested item: see [`ClientError::is_not_known_here`].
    #[error("{call}: {}: {cause}", unanswered(*write, cause))]
    Unavailable {
        /// Name of the RPC.
        call: &'static str,
        /// Whether the call is a write.
        write: bool,
        /// The error of the last attempt at each endpoint.
        cause: String,
    },
    /// The write may or may not be applied: an attempt may have reached the log, and no later
    /// attempt got the log's decision.
    /// A retry with the same request id resolves it.
    #[error("{call}: outcome unknown; {}: {cause}", resolve(request_id))]
    Unknown {
        /// Name of the RPC.
        call: &'static str,
        /// The request id to retry with. Empty if the call has no request id.
        request_id: String,
        /// The error of the last attempt at each endpoint.
        cause: String,
    },
    /// A node's response violates the protocol.
    #[error("{0}")]
    Protocol(String),
    /// The client is misconfigured, for example with an invalid address, TLS certificate or key.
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
            "no reachable node can currently tell whether the item exists"
        }
        false => "no node answered before the deadline",
    }
}

fn resolve(request_id: &str) -> String {
    match request_id {
        "" => "check whether it was applied before you retry".to_owned(),
        id => format!("retry with request id {id} and the same content"),
    }
}

/// A node's rejection, with all its details.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}{}: {message}", if field.is_empty() { String::new() } else { format!(" ({field})") })]
pub struct RejectedError {
    /// Stable reason code, e.g. `PRICE_LIMIT`.
    pub reason: String,
    /// The request field that caused the rejection. Empty if no single field did.
    pub field: String,
    /// Human-readable explanation.
    pub message: String,
    /// gRPC status code.
    pub code: Code,
    /// Other metadata that the node attached, e.g. `log_index`.
    pub metadata: BTreeMap<String, String>,
}

impl ClientError {
    /// Returns the node's reason code if the call was rejected or denied.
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

    /// Returns whether only nodes without a quorum responded, and did not know the requested item.
    /// The item may still exist: retry later, or without accepting stale reads.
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
