//! Limits the resources that callers can use on this node: connections, open calls, streams and
//! buffered bytes, per caller and in total. `docs/reference/limits.md` has the figures.
//!
//! Participants, such as firms and banks, are refused once 3/4 of a total is in use. Institutions
//! (the exchange, officers and auditors) are refused at 15/16. The rest is reserved for operators,
//! who must be able to reach an overloaded node.

mod body;
mod connections;
mod decoded_size;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

pub(super) use body::CallQuota;
pub(super) use connections::admit_connections;
use parking_lot::Mutex;
use registry_ledger::Message;
use tokio::time::Instant;

use crate::config::LimitsConfig;
use crate::env::open_files;
use crate::security::{Principal, Role};
use crate::services::messages;

/// The limits of the exchange, officers, auditors and operators are this many times the limits of a
/// participant.
const INSTITUTION_FACTOR: u64 = 8;
/// How long the alarm stays active after a caller was last refused at a limit.
const ALARM_DURATION: Duration = Duration::from_secs(60);
/// Minimum time between two log lines about callers that were refused at a limit.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// A resource that callers use on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resource {
    Connections,
    Calls,
    Streams,
    Bytes,
}

impl Resource {
    pub(crate) const ALL: [Self; 4] = [Self::Connections, Self::Calls, Self::Streams, Self::Bytes];

    /// The name in metrics and messages.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Connections => "connections",
            Self::Calls => "open_calls",
            Self::Streams => "streams",
            Self::Bytes => "buffered_bytes",
        }
    }
}

/// An amount of each [`Resource`].
type Amounts = [u64; Resource::ALL.len()];

/// The class of a caller, which determines how much of the node's total resources the caller may
/// use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Class {
    Participant,
    Institution,
    Operator,
}

/// The identity against which a caller's resource use is counted. All representatives of a firm
/// share one identity.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Identity {
    name: Arc<str>,
    class: Class,
}

impl Identity {
    pub(super) fn of(principal: &Principal) -> Self {
        let class = match principal.role {
            Role::Operator => Class::Operator,
            Role::Exchange | Role::Registry | Role::Auditor | Role::Node => Class::Institution,
            _ => Class::Participant,
        };
        let name = match principal.id() {
            Some(id) => format!("{}/{id}", principal.role),
            None => principal.actor(),
        };
        Self { name: name.into(), class }
    }

    /// All revoked or unreadable certificates share this identity, so that a stolen certificate
    /// cannot use up the connections of its rightful holder.
    fn refused_certificates() -> Self {
        Self { name: "refused-certificates".into(), class: Class::Participant }
    }

    /// Returns a separate identity for the caller's health checks, so that they are counted apart
    /// from its other calls.
    pub(super) fn for_health_checks(&self) -> Self {
        Self { name: format!("{}/health", self.name).into(), class: self.class }
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn is_participant(&self) -> bool {
        self.class == Class::Participant
    }
}

/// A limit that a caller has reached.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub(crate) enum LimitReached {
    Caller { caller: Arc<str>, resource: &'static str, limit: u64 },
    Node { caller: Arc<str>, resource: &'static str, limit: u64 },
}

impl LimitReached {
    /// Returns the message that the caller gets.
    pub(crate) fn message(&self) -> Message {
        match self {
            Self::Caller { caller, resource, limit } => {
                messages::limit_of_caller(caller, resource, limit)
            }
            Self::Node { caller, resource, limit } => {
                messages::limit_of_node(caller, resource, limit)
            }
        }
    }
}

/// The usage of all callers of this node.
pub(crate) struct Quotas {
    per_participant: Amounts,
    max_connections: u64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    total: Amounts,
    by_caller: HashMap<Identity, Amounts>,
    last_refusal: Option<(Instant, LimitReached)>,
    logged_at: Option<Instant>,
}

impl Quotas {
    pub(crate) fn new(limits: &LimitsConfig) -> Arc<Self> {
        Arc::new(Self {
            per_participant: [
                limits.connections_per_caller,
                limits.open_calls_per_caller,
                limits.streams_per_caller,
                limits.buffered_bytes_per_caller,
            ],
            max_connections: limits.max_connections,
            state: Mutex::default(),
        })
    }

    /// Returns the limit for all callers together.
    pub(crate) fn total_limit(&self, resource: Resource) -> u64 {
        let per_participant = self.per_participant[resource as usize];
        match resource {
            Resource::Connections => self.max_connections.min(open_files::for_clients()),
            Resource::Calls | Resource::Bytes => 32 * per_participant,
            Resource::Streams => 64 * per_participant,
        }
    }

    /// Returns the amount of a resource in use by all callers together.
    pub(crate) fn total_used(&self, resource: Resource) -> u64 {
        self.state.lock().total[resource as usize]
    }

    /// Returns the limit that most recently caused a refusal, if that was recent enough for an
    /// alarm.
    pub(crate) fn recent_refusal(&self) -> Option<LimitReached> {
        let (at, refusal) = self.state.lock().last_refusal.clone()?;
        (at.elapsed() < ALARM_DURATION).then_some(refusal)
    }

    /// Reserves `amount` of a resource, unless a limit has already been reached.
    ///
    /// The limit is checked before the amount is added. Bytes can therefore exceed the limit by one
    /// message, so a response that is larger than the limit can still be sent.
    fn acquire(
        self: &Arc<Self>,
        caller: &Identity,
        resource: Resource,
        amount: u64,
    ) -> Result<Permit, LimitReached> {
        let (index, total) = (resource as usize, self.total_limit(resource));
        let participant = self.per_participant[index];
        // The total may be small, for example if the process may open few files. Cap each caller's
        // limit at a fraction of the total, so that no single caller can use all of it.
        let (caller_limit, node_limit) = match caller.class {
            Class::Participant => (participant.min(total / 4), total - total / 4),
            Class::Institution => {
                ((INSTITUTION_FACTOR * participant).min(total / 2), total - total / 16)
            }
            Class::Operator => ((INSTITUTION_FACTOR * participant).min(total / 2), total),
        };
        let mut state = self.state.lock();
        let held = state.by_caller.get(caller).map_or(0, |held| held[index]);
        if held < caller_limit && state.total[index] < node_limit {
            return Ok(self.grant(&mut state, caller, resource, amount));
        }
        let (caller, resource) = (caller.name.clone(), resource.name());
        let refusal = match held < caller_limit {
            true => LimitReached::Node { caller, resource, limit: node_limit },
            false => LimitReached::Caller { caller, resource, limit: caller_limit },
        };
        let now = Instant::now();
        state.last_refusal = Some((now, refusal.clone()));
        if state.logged_at.is_none_or(|at| now - at >= LOG_INTERVAL) {
            state.logged_at = Some(now);
            drop(state);
            tracing::warn!(%refusal, "refused a caller that reached a resource limit");
        }
        Err(refusal)
    }

    /// Reserves an amount of a resource, regardless of the limits.
    fn acquire_anyway(
        self: &Arc<Self>,
        caller: &Identity,
        resource: Resource,
        amount: u64,
    ) -> Permit {
        self.grant(&mut self.state.lock(), caller, resource, amount)
    }

    fn grant(
        self: &Arc<Self>,
        state: &mut State,
        caller: &Identity,
        resource: Resource,
        amount: u64,
    ) -> Permit {
        state.total[resource as usize] += amount;
        state.by_caller.entry(caller.clone()).or_default()[resource as usize] += amount;
        Permit { quotas: self.clone(), caller: caller.clone(), resource, amount }
    }
}

/// A reserved amount of a resource, which is released when the permit is dropped.
struct Permit {
    quotas: Arc<Quotas>,
    caller: Identity,
    resource: Resource,
    amount: u64,
}

impl Permit {
    /// Adds the amount of another permit to this permit. Both must be for the same caller and
    /// resource.
    fn merge(&mut self, mut other: Self) {
        self.amount += std::mem::take(&mut other.amount);
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut state = self.quotas.state.lock();
        state.total[self.resource as usize] -= self.amount;
        if let Some(held) = state.by_caller.get_mut(&self.caller) {
            held[self.resource as usize] -= self.amount;
            if *held == Amounts::default() {
                state.by_caller.remove(&self.caller);
            }
        }
    }
}
