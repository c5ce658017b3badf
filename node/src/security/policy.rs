//! The types of the access table. The rules for writes are in `operations::table`, and the rules
//! for all other RPCs are in `operations::access`.

use crate::security::identity::Role;

/// The port that serves an RPC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Port {
    /// The client port, which accepts certificates from the client CA.
    Client,
    /// The peer port, which accepts certificates from the peer CA.
    Peer,
}

impl Port {
    /// The port's name in messages and file names.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Peer => "peer",
        }
    }
}

/// The extent of a role's access to an RPC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The role may access everything that the RPC offers.
    All,
    /// The role may access only the data of the caller's own account, bank or province.
    Own,
    /// The role sees only ids and names. Amounts are omitted, except that a bank sees its own
    /// amounts.
    Names,
}

/// One RPC and the roles that may call it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rule {
    /// `package.Service/Method`.
    pub(crate) rpc: &'static str,
    /// The port that serves the RPC.
    pub(crate) port: Port,
    /// Every role that may call the RPC, with the extent of its access.
    pub(crate) allowed: &'static [(Role, Scope)],
}

/// Creates the rule for an RPC on the client port.
pub(crate) const fn client(rpc: &'static str, allowed: &'static [(Role, Scope)]) -> Rule {
    Rule { rpc, port: Port::Client, allowed }
}

/// Creates the rule for an RPC between nodes.
pub(crate) const fn peer(rpc: &'static str) -> Rule {
    Rule { rpc, port: Port::Peer, allowed: &[(Role::Node, Scope::All)] }
}

pub(crate) const REGISTRY: (Role, Scope) = (Role::Registry, Scope::All);
pub(crate) const EXCHANGE: (Role, Scope) = (Role::Exchange, Scope::All);
pub(crate) const EXCHANGE_OWN: (Role, Scope) = (Role::Exchange, Scope::Own);
pub(crate) const BANK: (Role, Scope) = (Role::Bank, Scope::All);
pub(crate) const BANK_OWN: (Role, Scope) = (Role::Bank, Scope::Own);
pub(crate) const FIRM: (Role, Scope) = (Role::Firm, Scope::All);
pub(crate) const FIRM_OWN: (Role, Scope) = (Role::Firm, Scope::Own);
pub(crate) const OPERATOR: (Role, Scope) = (Role::Operator, Scope::All);
pub(crate) const AUDITOR: (Role, Scope) = (Role::Auditor, Scope::All);
pub(crate) const PROVINCE: (Role, Scope) = (Role::Province, Scope::All);
pub(crate) const PROVINCE_OWN: (Role, Scope) = (Role::Province, Scope::Own);
pub(crate) const NODE: (Role, Scope) = (Role::Node, Scope::All);
pub(crate) const PLATFORM: (Role, Scope) = (Role::Platform, Scope::All);
pub(crate) const PLATFORM_OWN: (Role, Scope) = (Role::Platform, Scope::Own);
pub(crate) const BRIDGE: (Role, Scope) = (Role::Bridge, Scope::All);
pub(crate) const CLEARING: (Role, Scope) = (Role::Clearing, Scope::All);
pub(crate) const CLEARING_OWN: (Role, Scope) = (Role::Clearing, Scope::Own);
pub(crate) const DISPLAY: (Role, Scope) = (Role::Display, Scope::All);

impl Rule {
    /// Returns the scope of `role` for this RPC, or `None` if the role is denied.
    pub(crate) fn scope_of(&self, role: Role) -> Option<Scope> {
        self.allowed.iter().find(|(allowed, _)| *allowed == role).map(|(_, scope)| *scope)
    }
}
