//! Defines which role may call which RPC. The node enforces these rules, and the clients read them to
//! explain a refusal and to choose the forms that a user sees.
//!
//! A write declares its roles in `storage/v1/log.proto`, and `other_calls` lists all other RPCs. This
//! crate does not compile if an RPC is in neither file.

mod other_calls;
mod proposals;
mod role;

pub use other_calls::OTHER_CALLS;
pub use proposals::{Party, Proposers};
pub use role::Role;

use crate::storage::log_command::Command;

include!(concat!(env!("OUT_DIR"), "/operations.rs"));

/// The participant that a command concerns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner<'a> {
    /// A firm, identified by its account id.
    Firm(u64),
    /// A clearing house, identified by its account id.
    Clearing(u64),
    Bank(u32),
    Province(u32),
    Platform(&'a str),
}

/// The port that serves an RPC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Port {
    /// The client port, which accepts certificates from the client CA.
    Client,
    /// The peer port, which accepts certificates from the peer CA.
    Peer,
}

impl Port {
    /// The port's name in messages and file names.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Peer => "peer",
        }
    }
}

/// The extent of a role's access to an RPC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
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
pub struct Rule {
    /// `package.Service/Method`.
    pub rpc: &'static str,
    /// The port that serves the RPC.
    pub port: Port,
    /// Every role that may call the RPC, with the extent of its access.
    pub allowed: &'static [(Role, Scope)],
}

/// Creates the rule for an RPC on the client port.
const fn client(rpc: &'static str, allowed: &'static [(Role, Scope)]) -> Rule {
    Rule { rpc, port: Port::Client, allowed }
}

/// Creates the rule for an RPC between nodes.
const fn peer(rpc: &'static str) -> Rule {
    Rule { rpc, port: Port::Peer, allowed: &[(Role::Node, Scope::All)] }
}

const REGISTRY: (Role, Scope) = (Role::Registry, Scope::All);
const EXCHANGE: (Role, Scope) = (Role::Exchange, Scope::All);
const EXCHANGE_OWN: (Role, Scope) = (Role::Exchange, Scope::Own);
const BANK: (Role, Scope) = (Role::Bank, Scope::All);
const BANK_OWN: (Role, Scope) = (Role::Bank, Scope::Own);
const FIRM: (Role, Scope) = (Role::Firm, Scope::All);
const FIRM_OWN: (Role, Scope) = (Role::Firm, Scope::Own);
const OPERATOR: (Role, Scope) = (Role::Operator, Scope::All);
const AUDITOR: (Role, Scope) = (Role::Auditor, Scope::All);
const PROVINCE: (Role, Scope) = (Role::Province, Scope::All);
const PROVINCE_OWN: (Role, Scope) = (Role::Province, Scope::Own);
const NODE: (Role, Scope) = (Role::Node, Scope::All);
const PLATFORM: (Role, Scope) = (Role::Platform, Scope::All);
const PLATFORM_OWN: (Role, Scope) = (Role::Platform, Scope::Own);
const BRIDGE: (Role, Scope) = (Role::Bridge, Scope::All);
const CLEARING: (Role, Scope) = (Role::Clearing, Scope::All);
const CLEARING_OWN: (Role, Scope) = (Role::Clearing, Scope::Own);
const DISPLAY: (Role, Scope) = (Role::Display, Scope::All);

impl Rule {
    /// Returns the scope of `role` for this RPC, or `None` if the role is denied.
    pub fn scope_of(&self, role: Role) -> Option<Scope> {
        self.allowed.iter().find(|(allowed, _)| *allowed == role).map(|(_, scope)| *scope)
    }
}

/// Returns whether the RPC is a command of the log.
pub const fn is_write(rpc: &str) -> bool {
    has_rule(WRITES, rpc)
}

// The compiler's message names the RPC that has no rule.
const _: () = {
    let mut paths = crate::methods::PATHS;
    while let [path, other_paths @ ..] = paths {
        let (_, rpc) = path.split_at(1);
        assert!(has_rule(WRITES, rpc) || has_rule(OTHER_CALLS, rpc), "{}", rpc);
        paths = other_paths;
    }
};

const fn has_rule(mut rules: &[Rule], rpc: &str) -> bool {
    while let [rule, other_rules @ ..] = rules {
        if rule.rpc.len() == rpc.len() && rule.rpc.eq_ignore_ascii_case(rpc) {
            return true;
        }
        rules = other_rules;
    }
    false
}
