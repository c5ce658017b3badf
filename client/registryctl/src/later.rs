//! Calls that came after the first release. A node that does not have one refuses it as if
//! the caller's role might not make it.

use anyhow::Error;
use registry_client::ClientError;
use tonic::Code;

use crate::args::Global;
use crate::exit::Advice;

/// Who may look for accounts.
pub(crate) const ACCOUNTS: &[&str] = &["registry", "auditor", "bank", "firm", "province"];
/// Who may list the settlement days.
pub(crate) const DAYS: &[&str] = &["registry", "exchange", "auditor", "bank", "firm"];
/// Who may read the price board.
pub(crate) const PRICES: &[&str] = &["registry", "exchange", "auditor", "bank", "firm", "province"];
/// Who may read what is public.
pub(crate) const PUBLIC: &[&str] = &[
    "registry", "exchange", "operator", "auditor", "bank", "firm", "province", "platform",
    "display", "bridge", "clearing",
];
/// Who may see what a firm owes.
pub(crate) const OBLIGATIONS: &[&str] = &["registry", "auditor", "firm", "province"];
/// Who may ask for a holder: its own people, and officers on its request.
pub(crate) const HOLDERS: &[&str] = &["registry", "firm"];

/// The error, with advice when it means that the node is of an earlier release: these roles
/// may make the call.
pub(crate) fn explained(
    error: ClientError,
    global: &Global,
    roles: &[&str],
    advice: &str,
) -> Error {
    let holder = global.own_identity().ok().and_then(|identity| identity.holder().ok());
    let may = holder.is_some_and(|holder| roles.contains(&holder.role.as_str()));
    match may && is_unknown_call(&error) {
        true => Error::from(error).context(Advice(advice.to_owned())),
        false => error.into(),
    }
}

/// The same of a call that nothing else stands in for. Who names another's account or province is
/// refused in other words, and no upgrade helps it.
pub(crate) fn upgraded(error: ClientError, global: &Global, roles: &[&str]) -> Error {
    let advice =
        "the node that answered is of an earlier release: ask an upgraded node (--endpoints)";
    match &error {
        ClientError::Denied { message, .. } if !message.contains("registry.v1.") => error.into(),
        _ => explained(error, global, roles, advice),
    }
}

/// [`upgraded`] for `map_err`.
pub(crate) fn call_of<'a>(
    global: &'a Global,
    roles: &'a [&'a str],
) -> impl FnOnce(ClientError) -> Error {
    move |error| upgraded(error, global, roles)
}

/// Whether the caller may not make the call, or the node does not have it.
pub(crate) fn is_unknown_call(error: &ClientError) -> bool {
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
