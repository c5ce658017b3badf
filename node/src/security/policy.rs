//! How a right to call an RPC is written down. The rights stand with the operations and,
//! for everything else, in `operations::access`.

use crate::security::identity::Role;

/// The port that serves an RPC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Port {
    /// Clients: the client authority's certificates.
    Client,
    /// Members of the cluster: the peer authority's certificates.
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

/// How far a role's right to an RPC reaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// Everything the RPC offers.
    All,
    /// The account that is the caller's own, or the bank or province that the caller is.
    Own,
    /// Ids and names; figures are left empty, except a bank's own.
    Names,
}

/// One RPC and who may call it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rule {
    /// `package.Service/Method`.
    pub(crate) rpc: &'static str,
    /// Where it is served.
    pub(crate) port: Port,
    /// Every role that may call it.
    pub(crate) allowed: &'static [(Role, Scope)],
}

/// A call of the client port.
pub(crate) const fn client(rpc: &'static str, allowed: &'static [(Role, Scope)]) -> Rule {
    Rule { rpc, port: Port::Client, allowed }
}

/// A call between nodes.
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
    /// How far `role` may use the RPC; `None` denies.
    pub(crate) fn scope_of(&self, role: Role) -> Option<Scope> {
        self.allowed.iter().find(|(allowed, _)| *allowed == role).map(|(_, scope)| *scope)
    }
}
