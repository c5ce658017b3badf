//! The roles that may perform each operation, as the nodes of this release declare them.

pub mod scope;

use std::sync::LazyLock;

use registry_client::ClientError;
use registry_client::proto::controlled_command::Command;
use registry_proto::access::{OTHER_CALLS, Proposers, Role, WRITES};
use registry_proto::commands;
use tonic::Code;

macro_rules! proposers {
    ($($tag:literal $name:ident: $field:ident;)+) => {
        [$((stringify!($name), Proposers::of(&Command::$name(Default::default())).roles())),+]
    };
}

/// The roles of each RPC by its path, and of each command that needs a checker by its name.
static ROLES: LazyLock<Vec<(&str, Vec<&str>)>> = LazyLock::new(|| {
    let rules = WRITES.iter().chain(OTHER_CALLS).filter(|it| it.rpc.starts_with("registry."));
    let calls = rules.map(|rule| {
        (rule.rpc, Role::ALL.into_iter().filter(|it| rule.scope_of(*it).is_some()).collect())
    });
    let all = calls.chain(commands!(controlled, proposers));
    all.map(|(name, roles)| (name, roles.into_iter().map(Role::as_str).collect())).collect()
});

/// Returns the roles that may perform an operation. `name` is the method of an RPC, such as
/// `AcceptLock`, or a command that needs a checker, such as `AccountChange`.
#[must_use]
pub fn roles_of(name: &str) -> Option<&'static [&'static str]> {
    let is_named = |path: &str| path.rsplit('/').next() == Some(name);
    ROLES.iter().find(|(path, _)| is_named(path)).map(|(_, roles)| &roles[..])
}

/// Returns the roles that may make the call that a node denied outright. Returns `None` if the node
/// denied only the access to another party's data.
///
/// `ClientError::Denied` has no field for the RPC, so this function looks for an RPC's path among the
/// words of the message.
pub(crate) fn roles_of_denied_call(error: &ClientError) -> Option<&'static [&'static str]> {
    let ClientError::Denied { message, .. } = error else { return None };
    let is_named = |path: &str| path.contains('/') && message.split(' ').any(|word| word == path);
    ROLES.iter().find(|(path, _)| is_named(path)).map(|(_, roles)| &roles[..])
}

/// Returns whether the node denied a call because of the caller's role or name.
#[must_use]
pub fn is_not_authorised(error: &ClientError) -> bool {
    matches!(error, ClientError::Denied { reason, .. } if reason == "NOT_AUTHORISED")
}

/// Returns whether an error shows that the node runs a release without this call. Such a node does
/// not implement the call, or denies it although `role` may make it.
#[must_use]
pub fn is_from_older_node(error: &ClientError, role: &str) -> bool {
    match error {
        ClientError::Rejected(refused) => refused.code == Code::Unimplemented,
        _ => roles_of_denied_call(error).is_some_and(|roles| roles.contains(&role)),
    }
}

#[cfg(test)]
mod tests {
    use registry_client::RejectedError;

    use super::*;

    fn denied(message: &str) -> ClientError {
        ClientError::Denied { reason: "NOT_AUTHORISED".to_owned(), message: message.to_owned() }
    }

    #[test]
    fn an_operation_has_the_roles_that_the_node_declares() {
        assert_eq!(roles_of("BeginBackup"), Some(&["operator"][..]));
        assert_eq!(roles_of("Allocation"), Some(&["registry", "province"][..]));
        assert_eq!(roles_of("Get"), None);
    }

    #[test]
    fn every_operation_has_its_own_name() {
        let mut names: Vec<_> = ROLES.iter().map(|(it, _)| it.rsplit('/').next()).collect();
        names.sort_unstable();
        assert!(names.windows(2).all(|pair| pair[0] != pair[1]), "{names:?}");
    }

    #[test]
    fn a_node_is_older_if_it_denies_a_call_that_the_role_may_make() {
        let of_call = denied("firm may not call registry.v1.LockService/OfferLock");
        assert!(is_from_older_node(&of_call, "firm"));
        assert!(!is_from_older_node(&of_call, "bank"));
        assert!(!is_from_older_node(&denied("firm may not act for account 4"), "firm"));
        let refused = |code| {
            ClientError::Rejected(Box::new(RejectedError {
                reason: "UNIMPLEMENTED".to_owned(),
                field: String::new(),
                message: String::new(),
                code,
                metadata: Default::default(),
            }))
        };
        assert!(is_from_older_node(&refused(Code::Unimplemented), "firm"));
        assert!(!is_from_older_node(&refused(Code::NotFound), "firm"));
    }
}
