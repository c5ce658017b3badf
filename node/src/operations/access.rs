//! Looks up the rule of an RPC in the [access table](registry_proto::access).

use std::collections::HashMap;
use std::sync::LazyLock;

pub(crate) use registry_proto::access::is_write;
use registry_proto::access::{OTHER_CALLS, Port, Rule, WRITES};
#[cfg(test)]
use registry_proto::access::{Role, Scope};

/// The access rule of every RPC that the node serves.
pub(crate) static RULES: LazyLock<Vec<Rule>> = LazyLock::new(|| [WRITES, OTHER_CALLS].concat());

/// The index in `RULES` of each RPC, by port and name.
static PLACES: LazyLock<HashMap<(Port, &str), usize>> = LazyLock::new(|| {
    let rules = RULES.iter().enumerate();
    rules.map(|(place, rule)| ((rule.port, rule.rpc), place)).collect()
});

/// Returns the RPC's index in the access table, and its rule.
pub(crate) fn row(port: Port, rpc: &str) -> Option<(usize, &'static Rule)> {
    let place = *PLACES.get(&(port, rpc))?;
    Some((place, &RULES[place]))
}

/// Returns the RPCs of the client port, which come first in the table.
pub(crate) fn client_methods() -> impl Iterator<Item = &'static str> {
    RULES.iter().take_while(|rule| rule.port == Port::Client).map(|rule| rule.rpc)
}

/// Returns the RPC's name and the scope in which `role` may use it on `port`, or `None` if the call
/// is denied.
#[cfg(test)]
pub(crate) fn find(port: Port, rpc: &str, role: Role) -> Option<(&'static str, Scope)> {
    let (_, rule) = row(port, rpc)?;
    Some((rule.rpc, rule.scope_of(role)?))
}

#[cfg(test)]
#[path = "access_tests.rs"]
mod tests;
