//! Classifies the failures of a call as permanent or retryable.

use std::error::Error as StdError;

use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use registry_core::dial::Hangs;
use registry_core::error::NOT_KNOWN_HERE;
pub use registry_core::error::{ClientError, RejectedError};

use crate::transport::tls_fault;

/// Domain of the `ErrorInfo` that every node attaches.
const ERROR_DOMAIN: &str = "carbon-registry";

/// One attempt's failure, as the retry loop sees it.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The call has failed permanently, and a retry cannot help.
    Final(ClientError),
    /// Another attempt may help.
    Retry(Retry),
}

/// How far an attempt got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    /// No connection was made.
    Nothing,
    /// The node or the client rejected the other's TLS certificate.
    OtherCertificates,
    /// The request reached the node, or may have reached it.
    Node,
}

/// Details of a failed attempt that can be retried.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Retry {
    pub(crate) reach: Reach,
    /// False when the attempt may have been applied.
    pub(crate) not_applied: bool,
    /// The leader's address according to the node.
    pub(crate) leader_address: Option<String>,
    /// Whether to retry at the same node.
    pub(crate) same_node: bool,
    /// Whether the node is unreachable or has no quorum. It then cannot act as leader, even if
    /// other nodes still name it as the leader.
    pub(crate) cannot_lead: bool,
    /// Whether the node responded from its own, possibly stale, state and did not find the
    /// requested item.
    pub(crate) lacks_it: bool,
    /// Whether the attempt timed out at this node.
    pub(crate) hangs: bool,
    /// Description of the failure, for the error that the call eventually returns.
    pub(crate) cause: String,
}

/// Decides whether a failed attempt ends the call or can be retried. No other code makes this
/// decision.
pub(crate) fn classify(status: &Status) -> Failure {
    let details = status.get_error_details();
    let info = details.error_info().filter(|info| info.domain == ERROR_DOMAIN);
    let reason = info.map_or("", |info| info.reason.as_str());
    let metadata = |key: &str| info.and_then(|info| info.metadata.get(key)).cloned();

    // A status with a source error is a transport failure, and its code does not come from a node.
    // The outcome of the request is then unknown. The outcome is also unknown if a proxy refuses
    // the request without a reason code.
    let is_answer = StdError::source(status).is_none()
        && (status.code() != Code::ResourceExhausted || !reason.is_empty());
    match (status.code(), reason) {
        (Code::Unauthenticated | Code::PermissionDenied, _) if is_answer => {
            Failure::Final(ClientError::Denied {
                reason: or_code(reason, status.code()),
                message: status.message().to_owned(),
            })
        }
        (Code::ResourceExhausted, "OVERLOADED") => Failure::Retry(Retry {
            reach: Reach::Node,
            not_applied: true,
            leader_address: None,
            same_node: true,
            cannot_lead: false,
            lacks_it: false,
            hangs: false,
            cause: describe(reason, status),
        }),
        (
            Code::InvalidArgument
            | Code::NotFound
            | Code::AlreadyExists
            | Code::FailedPrecondition
            | Code::OutOfRange
            | Code::ResourceExhausted
            | Code::Unimplemented,
            _,
        ) if is_answer => Failure::Final(ClientError::Rejected(Box::new(RejectedError {
            reason: or_code(reason, status.code()),
            field: metadata("field")
                .or_else(|| Some(details.bad_request()?.field_violations.first()?.field.clone()))
                .unwrap_or_default(),
            message: status.message().to_owned(),
            code: status.code(),
            metadata: info
                .map(|info| info.metadata.clone().into_iter().collect())
                .unwrap_or_default(),
        }))),
        _ => {
            let cause = describe(reason, status);
            let reach = reach(status, &cause);
            Failure::Retry(Retry {
                reach,
                not_applied: reach != Reach::Node
                    || metadata("outcome").is_some_and(|outcome| outcome == "not_applied"),
                leader_address: metadata("leader_address").filter(|address| !address.is_empty()),
                same_node: false,
                cannot_lead: reach == Reach::Nothing || reason == "NO_QUORUM",
                lacks_it: reason == NOT_KNOWN_HERE,
                hangs: source::<Hangs>(status).is_some(),
                cause,
            })
        }
    }
}

fn reach(status: &Status, told: &str) -> Reach {
    match (tls_fault::is_certificate_failure(status, told), never_sent(status)) {
        (true, _) => Reach::OtherCertificates,
        (false, true) => Reach::Nothing,
        (false, false) => Reach::Node,
    }
}

/// Returns whether the connection was never established, so that no request was sent.
fn never_sent(status: &Status) -> bool {
    source::<tonic::ConnectError>(status).is_some()
}

/// Returns the first error of type `E` in the status's source chain.
fn source<E: StdError + 'static>(status: &Status) -> Option<&E> {
    let mut source = StdError::source(status);
    while let Some(error) = source {
        if let Some(found) = error.downcast_ref() {
            return Some(found);
        }
        source = error.source();
    }
    None
}

/// Returns whether the error is a rejection that the ledger has stored. Every attempt with the same
/// request id gets the same rejection.
///
/// The ledger does not store the rejection of a request's signature, or a rejection before the
/// cluster is bootstrapped. A delayed attempt can then still succeed, for example once the caller's
/// key has been registered.
pub(crate) fn is_decided_by_log(error: &ClientError) -> bool {
    matches!(error, ClientError::Rejected(rejected) if rejected.metadata.contains_key("log_index")
        && rejected.field != "signature"
        && rejected.reason != "NOT_BOOTSTRAPPED")
}

/// Returns whether this rejection proves that earlier attempts of the same request were rejected
/// too.
///
/// That is true for a rejection recorded in the log, and for a malformed request, which every node
/// rejects. Any other rejection depends on which node was called and when.
pub(crate) fn holds_for_earlier_attempts(error: &ClientError) -> bool {
    is_decided_by_log(error)
        || matches!(error, ClientError::Rejected(rejected) if rejected.code == Code::InvalidArgument)
}

fn describe(reason: &str, status: &Status) -> String {
    let message = status.message();
    let mut text = format!("{}: {message}", or_code(reason, status.code()));
    let mut source = StdError::source(status);
    while let Some(error) = source {
        let cause = error.to_string();
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
        source = error.source();
    }
    text
}

fn or_code(reason: &str, code: Code) -> String {
    if !reason.is_empty() {
        return reason.to_owned();
    }
    match code {
        // `OutOfRange` without a reason code comes only from tonic, when a message exceeds the size
        // limit of the client or the node. Responses to writes are small, so for a write it is the
        // request that was too large.
        Code::OutOfRange => "MESSAGE_TOO_LARGE".to_owned(),
        other => format!("{other:?}").to_uppercase(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tonic_types::ErrorDetails;

    fn status(code: Code, reason: &str, metadata: &[(&str, &str)]) -> Status {
        let metadata: std::collections::HashMap<String, String> =
            metadata.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
        let details = ErrorDetails::with_error_info(reason, ERROR_DOMAIN, metadata);
        Status::with_error_details(code, "message", details)
    }

    /// Builds the status of a stream that the peer reset. Its code is derived from the HTTP/2
    /// error.
    fn broken(code: Code) -> Status {
        let mut status = Status::new(code, "h2 protocol error: stream error received");
        status.set_source(std::sync::Arc::new(std::io::Error::other("reset")));
        status
    }

    #[test]
    fn a_rejection_that_the_ledger_does_not_store_says_nothing_about_earlier_attempts() {
        let holds = |reason, field| {
            let metadata = [("field", field), ("log_index", "7")];
            let rejected = classify(&status(Code::FailedPrecondition, reason, &metadata));
            matches!(rejected, Failure::Final(error) if holds_for_earlier_attempts(&error))
        };
        assert!(holds("UNKNOWN_KEY", "key"), "a command that names an unknown key");
        assert!(!holds("UNKNOWN_KEY", "signature") && !holds("SIGNATURE_NEEDED", "signature"));
        assert!(!holds("NOT_BOOTSTRAPPED", ""));
    }

    #[test]
    fn rules_saying_no_is_final() {
        let no = status(Code::FailedPrecondition, "PRICE_LIMIT", &[("field", "trade.price_yuan")]);
        let Failure::Final(ClientError::Rejected(rejected)) = classify(&no) else {
            panic!("{no:?} must be final");
        };
        assert_eq!(
            (rejected.reason.as_str(), rejected.field.as_str()),
            ("PRICE_LIMIT", "trade.price_yuan")
        );
    }

    #[test]
    fn retries_know_what_may_have_been_applied() {
        let cases = [
            (status(Code::Unavailable, "NOT_LEADER", &[("outcome", "not_applied")]), true, false),
            (status(Code::Unavailable, "NO_LEADER", &[("outcome", "not_applied")]), true, false),
            (status(Code::Unavailable, "OUTCOME_UNKNOWN", &[("outcome", "unknown")]), false, false),
            (status(Code::ResourceExhausted, "OVERLOADED", &[]), true, true),
            (Status::unavailable("connection reset"), false, false),
            (Status::internal("h2 protocol error"), false, false),
            (Status::deadline_exceeded("late"), false, false),
            (Status::cancelled("Timeout expired"), false, false),
            (Status::resource_exhausted("too many calls"), false, false),
            (broken(Code::ResourceExhausted), false, false),
            (broken(Code::PermissionDenied), false, false),
        ];
        for (status, not_applied, same_node) in cases {
            let Failure::Retry(retry) = classify(&status) else {
                panic!("{status:?} must be retried");
            };
            assert_eq!(
                (retry.not_applied, retry.same_node),
                (not_applied, same_node),
                "{status:?}"
            );
        }
    }

    #[test]
    fn leader_address_is_followed_only_when_named() {
        for (address, expected) in [("", None), ("127.0.0.1:7112", Some("127.0.0.1:7112"))] {
            let status = status(Code::Unavailable, "NOT_LEADER", &[("leader_address", address)]);
            let Failure::Retry(retry) = classify(&status) else { panic!("must be retried") };
            assert_eq!(retry.leader_address.as_deref(), expected);
        }
    }

    #[test]
    fn refused_certificates_and_oversized_messages_are_final() {
        let denied = classify(&status(Code::PermissionDenied, "NOT_AUTHORISED", &[]));
        assert!(matches!(denied, Failure::Final(ClientError::Denied { .. })), "{denied:?}");
        let Failure::Final(error) = classify(&Status::out_of_range("decoded message too large"))
        else {
            panic!("must be final");
        };
        assert!(error.is_rejected_with("MESSAGE_TOO_LARGE"));
    }
}
