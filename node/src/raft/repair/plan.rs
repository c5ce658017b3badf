//! Decides whether a node that has lost its log can be refilled safely, and from which log. Decision
//! 16 has the argument in full.
//!
//! The node may have acknowledged any entry to any leader up to its last vote. Its new log must
//! contain every such entry that is committed, or that a leader could still commit by counting that
//! acknowledgement.
//!
//! A *guarantor* is an intact peer that can receive no such entry in the future, except from a
//! leader whose log is known. If every quorum contains a guarantor, then the newest of the known
//! logs contains all of those entries.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use registry_proof::Checkpoint;
use registry_proto::peer::replica_state::Condition;
use registry_wording::text;

use crate::consensus_types::{LeaderId, LogId};
use crate::raft::quorum::is_quorum;

/// One peer's description of its data.
#[derive(Clone, Debug, Default)]
pub(super) struct Report {
    pub(super) condition: Condition,
    pub(super) vote: Option<LeaderId>,
    pub(super) end: Option<LogId>,
    pub(super) voter_sets: Vec<BTreeSet<u64>>,
    pub(super) voters_are_settled: bool,
    pub(super) storage_id: Bytes,
    /// The storage id that the peer's ledger records for each member.
    pub(super) members: BTreeMap<u64, Bytes>,
    pub(super) cosigned: Vec<Checkpoint>,
}

impl Report {
    /// Returns whether the peer still has everything that it acknowledged.
    pub(super) fn has_its_log(&self) -> bool {
        matches!(self.condition, Condition::Intact | Condition::Damaged)
    }
}

/// The responses to one round of requests to all peers.
#[derive(Clone, Debug, Default)]
pub(super) struct Round {
    pub(super) reports: BTreeMap<u64, Report>,
}

impl Round {
    /// Returns the report with the newest intact log.
    pub(super) fn newest(&self) -> Option<&Report> {
        self.reports.values().filter(|report| report.has_its_log()).max_by_key(|report| report.end)
    }

    /// Returns this round, together with the peers that were being refilled in an earlier round and
    /// are silent now.
    pub(super) fn with_repairing_of(&self, earlier: &Self) -> Self {
        let mut reports = earlier.reports.clone();
        reports.retain(|_, report| report.condition == Condition::Repairing);
        reports.extend(self.reports.clone());
        Self { reports }
    }

    /// Returns whether no repair is possible even if every silent peer returns intact. `members`
    /// lists the known members, for the case that no peer knows the voters.
    pub(super) fn is_hopeless(&self, own: u64, members: &BTreeSet<u64>) -> bool {
        let is_useless = |id: u64| {
            let has_no_log = self.reports.get(&id).is_some_and(|report| !report.has_its_log());
            id == own || has_no_log
        };
        match self.newest() {
            Some(newest) => is_quorum(&newest.voter_sets, is_useless),
            None => members.iter().copied().all(is_useless),
        }
    }

    /// Returns the peers from which node `own`, whose log is intact, can copy a ledger, the best
    /// first. A snapshot has only committed entries, so any peer of the same cluster will do.
    pub(super) fn ledger_donors(&self, own: u64, storage_id: &Bytes) -> Vec<u64> {
        let mut donors: Vec<_> = self.reports.iter().collect();
        donors.retain(|(_, it)| it.members.get(&own) == Some(storage_id));
        donors.sort_by_key(|(_, it)| (it.condition == Condition::Damaged, Reverse(it.end)));
        donors.into_iter().map(|(id, _)| *id).collect()
    }

    pub(super) fn highest_vote(&self) -> Option<LeaderId> {
        self.reports.values().filter_map(|report| report.vote).max()
    }

    /// Returns whether every other member is being refilled, so that none has a ledger to copy.
    pub(super) fn has_no_ledger(&self, own: u64, members: &BTreeSet<u64>) -> bool {
        let is_refilled = |report: &Report| report.condition == Condition::Repairing;
        self.reports.values().all(is_refilled)
            && members.iter().all(|id| *id == own || self.reports.contains_key(id))
    }
}

/// What a node that has lost its log must copy.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Plan {
    /// The new log must reach this log id.
    pub(super) target: Option<LogId>,
    /// The node's new vote, which is at least its lost vote.
    pub(super) vote: LeaderId,
    /// The peers to copy from, the best first.
    pub(super) donors: Vec<u64>,
    /// The largest log checkpoint that a peer has signed, for each origin.
    pub(super) cosigned: Vec<Checkpoint>,
}

/// Why a repair must wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    TooFewIntact,
    Silent(u64),
    VotersChange,
    OtherFirst(u64),
    Needed,
}

impl Obstacle {
    /// Describes the obstacle for an operator. `name_of` returns the name of a node.
    pub(super) fn describe(self, name_of: impl Fn(u64) -> String) -> String {
        match self {
            Self::TooFewIntact => "too few nodes with intact data respond".to_owned(),
            Self::Silent(id) => text!(
                "node {} may rely on this node's lost votes or entries, and it does not take part",
                name_of(id)
            ),
            Self::VotersChange => {
                "the voters are being changed, and too few nodes with intact data respond"
                    .to_owned()
            }
            Self::OtherFirst(id) => text!("node {} is being repaired first", name_of(id)),
            Self::Needed => "writes would stop without this node".to_owned(),
        }
    }
}

/// Plans the repair of node `own`, whose last vote is `own_vote` or is unknown.
///
/// Both rounds must have begun after the node's last acknowledgement, and `second` after the end of
/// `first`. One round would not do: a leader could commit an entry after a guarantor has responded,
/// lose that entry in a crash, and only then respond itself.
pub(super) fn plan(
    own: u64,
    own_vote: Option<LeaderId>,
    first: &Round,
    second: &Round,
) -> Result<Plan, Obstacle> {
    let newest = second.newest().ok_or(Obstacle::TooFewIntact)?;
    // A process with another data folder knows nothing of its node's past.
    let is_recorded = |round: &Round, id: u64| {
        round.reports.get(&id).is_some_and(|it| newest.members.get(&id) == Some(&it.storage_id))
    };
    let is_known = |id: u64| id == own || (is_recorded(first, id) && is_recorded(second, id));
    let intact = |id: u64| second.reports.get(&id).filter(|it| it.has_its_log() && is_known(id));
    #[cfg(feature = "planted")]
    if crate::planted::is(crate::planted::Bug::RefilledFromAnyPeer) {
        return planted_plan(second);
    }
    // While the voters change, only a full quorum is sure to meet the quorums of the next membership.
    let is_in_every_quorum = |counts: &dyn Fn(u64) -> bool| {
        let mut sets = newest.voter_sets.chunks(1);
        let blocks = |set: &[BTreeSet<u64>]| !is_quorum(set, |id| !counts(id));
        match newest.voters_are_settled {
            true => sets.any(blocks),
            false => is_quorum(&newest.voter_sets, counts),
        }
    };
    if !is_in_every_quorum(&|id| intact(id).is_some()) {
        let is_settled = newest.voters_are_settled;
        return Err(if is_settled { Obstacle::TooFewIntact } else { Obstacle::VotersChange });
    }
    let learners = newest.members.keys().filter(|_| !newest.voters_are_settled);
    let mut may_lead = newest.voter_sets.iter().flatten().chain(learners).copied();
    let silent_leader = own_vote.map(|vote| vote.node_id).filter(|id| !is_known(*id));
    if let Some(silent) = may_lead.find(|id| !is_known(*id)) {
        let is_guarantor = |id: u64| match (intact(id), own_vote) {
            (Some(peer), Some(_)) if silent_leader.is_some() => peer.vote > own_vote,
            (Some(peer), Some(_)) => peer.vote >= own_vote,
            (None, _) | (_, None) => false,
        };
        if !is_in_every_quorum(&is_guarantor) {
            return Err(Obstacle::Silent(silent_leader.unwrap_or(silent)));
        }
    }
    let reports = || first.reports.values().chain(second.reports.values());
    let vote = reports().map(|report| report.vote).chain([own_vote]).max().flatten();
    let mut donors: Vec<_> = second.reports.iter().filter(|it| intact(*it.0).is_some()).collect();
    donors.sort_by_key(|(_, it)| (it.condition == Condition::Damaged, Reverse(it.end)));
    Ok(Plan {
        target: reports().map(|report| report.end).max().flatten(),
        vote: vote.ok_or(Obstacle::TooFewIntact)?,
        cosigned: largest(donors.iter().flat_map(|(_, report)| &report.cosigned)),
        donors: donors.into_iter().map(|(id, _)| *id).collect(),
    })
}

fn largest<'a>(checkpoints: impl Iterator<Item = &'a Checkpoint>) -> Vec<Checkpoint> {
    let mut by_size: Vec<&Checkpoint> = checkpoints.collect();
    by_size.sort_by_key(|checkpoint| checkpoint.size);
    let by_origin: BTreeMap<_, _> = by_size.into_iter().map(|it| (&it.origin, it)).collect();
    by_origin.into_values().cloned().collect()
}

#[cfg(feature = "planted")]
fn planted_plan(round: &Round) -> Result<Plan, Obstacle> {
    let intact = round.reports.iter().filter(|(_, report)| report.has_its_log());
    let (id, report) = intact.min_by_key(|(_, it)| it.end).ok_or(Obstacle::TooFewIntact)?;
    let (vote, cosigned) = (report.vote.ok_or(Obstacle::TooFewIntact)?, report.cosigned.clone());
    Ok(Plan { target: report.end, vote, donors: vec![*id], cosigned })
}
