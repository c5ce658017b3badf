//! Explains errors from calls that were added after the first release. An older node denies such a
//! call as if the caller's role were not allowed to make it.

use anyhow::Error;
use registry_client::ClientError;
use registry_support::errors::Advice;
use tonic::Code;

use crate::global::Global;

/// The roles that may search for accounts.
pub const ACCOUNTS: &[&str] = &["registry", "auditor", "bank", "firm", "province"];
/// The roles that may list the settlement days.
pub const DAYS: &[&str] = &["registry", "exchange", "auditor", "bank", "firm"];
/// The roles that may read the price board.
pub const PRICES: &[&str] = &["registry", "exchange", "auditor", "bank", "firm", "province"];
/// The roles that may read public information.
pub const PUBLIC: &[&str] = &[
    "registry", "exchange", "operator", "auditor", "bank", "firm", "province", "platform",
    "display", "bridge", "clearing",
];
/// The roles that may see a firm's obligations.
pub const OBLIGATIONS: &[&str] = &["registry", "auditor", "firm", "province"];
/// The roles that may act for an account holder: the firm's own representatives, and registry
/// officers at the firm's request.
pub const HOLDERS: &[&str] = &["registry", "firm"];

/// Adds `advice` to an error that shows that the node runs an older release. An older node denies
/// or does not implement the call, although the caller has one of the permitted `roles`.
pub fn explained(error: ClientError, global: &Global, roles: &[&str], advice: &str) -> Error {
    let holder = global.own_identity().ok().and_then(|identity| identity.holder().ok());
    let may = holder.is_some_and(|holder| roles.contains(&holder.role.as_str()));
    match may && is_unknown_call(&error) {
        true => Error::from(error).context(Advice(advice.to_owned())),
        false => error.into(),
    }
}

/// Adds advice to use an upgraded node, if the error shows that the node is too old for the call.
///
/// If the caller was denied for naming another party's account or province, the message differs and
/// no advice is added, because an upgrade would not help.
pub fn upgraded(error: ClientError, global: &Global, roles: &[&str]) -> Error {
    let advice = "the node runs an older release: use an upgraded node (--endpoints)";
    match &error {
        ClientError::Denied { message, .. } if !message.contains("registry.v1.") => error.into(),
        _ => explained(error, global, roles, advice),
    }
}

/// Wraps [`upgraded`] in a closure that can be passed to `map_err`.
pub fn call_of<'a>(global: &'a Global, roles: &'a [&'a str]) -> impl FnOnce(ClientError) -> Error {
    move |error| upgraded(error, global, roles)
}

/// Returns whether the caller may not make the call, or the node does not implement it.
pub fn is_unknown_call(error: &ClientError) -> bool {
    match error {
        ClientError::Denied { reason, .. } => reason == "NOT_AUTHORISED",
        ClientError::Rejected(refused) => refused.code == Code::Unimplemented,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use registry_client::RejectedError;

    use super::*;

    #[test]
    fn a_call_that_a_node_does_not_have_is_refused_in_one_of_two_ways() {
        let denied = |reason: &str| ClientError::Denied {
            reason: reason.to_owned(),
            message: "registry may not call registry.v1.A/B".to_owned(),
        };
        assert!(is_unknown_call(&denied("NOT_AUTHORISED")));
        assert!(!is_unknown_call(&denied("NO_IDENTITY")));
        let refused = |code| {
            ClientError::Rejected(Box::new(RejectedError {
                reason: "UNIMPLEMENTED".to_owned(),
                field: String::new(),
                message: String::new(),
                code,
                metadata: Default::default(),
            }))
        };
        assert!(is_unknown_call(&refused(Code::Unimplemented)));
        assert!(!is_unknown_call(&refused(Code::NotFound)));
    }
}
