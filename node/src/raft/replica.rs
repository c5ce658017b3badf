//! What answers clients: a member of the cluster, or a copy of one's data folder.

use std::time::Duration;

use futures::future::BoxFuture;
use tokio::sync::{RwLock, RwLockReadGuard};

use super::consensus::{Consensus, RaftStatus, Unavailable};
use super::copies::served_copy::StoredCopy;
use super::membership::directory::Directory;
use super::proposal::Proposal;
use super::view::LedgerView;
use crate::storage::Journal;

/// A node that has known of no quorum for so long is cut off: an election takes less.
const CUT_OFF: Duration = Duration::from_secs(6);
/// So long after the last trade the exchange counts as at work.
const TRADING_FOR: Duration = Duration::from_secs(1);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) enum Replica {
    /// Takes part: reads and writes.
    Member(Consensus),
    /// Stands still: it answers reads that do not ask for the newest state.
    Copy(StoredCopy),
}

impl Replica {
    /// As [`Consensus::proposal`]; a copy takes nothing.
    pub(crate) fn proposal(&self) -> Proposal<'_> {
        match self {
            Self::Member(consensus) => consensus.proposal(),
            Self::Copy(_) => Proposal::refused(Unavailable::ReadOnlyCopy),
        }
    }

    /// As [`Consensus::read_barrier`]; a copy does not know what came later.
    /// The future is boxed for the reason that [`erased`](super::erased) gives.
    pub(crate) fn read_barrier(&self) -> BoxFuture<'_, Result<(), Unavailable>> {
        Box::pin(async move {
            match self {
                Self::Member(consensus) => consensus.read_barrier().await,
                Self::Copy(_) => Err(Unavailable::ReadOnlyCopy),
            }
        })
    }

    /// The ledger as applied here.
    pub(crate) fn ledger(&self) -> &RwLock<LedgerView> {
        match self {
            Self::Member(consensus) => consensus.ledger(),
            Self::Copy(copy) => copy.ledger(),
        }
    }

    /// The same for a thread that may wait; ends its work when the node cannot go on.
    pub(crate) fn wait_for_ledger(&self) -> RwLockReadGuard<'_, LedgerView> {
        match self {
            Self::Member(consensus) => consensus.wait_for_ledger(),
            Self::Copy(copy) => copy.ledger().blocking_read(),
        }
    }

    /// The latest term that this node knows of; a copy takes part in none.
    pub(crate) fn term(&self) -> u64 {
        match self {
            Self::Member(consensus) => consensus.term(),
            Self::Copy(_) => 0,
        }
    }

    /// The members and where they are.
    pub(crate) fn directory(&self) -> &Directory {
        match self {
            Self::Member(consensus) => consensus.directory(),
            Self::Copy(copy) => copy.directory(),
        }
    }

    /// Since when, at most, something newer may have been committed than is read
    /// here, which is all up to this index; none when that is not known.
    pub(crate) fn stale(&self, applied_index: u64) -> Option<Duration> {
        match self {
            Self::Member(consensus) => consensus.freshness().stale(applied_index),
            Self::Copy(_) => None,
        }
    }

    /// Whether this node has known of no quorum for some seconds, as a copy never does:
    /// what it holds may be long superseded.
    pub(crate) fn is_cut_off(&self) -> bool {
        let Self::Member(consensus) = self else { return true };
        consensus.freshness().quorum_age().is_none_or(|age| age >= CUT_OFF)
    }

    /// Whether the exchange is at work.
    pub(crate) fn is_trading(&self) -> bool {
        let Self::Member(consensus) = self else { return false };
        consensus.inner.applied.traded_at.lock().is_some_and(|at| at.elapsed() < TRADING_FOR)
    }

    /// This node's part in the consensus, if it leads.
    pub(crate) fn leading(&self) -> Result<&Consensus, Unavailable> {
        let Self::Member(consensus) = self else { return Err(Unavailable::ReadOnlyCopy) };
        consensus.must_lead().map(|()| consensus)
    }

    /// Every event of what is applied here.
    pub(crate) fn journal(&self) -> &Journal {
        match self {
            Self::Member(consensus) => consensus.journal(),
            Self::Copy(copy) => copy.journal(),
        }
    }

    /// This node's own view; needs no quorum.
    pub(crate) fn status(&self) -> RaftStatus {
        match self {
            Self::Member(consensus) => consensus.status(),
            Self::Copy(copy) => copy.status(),
        }
    }

    /// Whether what is read here counts: what a node knows that others went on without, or
    /// that lost a part of its log, may have been decided otherwise since.
    pub(crate) fn serves(&self) -> Result<(), Unavailable> {
        match self {
            Self::Member(consensus) => consensus.serves(),
            Self::Copy(_) => Ok(()),
        }
    }

    /// As [`Consensus::lacks`]; a copy acknowledges nothing.
    pub(crate) fn lacks(&self) -> Option<u64> {
        match self {
            Self::Member(consensus) => consensus.lacks(),
            Self::Copy(_) => None,
        }
    }

    /// Whether clients should come here: something was committed in the last seconds, as
    /// far as this node knows, and it takes part. Never to a copy, nor to a node that is cut
    /// off.
    pub(crate) fn is_serving(&self) -> bool {
        let Self::Member(consensus) = self else { return false };
        let is_left_out = self.serves().is_err() || consensus.directory().is_retired();
        if is_left_out || self.is_cut_off() {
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
