//! The backend that serves clients: a cluster member, or a read-only copy of a data folder.

use std::time::Duration;

use futures::future::BoxFuture;
use tokio::sync::{RwLock, RwLockReadGuard};

use super::consensus::{Consensus, RaftStatus, Unavailable};
use super::copies::served_copy::StoredCopy;
use super::membership::directory::Directory;
use super::proposal::Proposal;
use super::reads::read_gate::ReadPriority;
use super::view::LedgerView;
use crate::storage::Journal;

/// A node that has seen no quorum for this long counts as partitioned. The value is longer than an
/// election, so a normal leader change does not trigger it.
const CUT_OFF: Duration = Duration::from_secs(6);
/// A follower counts as lagging if it lacks committed entries and its state is this stale.
const LAG_TIMEOUT: Duration = Duration::from_secs(6);
/// Trading counts as active for this long after the last trade.
const TRADING_FOR: Duration = Duration::from_secs(1);

/// A cluster member or a read-only copy. Cheap to clone.
#[derive(Clone)]
pub(crate) enum Replica {
    /// A cluster member, which serves reads and writes.
    Member(Consensus),
    /// A static copy, which serves only reads that allow stale data.
    Copy(StoredCopy),
}

impl Replica {
    /// See [`Consensus::proposal`]. A copy rejects every proposal.
    pub(crate) fn proposal(&self) -> Proposal<'_> {
        match self {
            Self::Member(consensus) => consensus.proposal(),
            Self::Copy(_) => Proposal::refused(Unavailable::ReadOnlyCopy),
        }
    }

    /// Waits like [`Consensus::read_barrier`]. On a read-only copy it always fails, because the
    /// copy cannot know of later entries.
    ///
    /// The future is boxed to shorten compile times (see [`erased`](super::erased)).
    pub(crate) fn read_barrier(
        &self,
        priority: ReadPriority,
    ) -> BoxFuture<'_, Result<(), Unavailable>> {
        Box::pin(async move {
            match self {
                Self::Member(consensus) => consensus.read_barrier(priority).await,
                Self::Copy(_) => Err(Unavailable::ReadOnlyCopy),
            }
        })
    }

    /// Returns the ledger as applied on this node.
    pub(crate) fn ledger(&self) -> &RwLock<LedgerView> {
        match self {
            Self::Member(consensus) => consensus.ledger(),
            Self::Copy(copy) => copy.ledger(),
        }
    }

    /// Blocks the thread until it can read the ledger. If the node stops applying entries in the
    /// meantime, the thread unwinds as in a panic.
    pub(crate) fn wait_for_ledger(&self) -> RwLockReadGuard<'_, LedgerView> {
        match self {
            Self::Member(consensus) => consensus.wait_for_ledger(),
            Self::Copy(copy) => copy.ledger().blocking_read(),
        }
    }

    /// Returns the latest term that this node knows of, or 0 for a copy.
    pub(crate) fn term(&self) -> u64 {
        match self {
            Self::Member(consensus) => consensus.term(),
            Self::Copy(_) => 0,
        }
    }

    /// Returns the directory of members and their addresses.
    pub(crate) fn directory(&self) -> &Directory {
        match self {
            Self::Member(consensus) => consensus.directory(),
            Self::Copy(copy) => copy.directory(),
        }
    }

    /// Returns an upper bound on the staleness of the state at `applied_index`, or `None` if it is
    /// unknown.
    pub(crate) fn stale(&self, applied_index: u64) -> Option<Duration> {
        match self {
            Self::Member(consensus) => consensus.freshness().stale(applied_index),
            Self::Copy(_) => None,
        }
    }

    /// Returns whether this node has seen no quorum for several seconds, so that its state may be
    /// stale. Always true for a copy.
    pub(crate) fn is_cut_off(&self) -> bool {
        let Self::Member(consensus) = self else { return true };
        consensus.freshness().quorum_age().is_none_or(|age| age >= CUT_OFF)
    }

    /// Returns whether this follower hears a leader with a quorum, but does not keep up with its
    /// commits, for example because a snapshot cannot arrive. Clients should then use another node.
    pub(crate) fn is_lagging(&self) -> bool {
        let Self::Member(consensus) = self else { return false };
        let applied_index = *consensus.inner.applied.index.borrow();
        consensus.freshness().lag(applied_index) >= LAG_TIMEOUT
            && !consensus.leads()
            && !self.is_cut_off()
    }

    /// Returns whether this node has applied a suspension of the identity. It never waits.
    pub(crate) fn is_suspended(&self, identity: &str) -> bool {
        match self {
            Self::Member(consensus) => consensus.inner.applied.suspended.read().contains(identity),
            // Nothing locks a copy's ledger for writing.
            Self::Copy(copy) => {
                let view = copy.ledger().try_read();
                view.map_or(true, |view| view.ledger.suspended_identities().contains(identity))
            }
        }
    }

    /// Returns whether trades were applied recently.
    pub(crate) fn is_trading(&self) -> bool {
        let Self::Member(consensus) = self else { return false };
        consensus.inner.applied.traded_at.lock().is_some_and(|at| at.elapsed() < TRADING_FOR)
    }

    /// Returns the consensus handle if this node is the leader.
    pub(crate) fn leading(&self) -> Result<&Consensus, Unavailable> {
        let Self::Member(consensus) = self else { return Err(Unavailable::ReadOnlyCopy) };
        consensus.must_lead().map(|()| consensus)
    }

    /// Returns the journal of all events applied on this node.
    pub(crate) fn journal(&self) -> &Journal {
        match self {
            Self::Member(consensus) => consensus.journal(),
            Self::Copy(copy) => copy.journal(),
        }
    }

    /// Returns this node's local view of the cluster. Needs no quorum.
    pub(crate) fn status(&self) -> RaftStatus {
        match self {
            Self::Member(consensus) => consensus.status(),
            Self::Copy(copy) => copy.status(),
        }
    }

    /// Fails if the cluster was recovered without this node, or if this node has lost acknowledged
    /// entries. Such a node's state may contradict the cluster's state.
    pub(crate) fn serves(&self) -> Result<(), Unavailable> {
        match self {
            Self::Member(consensus) => consensus.serves(),
            Self::Copy(_) => Ok(()),
        }
    }

    /// See [`Consensus::lacks`]. Always `None` for a copy, which acknowledges no entries.
    pub(crate) fn lacks(&self) -> Option<u64> {
        match self {
            Self::Member(consensus) => consensus.lacks(),
            Self::Copy(_) => None,
        }
    }

    /// Returns whether clients should use this node: it is an active member and knows of a commit
    /// in the last few seconds. False for a copy, a partitioned node or a lagging follower.
    pub(crate) fn is_serving(&self) -> bool {
        let Self::Member(consensus) = self else { return false };
        let is_left_out = self.serves().is_err() || consensus.directory().is_retired();
        if is_left_out || self.is_cut_off() || self.is_lagging() {
            return false;
        }
        let status = consensus.status();
        status.leader_id.is_some()
            && status.membership_as_layout
            && consensus.has_genesis()
            && status.commit_age.is_some()
            && status.commits_stall.is_none()
    }
}
