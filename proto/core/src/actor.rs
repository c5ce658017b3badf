//! Tells the nodes' own log entries from the requests of callers.

/// The start of the names under which the leader activates rules after an upgrade.
pub const UPGRADE_ACTOR: &str = "registry/upgrade";

/// Returns whether the nodes act under this name. An expiry has no actor.
#[must_use]
pub fn is_node(actor: &str) -> bool {
    actor.is_empty() || actor.starts_with("node/") || actor.starts_with(UPGRADE_ACTOR)
}
