//! Limits the bytes of the responses that the ledger stores for one caller.
//!
//! The leader refuses a caller's new writes before they reach the log, so the limit is not a rule
//! and operators can raise it. A retry is still answered.

use std::collections::BTreeMap;

use parking_lot::RwLock;
use registry_ledger::{Ledger, LedgerTime};

use crate::security::Role;

/// The limit of the exchange and of an officer is this many times the limit of a participant.
const INSTITUTION_FACTOR: u64 = 8;

/// A caller that has stored at least half of its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HeavyCaller {
    pub(crate) stored_bytes: u64,
    pub(crate) limit_bytes: u64,
}

/// The callers that are near their limit, as of the last [`Self::update`].
#[derive(Debug)]
pub(crate) struct ResponseQuota {
    participant_bytes: u64,
    heavy: RwLock<BTreeMap<String, HeavyCaller>>,
}

impl ResponseQuota {
    pub(super) fn new(participant_bytes: u64, ledger: &Ledger) -> Self {
        let quota = Self { participant_bytes, heavy: RwLock::default() };
        quota.update(ledger, ledger.ledger_time());
        quota
    }

    /// Returns an actor's limit. Operators and nodes have none, because they must be able to repair
    /// the cluster.
    fn limit_of(&self, actor: &str) -> Option<u64> {
        let own_role = actor.split('/').next();
        let is = |role: Role| own_role == Some(role.as_str());
        if is(Role::Operator) || is(Role::Node) {
            return None;
        }
        let factor = if is(Role::Exchange) || is(Role::Registry) { INSTITUTION_FACTOR } else { 1 };
        Some(self.participant_bytes.saturating_mul(factor))
    }

    /// Counts the responses that have not expired at `now`.
    pub(super) fn update(&self, ledger: &Ledger, now: LedgerTime) {
        let candidates = ledger.heavy_callers(self.participant_bytes / 2, now).into_iter();
        let heavy = candidates.filter_map(|(actor, stored_bytes)| {
            let limit_bytes = self.limit_of(&actor).filter(|limit| stored_bytes >= limit / 2)?;
            Some((actor, HeavyCaller { stored_bytes, limit_bytes }))
        });
        *self.heavy.write() = heavy.collect();
    }

    /// Returns the actor's limit if the actor has reached it.
    pub(super) fn reached_limit(&self, actor: &str) -> Option<u64> {
        let caller = *self.heavy.read().get(actor)?;
        (caller.stored_bytes >= caller.limit_bytes).then_some(caller.limit_bytes)
    }

    pub(crate) fn heavy_callers(&self) -> BTreeMap<String, HeavyCaller> {
        self.heavy.read().clone()
    }
}
