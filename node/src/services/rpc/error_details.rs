//! Builds the details of a gRPC error: `google.rpc.ErrorInfo` and the invalid field.
//!
//! The same error always encodes to the same bytes. The library's encoder writes metadata in random
//! order, which would change header lengths and make simulations non-deterministic.

use std::collections::BTreeMap;

use prost::Message;
use prost_types::Any;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;
use tonic_types::pb::bad_request::FieldViolation;
use tonic_types::pb::{self, BadRequest};

/// Domain of every `google.rpc.ErrorInfo`.
const ERROR_DOMAIN: &str = "carbon-registry";

/// `google.rpc.ErrorInfo` with its metadata sorted by key.
#[derive(Clone, PartialEq, Eq, Message)]
struct ErrorInfo {
    #[prost(string, tag = "1")]
    reason: String,
    #[prost(string, tag = "2")]
    domain: String,
    #[prost(btree_map = "string, string", tag = "3")]
    metadata: BTreeMap<String, String>,
}

/// Builds a status with its reason code and, if given, the field that the caller must correct.
pub(in crate::services) fn status(
    code: Code,
    message: &str,
    reason: &str,
    metadata: BTreeMap<String, String>,
    wrong_field: Option<&str>,
) -> Status {
    let info = ErrorInfo { reason: reason.to_owned(), domain: ERROR_DOMAIN.to_owned(), metadata };
    let mut details = vec![any(tonic_types::ErrorInfo::TYPE_URL, &info)];
    if let Some(field) = wrong_field {
        let (field, description) = (field.to_owned(), message.to_owned());
        let violation = FieldViolation { field, description, ..Default::default() };
        let request = BadRequest { field_violations: vec![violation] };
        details.push(any(tonic_types::BadRequest::TYPE_URL, &request));
    }
    let whole = pb::Status { code: code.into(), message: message.to_owned(), details };
    Status::with_details(code, message, whole.encode_to_vec().into())
}

/// Returns whether a status has this reason code.
pub(in crate::services) fn has_reason(status: &Status, reason: &str) -> bool {
    status.get_details_error_info().is_some_and(|info| info.reason == reason)
}

/// Returns a copy of a status with further metadata. The status must not name an invalid field.
pub(in crate::services) fn with_metadata(of: &Status, more: Vec<(&str, String)>) -> Status {
    let Some(info) = of.get_details_error_info() else { return of.clone() };
    let more = more.into_iter().map(|(key, value)| (key.to_owned(), value));
    let metadata = info.metadata.into_iter().chain(more).collect();
    let mut extended = status(of.code(), of.message(), &info.reason, metadata, None);
    *extended.metadata_mut() = of.metadata().clone();
    extended
}

fn any(type_url: &str, message: &impl Message) -> Any {
    Any { type_url: type_url.to_owned(), value: message.encode_to_vec() }
}
