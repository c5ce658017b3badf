//! Detects a follower that receives heartbeats, but cannot receive the snapshot that it needs.
//!
//! Log entries share a connection with heartbeats, so a link that drops large packets stops both
//! and triggers an election. A snapshot has its own connection. A follower that needs a snapshot
//! would therefore keep receiving heartbeats and start no election, even if no entry can commit
//! without that follower. A leader that cannot commit therefore stops sending heartbeats to such a
//! follower. It keeps offering the snapshot, in case no other node can become leader.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;
use tonic::Status;

use crate::consensus_types::LeaderId;

/// How long after a connection failure a snapshot transfer counts as stuck, unless the next attempt
/// shows progress.
///
/// A stuck transfer can trigger an election. A transfer that progresses must not, because a new
/// leader would have to start over.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(3);

/// The state of the snapshot transfer to each follower.
#[derive(Clone, Default)]
pub(in crate::raft) struct StuckSnapshots(Arc<Mutex<BTreeMap<u64, Transfer>>>);

struct Transfer {
    leader: LeaderId,
    /// Bytes of the snapshot that the follower already had when the snapshot was last offered.
    held_bytes: u64,
    /// Time of the first connection failure since the snapshot transfer last made progress.
    failed_at: Option<Instant>,
}

impl StuckSnapshots {
    fn with(&self, id: u64, leader: LeaderId, change: impl FnOnce(&mut Transfer)) {
        let new = || Transfer { leader, held_bytes: 0, failed_at: None };
        let mut transfers = self.0.lock();
        let transfer = transfers.entry(id).or_insert_with(new);
        if transfer.leader != leader {
            *transfer = new();
        }
        change(transfer);
    }

    /// Records how many bytes of an offered snapshot the follower already has.
    pub(in crate::raft) fn holds(&self, id: u64, leader: LeaderId, held_bytes: u64) {
        self.with(id, leader, |transfer| {
            if std::mem::replace(&mut transfer.held_bytes, held_bytes) < held_bytes {
                transfer.failed_at = None;
            }
        });
    }

    /// Records the end of an attempt to send a snapshot. Only a transport error can make the
    /// transfer count as stuck, because a follower that rejects a snapshot would also reject
    /// another leader's snapshot.
    pub(in crate::raft) fn ended(&self, id: u64, leader: LeaderId, failure: Option<&Status>) {
        if failure.is_some_and(|status| status.source().is_some()) {
            self.with(id, leader, |transfer| {
                transfer.failed_at.get_or_insert_with(Instant::now);
            });
        } else {
            self.0.lock().remove(&id);
        }
    }

    pub(in crate::raft) fn is_stuck(&self, id: u64, leader: LeaderId) -> bool {
        let transfers = self.0.lock();
        let transfer = transfers.get(&id).filter(|transfer| transfer.leader == leader);
        transfer.and_then(|it| it.failed_at).is_some_and(|at| at.elapsed() > PROGRESS_TIMEOUT)
    }
}

#[cfg(test)]
mod tests {
    use openraft::vote::RaftLeaderId as _;

    use super::*;

    fn link_failure() -> Status {
        Status::from_error(Box::new(std::io::Error::from(std::io::ErrorKind::TimedOut)))
    }

    async fn later() {
        tokio::time::advance(PROGRESS_TIMEOUT * 2).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_is_stuck_while_its_link_fails_and_no_byte_arrives() {
        let (stuck, leader) = (StuckSnapshots::default(), LeaderId::new(3, 11));
        stuck.holds(12, leader, 100);
        stuck.ended(12, leader, Some(&link_failure()));
        assert!(!stuck.is_stuck(12, leader), "the next offer is still to come");
        stuck.holds(12, leader, 100);
        later().await;
        stuck.ended(12, leader, Some(&link_failure()));
        assert!(stuck.is_stuck(12, leader));
        assert!(!stuck.is_stuck(13, leader), "another follower");
        assert!(!stuck.is_stuck(12, LeaderId::new(4, 11)), "it may need none in a later term");
        stuck.holds(12, leader, 101);
        assert!(!stuck.is_stuck(12, leader), "a byte arrived");
    }

    #[tokio::test(start_paused = true)]
    async fn an_answer_of_the_follower_shows_that_the_link_works() {
        let (stuck, leader) = (StuckSnapshots::default(), LeaderId::new(3, 11));
        for answer in [None, Some(Status::resource_exhausted("the disk is full"))] {
            stuck.ended(12, leader, Some(&link_failure()));
            later().await;
            assert!(stuck.is_stuck(12, leader));
            stuck.ended(12, leader, answer.as_ref());
            later().await;
            assert!(!stuck.is_stuck(12, leader));
        }
    }
}
