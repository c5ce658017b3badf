//! Errors returned by calls to the registry.

use std::collections::BTreeMap;

use registry_wording::{error_texts, text};
use tonic::Code;

/// Reason code that a node returns when it cannot find the requested item but its state may be
/// stale. The item may exist on other nodes.
pub const NOT_KNOWN_HERE: &str = "NOT_KNOWN_HERE";

/// Why a call failed.
#[error_texts]
#[derive(Debug, Clone, thiserror::Error)]
pub enum ClientError {
    /// The request was rejected.
    ///
    /// If the metadata contains `log_index`, the rejection is final for this request id. No attempt
    /// was applied, and a retry gets the same response. The exception is `REQUEST_ID_REUSED`, which
    /// means that a request with different content already used the id.
    ///
    /// If the metadata has no `log_index`, an earlier call with the same request id may still have
    /// been applied.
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
    /// If the call was a write, it was not applied. But an earlier call with the same request id
    /// may still take effect, so retry with the same id.
    ///
    /// A stale read also returns this error if no reachable node knows the requested item. See
    /// [`ClientError::is_not_known_here`].
    #[error("{call}: {}: {cause}", unanswered(*write, cause))]
    Unavailable {
        /// Name of the RPC.
        call: &'static str,
        /// Whether the call is a write.
        write: bool,
        /// The error of the last attempt at each endpoint.
        cause: String,
    },
    /// The write may or may not have been applied. One attempt may have reached the Raft log, and
    /// no later attempt learned the result. Retry with the same request id to get the result.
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
        id => text!("retry with request id {id} and the same content"),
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

    /// Returns whether a read failed because the only nodes that responded had no quorum and did
    /// not know the requested item. The item may still exist. Retry later, or use a linearizable
    /// read.
    #[must_use]
    pub fn is_not_known_here(&self) -> bool {
        matches!(self, Self::Unavailable { cause, .. } if cause.contains(NOT_KNOWN_HERE))
    }

    /// Returns whether this call may have been applied. Even if the result is `false`, an earlier
    /// call with the same request id may have been applied.
    #[must_use]
    pub fn outcome_unknown(&self) -> bool {
        matches!(self, Self::Unknown { .. })
    }
}
