//! The outcomes of closed proposals, so that a maker can see who decided a proposal and why.
//!
//! The journal has every decision for ever, but not the proposal's content. These records have the
//! content too, and are therefore kept only for a limited time.

use std::collections::{BTreeMap, BTreeSet};

use super::maker_checker::Proposal;
use super::{ControlsEvent, record};
use crate::base::calendar::DAY_MS;
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::types::{LedgerTime, ProposalId};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::store::{Removable, Table};

/// An outcome is kept for at least this long, unless its maker has too many outcomes: 30 days.
pub const OUTCOME_RETENTION_MS: i64 = 30 * DAY_MS;
/// Maximum number of one maker's outcomes. The oldest outcome is removed first.
pub const MAKERS_OUTCOMES_LIMIT: usize = 200;
/// A proposal's content is kept only if it has at most this many bytes.
pub const OUTCOME_CONTENT_LIMIT: usize = 4_096;
/// How many old outcomes each new outcome removes, so that a backlog shrinks.
const REMOVED_PER_OUTCOME: usize = 4;

/// How a proposal ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    Approved,
    Declined,
    Withdrawn,
    Expired,
}

stored_numbers!(Decision, "decision": Approved = 1, Declined = 2, Withdrawn = 3, Expired = 4);

/// A closed proposal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProposalOutcome {
    pub maker: String,
    pub proposed_at: LedgerTime,
    /// The command in its wire encoding, or nothing if it exceeds [`OUTCOME_CONTENT_LIMIT`].
    pub content: Vec<u8>,
    pub decision: Decision,
    /// The actor that closed the proposal. It is empty if the proposal expired.
    pub decider: String,
    /// The checker's reason for declining.
    pub reason: String,
    pub decided_at: LedgerTime,
}

stored_struct!(ProposalOutcome: maker, proposed_at, content, decision, decider, reason, decided_at);

#[derive(Clone, Debug, Default)]
pub(crate) struct Outcomes {
    by_id: BTreeMap<ProposalId, ProposalOutcome>,
    by_maker: BTreeMap<String, BTreeSet<ProposalId>>,
}

impl Table<record::Outcome> for Outcomes {
    type Value = ProposalOutcome;

    fn get(&self, record::Outcome(id): record::Outcome) -> Option<&ProposalOutcome> {
        self.by_id.get(&id)
    }

    fn put(&mut self, record::Outcome(id): record::Outcome, outcome: ProposalOutcome) {
        self.by_maker.entry(outcome.maker.clone()).or_default().insert(id);
        self.by_id.insert(id, outcome);
    }

    fn keys(&self) -> impl Iterator<Item = record::Outcome> {
        self.by_id.keys().copied().map(record::Outcome)
    }
}

impl Removable<record::Outcome> for Outcomes {
    fn remove(&mut self, record::Outcome(id): record::Outcome) {
        let Some(ProposalOutcome { maker, .. }) = self.by_id.remove(&id) else { return };
        if self.by_maker.get_mut(&maker).is_some_and(|ids| ids.remove(&id) && ids.is_empty()) {
            self.by_maker.remove(&maker);
        }
    }
}

impl Ledger {
    /// Stores the outcome of an open proposal that `actor` is closing with the event `what`.
    pub(super) fn keep_outcome(&mut self, id: ProposalId, actor: &str, what: &ControlsEvent) {
        let is_kept = !self.replays(OldRule::OutcomesAreDropped);
        let Some(Proposal { maker, proposed_at, content, .. }) =
            self.proposal(id).filter(|_| is_kept)
        else {
            return;
        };
        #[expect(clippy::wildcard_enum_match_arm, reason = "only four events close a proposal")]
        let (decision, reason) = match what {
            ControlsEvent::Approved { .. } => (Decision::Approved, ""),
            ControlsEvent::Declined { reason, .. } => (Decision::Declined, reason.as_str()),
            ControlsEvent::ProposalWithdrawn { .. } => (Decision::Withdrawn, ""),
            _ => (Decision::Expired, ""),
        };
        let outcome = ProposalOutcome {
            maker: maker.clone(),
            proposed_at: *proposed_at,
            content: if content.len() <= OUTCOME_CONTENT_LIMIT {
                content.clone()
            } else {
                Vec::new()
            },
            decision,
            decider: actor.to_owned(),
            reason: reason.to_owned(),
            decided_at: self.now(),
        };
        for old in self.surplus_outcomes(&outcome.maker) {
            self.remove(record::Outcome(old));
        }
        self.put(record::Outcome(id), outcome);
    }

    /// Returns the outcomes that must be removed before one more outcome of `maker` is stored.
    fn surplus_outcomes(&self, maker: &str) -> BTreeSet<ProposalId> {
        let Outcomes { by_id, by_maker } = &*self.controls.outcomes;
        let cut_off = self.now().0.saturating_sub(OUTCOME_RETENTION_MS);
        let oldest = by_id.iter().take(REMOVED_PER_OUTCOME);
        let expired = oldest.filter(|(_, outcome)| outcome.decided_at.0 < cut_off);
        let full = by_maker.get(maker).filter(|ids| ids.len() >= MAKERS_OUTCOMES_LIMIT);
        expired.map(|(id, _)| id).chain(full.and_then(BTreeSet::first)).copied().collect()
    }

    /// Returns the outcome of a closed proposal, if it is still stored.
    #[must_use]
    pub fn proposal_outcome(&self, id: ProposalId) -> Option<&ProposalOutcome> {
        self.controls.outcomes.by_id.get(&id)
    }

    /// Iterates over a maker's stored outcomes, from the newest proposal to the oldest.
    pub fn outcomes_of(&self, maker: &str) -> impl Iterator<Item = (ProposalId, &ProposalOutcome)> {
        let ids = self.controls.outcomes.by_maker.get(maker).into_iter().flatten().rev();
        ids.filter_map(|id| Some((*id, self.proposal_outcome(*id)?)))
    }
}
