//! The history of approved surrenders that were reversed, or from which an excess was returned.
//!
//! Both corrections overwrite the surrender's entry. Reports about earlier dates need the quantity
//! that counted before the correction.

use super::{ComplianceYear, Surrender, SurrenderState, negative, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::types::{LedgerTime, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// A quantity that counted as surrendered from its approval until a correction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SurrenderReduction {
    quantity: Quantity,
    approved_at: LedgerTime,
    reduced_at: LedgerTime,
    /// The surrender's whole quantity before the correction.
    before: Quantity,
}

stored_struct!(SurrenderReduction: quantity, approved_at, reduced_at, before);

impl Ledger {
    /// Replaces an approved surrender with `reduced`, in which `quantity` no longer counts.
    pub(super) fn reduce_surrender(&mut self, reduced: Surrender, quantity: Quantity) {
        let number = reduced.number;
        let approved = self.compliance.books.surrenders.get(number);
        if !self.replays(OldRule::IncompleteReversals)
            && let Some(Surrender { decided_at: Some(approved_at), quantity: before, .. }) =
                approved
        {
            let reduction =
                SurrenderReduction { quantity, approved_at, reduced_at: self.now(), before };
            self.put(record::SurrenderReduction(number, self.next_event()), reduction);
        }
        if reduced.is_entrusted() {
            self.change_entitlement(reduced.account, reduced.instrument, |it| {
                it.count_given(negative(quantity));
            });
        }
        self.put(record::Surrender(number), reduced);
    }

    /// Moves future corrections to the present, after ledger time was set back.
    pub(crate) fn redate_surrender_reductions(&mut self) {
        let now = self.now();
        let future =
            self.compliance.surrender_reductions.iter().filter(|(_, it)| it.reduced_at > now);
        for (surrender, event) in future.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.change(record::SurrenderReduction(surrender, event), |it| {
                (it.approved_at, it.reduced_at) = (it.approved_at.min(now), now);
            });
        }
    }

    fn reductions_of(&self, entry: &Surrender) -> impl Iterator<Item = &SurrenderReduction> {
        let own = (entry.number, 0)..=(entry.number, u64::MAX);
        self.compliance.surrender_reductions.range(own).map(|(_, it)| it)
    }

    /// Returns the quantity that a surrender had just before `end`, whether or not it was approved.
    pub(super) fn quantity_before(&self, entry: &Surrender, end: LedgerTime) -> Quantity {
        let next = self.reductions_of(entry).find(|it| end <= it.reduced_at);
        next.map_or(entry.quantity, |it| it.before)
    }

    /// Returns whether the excess that `event` returned was surrendered for `year` before `end`, and
    /// has no record. Only the journal has the returns from before version 16 of the rules.
    pub(crate) fn is_unrecorded_return(
        &self,
        (surrender, event): (u64, u64),
        year: ComplianceYear,
        end: LedgerTime,
    ) -> bool {
        let Some(entry) = self.compliance.books.surrenders.get(surrender) else { return false };
        let first_approval = self.reductions_of(&entry).next().map(|it| it.approved_at);
        entry.year == year
            && first_approval.or(entry.decided_at).is_some_and(|at| at < end)
            && !self.compliance.surrender_reductions.contains_key(&(surrender, event))
    }

    /// Returns the quantity of a surrender that counted as surrendered just before `end`.
    pub(super) fn surrendered_before(&self, entry: &Surrender, end: LedgerTime) -> Quantity {
        let is_approved =
            entry.state == SurrenderState::Approved && entry.decided_at.is_some_and(|at| at < end);
        let remaining = if is_approved { entry.quantity.0 } else { 0 };
        let later =
            self.reductions_of(entry).filter(|it| it.approved_at < end && end <= it.reduced_at);
        Quantity(later.fold(remaining, |sum, it| sum.saturating_add(it.quantity.0)))
    }
}
