//! Decides whether this node's ledger has bookings of its own since its failover. If the ledger has
//! split, a side without bookings yields to a side that has them.
//!
//! The verdict comes from the journal, which all nodes of a side share. If one node could claim
//! bookings that its peers deny, the other side would yield to that node while its peers yield to
//! the other side, and no ledger would serve.

use prost::Message as _;
use registry_ledger::SAFE_BY_DEFAULT;
use registry_ledger::journal::Event;
use registry_proto::storage::LogBatch;

use crate::consensus_types::{Entry, EntryContent};
use crate::raft::activation::UPGRADE_ACTOR;
use crate::raft::consensus::Consensus;
use crate::storage::recovery::epoch::Standing;

/// A journal that has grown by more events than this counts as used.
const MAX_EVENTS_READ: usize = 1_000;

impl Consensus {
    /// Returns the standing that this node states to the other side, which may yield to it. Only an
    /// applied booking counts, because the other nodes of this side may never get another one.
    pub(super) fn claimed_standing(&self) -> Standing {
        match () {
            () if !self.directory().is_epoch_recorded() => Standing::Unrecorded,
            () if self.is_journal_unused() => Standing::Unused,
            () => Standing::Used,
        }
    }

    /// Returns the standing by which this node decides whether it yields. A booking that is only in
    /// its log counts too, because that booking may have been acknowledged.
    pub(super) fn defended_standing(&self) -> Standing {
        match () {
            // The empty stores of a refill say nothing about the node's past.
            () if self.is_repairing() => Standing::Used,
            () if !self.may_have_served_in_epoch() => Standing::Unrecorded,
            // Read the journal again last, because entries move from the log's tail into it.
            () if self.is_journal_unused() && self.is_tail_unused() && self.is_journal_unused() => {
                Standing::Unused
            }
            () => Standing::Used,
        }
    }

    /// Returns the index of the last log entry before this node's recovery epoch.
    fn failover_index(&self) -> u64 {
        self.directory().epochs().own().map_or(0, |begun| begun.plan.last_log_index())
    }

    fn is_journal_unused(&self) -> bool {
        // Nodes of release 1.0.0, which serve the earlier rules, would not yield by the same rule.
        if self.rules().in_force < SAFE_BY_DEFAULT {
            return false;
        }
        let (journal, from) = (&self.inner.applied.journal, self.failover_index());
        let last = *journal.last().borrow();
        for number in (1..=last).rev().take(MAX_EVENTS_READ) {
            match journal.event(number).ok().and_then(|it| Event::from_bytes(&it.bytes).ok()) {
                Some(event) if event.log_index <= from => return true,
                Some(event) if is_node(&event.actor) => {}
                _ => return false,
            }
        }
        false
    }

    /// Returns whether the log entries that are not applied yet have no booking since the failover.
    fn is_tail_unused(&self) -> bool {
        let after = self.failover_index().max(*self.inner.applied.index.borrow());
        self.inner.log.entries_after_index(after).is_ok_and(|tail| !tail.iter().any(has_booking))
    }
}

/// Returns whether the nodes act under this name. An expiry has no actor.
fn is_node(actor: &str) -> bool {
    actor.is_empty() || actor.starts_with("node/") || actor.starts_with(UPGRADE_ACTOR)
}

fn has_booking(entry: &Entry) -> bool {
    let EntryContent::Normal(payload) = &entry.payload else { return false };
    let Ok(batch) = LogBatch::decode(payload.0.clone()) else { return true };
    batch.commands.iter().any(|command| !is_node(&command.actor))
}
