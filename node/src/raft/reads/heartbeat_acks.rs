//! Tracks when each follower last acknowledged this leader.
//!
//! Openraft tracks this too, but it counts a response as acknowledging every message that ends at
//! the same log entry. A response to an old message can therefore look more recent than it is.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::consensus_types::LeaderId;

/// The leader id and the send time of a message.
type Sent = (LeaderId, Instant);

/// The unanswered messages of one stream, oldest first. Responses arrive in the same order.
#[derive(Clone, Default)]
pub(in crate::raft) struct InFlightMessages(Arc<Mutex<VecDeque<Sent>>>);

impl InFlightMessages {
    /// Records that a message is being sent. Returns whether it is the only message in flight.
    pub(in crate::raft) fn sent(&self, leader: LeaderId) -> bool {
        let mut under_way = self.0.lock();
        under_way.push_back((leader, Instant::now()));
        under_way.len() == 1
    }

    /// Returns the leader id of the oldest unanswered message.
    pub(in crate::raft) fn leader(&self) -> Option<LeaderId> {
        self.0.lock().front().map(|(leader, _)| *leader)
    }

    /// Removes and returns the oldest unanswered message, to which the next response belongs.
    pub(in crate::raft) fn answered(&self) -> Option<Sent> {
        self.0.lock().pop_front()
    }
}

/// The followers' acknowledgements of the current leader.
#[derive(Default)]
pub(in crate::raft) struct HeartbeatAcks {
    leader: Option<LeaderId>,
    /// The send time of the latest message that each node acknowledged.
    sent_at: BTreeMap<u64, Instant>,
}

impl HeartbeatAcks {
    /// Records that a node acknowledged a message from the leader. This proves that the node had
    /// not voted in a later term when the message was sent.
    pub(in crate::raft) fn took(&mut self, node_id: u64, (leader, sent_at): Sent) {
        if self.leader < Some(leader) {
            *self = Self { leader: Some(leader), sent_at: BTreeMap::new() };
        }
        if self.leader == Some(leader) {
            let latest = self.sent_at.entry(node_id).or_insert(sent_at);
            *latest = sent_at.max(*latest);
        }
    }

    /// Returns the latest time at which a majority of every voter set acknowledged `leader`. `own`
    /// is used as the time of the leader's own acknowledgement.
    pub(in crate::raft) fn quorum_at(
        &self,
        leader: LeaderId,
        own: Instant,
        voter_sets: &[BTreeSet<u64>],
    ) -> Option<Instant> {
        let stood_at = |id: &u64| match *id == leader.node_id {
            true => Some(own),
            false => self.sent_at.get(id).filter(|_| self.leader == Some(leader)).copied(),
        };
        let quorum_of = |set: &BTreeSet<u64>| {
            let mut latest: Vec<Instant> = set.iter().filter_map(stood_at).collect();
            latest.sort_unstable_by(|one, other| other.cmp(one));
            latest.get(set.len() / 2).copied()
        };
        // `None` sorts first, so the result is `None` unless a majority of every voter set has
        // acknowledged.
        voter_sets.iter().map(quorum_of).min().flatten()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use openraft::vote::RaftLeaderId as _;

    use super::*;

    #[test]
    fn the_slower_city_says_when_there_was_a_quorum() {
        let zero = Instant::now();
        let at = |seconds| zero + Duration::from_secs(seconds);
        let leader = LeaderId::new(3, 11);
        let cities = [BTreeSet::from([11, 12, 13]), BTreeSet::from([21, 22, 23])];
        let mut acks = HeartbeatAcks::default();
        for (node_id, sent_at) in [(12, 5), (21, 4), (22, 2)] {
            assert_eq!(acks.quorum_at(leader, at(9), &cities), None, "one city is unreachable");
            acks.took(node_id, (leader, at(sent_at)));
        }
        assert_eq!(acks.quorum_at(leader, at(9), &cities), Some(at(2)));
        acks.took(23, (leader, at(3)));
        acks.took(23, (leader, at(1)));
        assert_eq!(acks.quorum_at(leader, at(9), &cities), Some(at(3)), "nothing gets older");
        assert_eq!(acks.quorum_at(leader, at(0), &cities), Some(at(0)), "one of three besides");
        assert_eq!(acks.quorum_at(leader, at(9), &[]), None);

        let later = LeaderId::new(4, 11);
        assert_eq!(acks.quorum_at(later, at(9), &cities), None, "nobody has answered it yet");
        acks.took(12, (later, at(7)));
        acks.took(13, (leader, at(8)));
        assert_eq!(acks.quorum_at(later, at(9), &cities[..1]), Some(at(7)), "not the earlier");
        assert_eq!(acks.quorum_at(later, at(9), &[BTreeSet::from([11])]), Some(at(9)));
    }

    #[test]
    fn an_answer_belongs_to_the_oldest_message_without_one() {
        let (under_way, leader) = (InFlightMessages::default(), LeaderId::new(3, 11));
        assert_eq!(under_way.answered(), None);
        under_way.sent(leader);
        let between = Instant::now();
        under_way.sent(LeaderId::new(4, 11));
        let first = under_way.answered().expect("two were sent");
        assert!(first.0 == leader && first.1 <= between);
        assert!(under_way.answered().is_some_and(|second| second.1 >= between));
    }
}
