//! The history of approved surrenders that were reversed, or from which an excess was returned.
//!
//! Both corrections overwrite the surrender's entry. Reports about earlier dates need the quantity
//! that counted before the correction.

use super::{Surrender, SurrenderState, record};
use crate::encoding::stored::stored_struct;
use crate::ledger::Ledger;
use crate::rules::REVERSALS_ARE_COMPLETE;
use crate::types::{LedgerTime, Quantity};

/// A quantity that counted as surrendered from its approval until a correction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SurrenderReduction {
    quantity: Quantity,
    approved_at: LedgerTime,
    reduced_at: LedgerTime,
}

stored_struct!(SurrenderReduction: quantity, approved_at, reduced_at);

impl Ledger {
    /// Replaces an approved surrender with `reduced`, in which `quantity` no longer counts.
    pub(super) fn reduce_surrender(&mut self, reduced: Surrender, quantity: Quantity) {
        let number = reduced.number;
        let approved_at = self.compliance.books.surrenders.get(number).and_then(|it| it.decided_at);
        if self.rules_version() >= REVERSALS_ARE_COMPLETE
            && let Some(approved_at) = approved_at
        {
            let reduction = SurrenderReduction { quantity, approved_at, reduced_at: self.now() };
            self.put(record::SurrenderReduction(number, self.next_event()), reduction);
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

    /// Returns the quantity of a surrender that counted as surrendered just before `end`.
    pub(super) fn surrendered_before(&self, entry: &Surrender, end: LedgerTime) -> Quantity {
        let is_approved =
            entry.state == SurrenderState::Approved && entry.decided_at.is_some_and(|at| at < end);
        let remaining = if is_approved { entry.quantity.0 } else { 0 };
        let own = (entry.number, 0)..=(entry.number, u64::MAX);
        let reductions = self.compliance.surrender_reductions.range(own).map(|(_, it)| it);
        let later = reductions.filter(|it| it.approved_at < end && end <= it.reduced_at);
        Quantity(later.fold(remaining, |sum, it| sum.saturating_add(it.quantity.0)))
    }
}
