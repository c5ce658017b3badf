//! Decides whether this node's ledger has bookings of its own since its failover. If the ledger has
//! split, a side without bookings yields to a side that has them.

use prost::Message as _;
use registry_proto::storage::LogBatch;

use crate::consensus_types::{Entry, EntryContent};
use crate::raft::consensus::Consensus;
use crate::storage::recovery::epoch::Standing;

/// A log that has grown by more entries than this counts as used without being read.
const MAX_ENTRIES_READ: u64 = 1_000;

impl Consensus {
    /// Returns the standing that this node states to the other side, which may yield to it. Only a
    /// committed booking counts, because the other nodes of this side may never get another one.
    pub(super) fn claimed_standing(&self) -> Standing {
        match self.directory().is_epoch_recorded() {
            true => self.standing_through(self.log_end().committed_index),
            false => Standing::Unrecorded,
        }
    }

    /// Returns the standing by which this node decides whether it yields. Any booking in its log
    /// counts, because that booking may have been acknowledged.
    pub(super) fn defended_standing(&self) -> Standing {
        match () {
            // The empty stores of a refill say nothing about the node's past.
            () if self.is_repairing() => Standing::Used,
            () if self.may_have_served_in_epoch() => self.standing_through(u64::MAX),
            () => Standing::Unrecorded,
        }
    }

    /// In any doubt, the ledger counts as used.
    fn standing_through(&self, last_index: u64) -> Standing {
        let Some(begun) = self.survived() else { return Standing::Used };
        let (log, rules, from) = (&self.inner.log, self.rules(), begun.plan.last_log_index());
        // A node of an earlier release would not yield by the same rule.
        let is_unused = rules.in_force == rules.known
            && log.purged().is_none_or(|purged| purged.index <= from)
            && self.log_end().last_index.saturating_sub(from) <= MAX_ENTRIES_READ
            && log.entries_after_index(from).is_ok_and(|entries| {
                !entries.iter().any(|entry| entry.log_id.index <= last_index && is_booking(entry))
            });
        if is_unused { Standing::Unused } else { Standing::Used }
    }
}

/// Returns whether an entry has a command that a person or a client sent, and not a node.
fn is_booking(entry: &Entry) -> bool {
    let EntryContent::Normal(payload) = &entry.payload else { return false };
    let Ok(batch) = LogBatch::decode(payload.0.clone()) else { return true };
    batch.commands.iter().any(|command| !command.actor.starts_with("node/"))
}
