//! Finds this ledger's last booking. If the ledger has split, a side without bookings of its own
//! yields to a side that has them.
//!
//! The verdict comes from the journal, which all nodes of a side share. If one node could claim
//! bookings that its peers deny, the other side would yield to that node while its peers yield to
//! the other side, and no ledger would serve.

use std::time::Duration;

use prost::Message as _;
use registry_core::actor::is_node;
use registry_ledger::journal::{ClusterEvent, Event, EventKind};
use registry_ledger::{ClusterChange, SAFE_BY_DEFAULT};
use registry_proto::storage::LogBatch;

use crate::consensus_types::{Entry, EntryContent};
use crate::raft::consensus::Consensus;
use crate::storage::recovery::epoch::{RecoveryEpochRecord, Standing};

/// A journal without a booking among its last events of this number counts as used.
const MAX_EVENTS_READ: usize = 1_000;
/// A node that has not heard of a quorum for this long does not state that its ledger has one.
const CONTACT_TIMEOUT: Duration = Duration::from_secs(2);

impl Consensus {
    /// Returns the standing that this node states to the other side, which may yield to it. Only an
    /// applied booking counts, because the other nodes of this side may never get another one.
    pub(super) fn claimed_standing(&self) -> Standing {
        let has_quorum = self.freshness().quorum_age().is_some_and(|age| age <= CONTACT_TIMEOUT);
        let is_recorded = self.directory().is_epoch_recorded();
        Standing {
            is_recorded,
            booked_through: self.last_applied_booking(),
            is_independent: is_recorded && has_quorum && self.compares_bookings(),
        }
    }

    /// Returns the standing by which this node decides whether it yields. A booking that is only in
    /// its log counts too, because that booking may have been acknowledged.
    pub(super) fn defended_standing(&self) -> Standing {
        // The empty stores of a refill say nothing about the node's past.
        if self.is_repairing() {
            return Standing::used(self.directory().recovery_epoch());
        }
        // Read the journal last, because entries move from the log's tail into it.
        let booked_through = self.last_unapplied_booking().max(self.last_applied_booking());
        Standing {
            is_recorded: self.may_have_served_in_epoch(),
            booked_through,
            is_independent: false,
        }
    }

    /// Returns the defended standing against one other ledger. This node's ledger is independent of
    /// that ledger if it runs on one city, or has retired all of that ledger's survivors.
    pub(super) fn standing_against(&self, other: &RecoveryEpochRecord) -> Standing {
        let retired = self.retired_members();
        let has_retired_all = other.plan.survivors.iter().all(|it| retired.contains(&it.node_id));
        let is_independent = (self.directory().is_one_city() || has_retired_all)
            && !other.names(self.inner.config.node.id)
            && self.compares_bookings();
        Standing { is_independent, ..self.defended_standing() }
    }

    /// Returns whether all nodes of this ledger compare bookings in a split. Nodes of release 1.0.0,
    /// which serve the earlier rules, would not yield by the same rule.
    fn compares_bookings(&self) -> bool {
        self.rules().in_force >= SAFE_BY_DEFAULT
    }

    /// Returns the position after which a booking at this log index leaves the ledger unused. For a
    /// booking before this node's failover, that is the position of the failover.
    fn position_of(&self, log_index: u64) -> (u64, u64) {
        match self.directory().epochs().own() {
            Some(own) if log_index <= own.plan.last_log_index() => {
                (own.id.number.saturating_sub(1), own.plan.last_log_index())
            }
            own => (own.map_or(0, |own| own.id.number), log_index),
        }
    }

    /// Returns the position of the journal's last booking, or of the first failover after it.
    fn last_applied_booking(&self) -> (u64, u64) {
        let used = Standing::used(self.directory().recovery_epoch()).booked_through;
        if !self.compares_bookings() {
            return used;
        }
        let (journal, mut first_failover) = (&self.inner.applied.journal, used);
        let last = *journal.last().borrow();
        for number in (1..=last).rev().take(MAX_EVENTS_READ) {
            let event = journal.event(number).ok().and_then(|it| Event::from_bytes(&it.bytes).ok());
            let Some(Event { log_index, actor, what, .. }) = event else { break };
            if !is_node(&actor) {
                return self.position_of(log_index).min(first_failover);
            }
            if let Some(epoch) = epoch_begun_by(&what) {
                first_failover = (epoch.saturating_sub(1), log_index);
            }
        }
        first_failover
    }

    /// Returns the position of the last booking among the log entries that are not applied yet.
    fn last_unapplied_booking(&self) -> (u64, u64) {
        let applied = *self.inner.applied.index.borrow();
        match self.inner.log.entries_after_index(applied) {
            Ok(tail) => (tail.iter().rfind(|entry| has_booking(entry)))
                .map_or((0, 0), |entry| self.position_of(entry.log_id.index)),
            Err(_) => self.position_of(u64::MAX),
        }
    }
}

/// Returns the recovery epoch that an event begins, if it records a failover.
fn epoch_begun_by(event: &EventKind) -> Option<u64> {
    match event {
        EventKind::Cluster(ClusterEvent::ClusterChanged {
            change: ClusterChange::Recovered,
            recovery_epoch,
            ..
        }) => Some(*recovery_epoch),
        _ => None,
    }
}

fn has_booking(entry: &Entry) -> bool {
    let EntryContent::Normal(payload) = &entry.payload else { return false };
    let Ok(batch) = LogBatch::decode(payload.0.clone()) else { return true };
    batch.commands.iter().any(|command| !is_node(&command.actor))
}
