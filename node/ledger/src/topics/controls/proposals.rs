//! Open proposals, indexed by id, expiry time and maker. No operation scans all proposals, so a
//! large number of them cannot slow the registry down.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use super::record;
use crate::base::collections::number_index::NumberIndex;
use crate::base::types::{LedgerTime, ProposalId};
use crate::store::{Removable, Table};
use crate::topics::controls::maker_checker::Proposal;
use crate::topics::holder::firm_of;

/// Commands that are waiting for a checker.
#[derive(Clone, Debug, Default)]
pub(crate) struct Proposals {
    by_id: BTreeMap<ProposalId, Arc<Proposal>>,
    /// Index by the account of the firm that made the proposal, or `None` if no firm made it.
    by_firm: NumberIndex<Option<u64>>,
    /// Index by expiry time.
    by_end: BTreeSet<(LedgerTime, ProposalId)>,
    /// Total size of all proposals' content, in bytes.
    bytes: usize,
    /// The number and size of each maker's open proposals.
    by_maker: BTreeMap<String, Share>,
}

/// The number and size of one maker's open proposals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Share {
    pub(crate) proposals: usize,
    /// Total size of the proposals' content, in bytes.
    pub(crate) bytes: usize,
}

fn firm_number(actor: &str) -> Option<u64> {
    firm_of(actor)?.parse().ok()
}

impl Proposals {
    /// Iterates over the proposals with ids above `after`, in order.
    pub(crate) fn after(&self, after: ProposalId) -> impl Iterator<Item = &Proposal> {
        self.by_id.range((Excluded(after), Unbounded)).map(|(_, proposal)| &**proposal)
    }

    /// Returns the proposals with ids above `after` that no firm made, together with the proposals
    /// of the firm `actor`, if `actor` belongs to a firm.
    pub(crate) fn except_of_other_firms(
        &self,
        actor: &str,
        after: ProposalId,
    ) -> Vec<Arc<Proposal>> {
        let makers = [None].into_iter().chain(firm_number(actor).map(Some));
        let ids = self.by_firm.after(makers, after.0);
        ids.filter_map(|id| self.by_id.get(&ProposalId(id))).cloned().collect()
    }

    /// Returns the total size of all proposals' content, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the number and size of a maker's open proposals.
    pub(crate) fn of(&self, maker: &str) -> Share {
        self.by_maker.get(maker).copied().unwrap_or_default()
    }

    /// Returns the earliest expiry time of any open proposal.
    pub(crate) fn next_end(&self) -> Option<LedgerTime> {
        self.by_end.first().map(|(ends, _)| *ends)
    }

    /// Returns the ids of up to `most` proposals that have expired by `now`, lowest id first.
    pub(crate) fn ended_by(&self, now: LedgerTime, most: usize) -> Vec<ProposalId> {
        let ended = self.by_end.iter().take_while(|(ends, _)| *ends <= now);
        let mut ended: Vec<_> = ended.map(|(_, id)| *id).collect();
        ended.sort_unstable();
        ended.truncate(most);
        ended
    }
}

impl Table<record::Proposal> for Proposals {
    type Value = Proposal;

    fn get(&self, record::Proposal(id): record::Proposal) -> Option<&Proposal> {
        self.by_id.get(&id).map(|proposal| &**proposal)
    }

    fn put(&mut self, key: record::Proposal, proposal: Proposal) {
        self.remove(key);
        let share = self.by_maker.entry(proposal.maker.clone()).or_default();
        share.proposals = share.proposals.saturating_add(1);
        share.bytes = share.bytes.saturating_add(proposal.content.len());
        self.bytes = self.bytes.saturating_add(proposal.content.len());
        self.by_end.insert((proposal.expires_at, proposal.id));
        self.by_firm.insert(firm_number(&proposal.maker), proposal.id.0);
        self.by_id.insert(proposal.id, Arc::new(proposal));
    }

    fn keys(&self) -> impl Iterator<Item = record::Proposal> {
        self.by_id.keys().copied().map(record::Proposal)
    }
}

impl Removable<record::Proposal> for Proposals {
    fn remove(&mut self, record::Proposal(id): record::Proposal) {
        if let Some(proposal) = self.by_id.remove(&id) {
            self.bytes = self.bytes.saturating_sub(proposal.content.len());
            self.by_firm.remove(firm_number(&proposal.maker), id.0);
            self.by_end.remove(&(proposal.expires_at, id));
            if let Entry::Occupied(mut of_maker) = self.by_maker.entry(proposal.maker.clone()) {
                let share = of_maker.get_mut();
                share.proposals = share.proposals.saturating_sub(1);
                share.bytes = share.bytes.saturating_sub(proposal.content.len());
                if share.proposals == 0 {
                    of_maker.remove();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposal(id: u64, ends: i64, bytes: usize) -> Proposal {
        Proposal {
            id: ProposalId(id),
            maker: "registry/officer-1".to_owned(),
            proposed_at: LedgerTime(0),
            expires_at: LedgerTime(ends),
            content: vec![7; bytes],
            content_sha256: [0; 32],
        }
    }

    #[test]
    fn bytes_and_ends_are_those_of_what_is_open() {
        let mut open = Proposals::default();
        for (id, ends, bytes) in [(1, 30, 5), (2, 10, 7), (3, 20, 11)] {
            open.put(record::Proposal(ProposalId(id)), proposal(id, ends, bytes));
        }
        assert_eq!((open.bytes(), open.next_end()), (23, Some(LedgerTime(10))));
        let ended = |open: &Proposals, now, most| open.ended_by(LedgerTime(now), most);
        assert_eq!(ended(&open, 9, 9), []);
        assert_eq!(ended(&open, 30, 9), [1, 2, 3].map(ProposalId));
        assert_eq!(ended(&open, 20, 1), [ProposalId(2)]);
        open.put(record::Proposal(ProposalId(2)), proposal(2, 40, 1));
        open.remove(record::Proposal(ProposalId(3)));
        open.remove(record::Proposal(ProposalId(3)));
        assert_eq!((open.bytes(), open.next_end()), (6, Some(LedgerTime(30))));
        assert_eq!(
            open.keys().collect::<Vec<_>>(),
            [1, 2].map(|id| record::Proposal(ProposalId(id)))
        );
        assert_eq!(open.of("registry/officer-1"), Share { proposals: 2, bytes: 6 });
        open.remove(record::Proposal(ProposalId(1)));
        open.remove(record::Proposal(ProposalId(2)));
        assert_eq!(open.of("registry/officer-1"), Share::default());
        assert!(open.by_maker.is_empty());
    }
}
