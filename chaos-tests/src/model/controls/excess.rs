//! The return of allowances that were surrendered beyond the corrected emissions.

use registry_ledger::{Quantity, Reason, Surrender, SurrenderState};

use super::recorded;
use crate::model::compliance::QUANTITY;
use crate::model::offsets::offset_of;
use crate::model::positions::Position;
use crate::model::registration::check_positive;
use crate::model::surrender::{NUMBER, source};
use crate::model::{Model, Outcome, Planted, check_text, refuse};

impl Model {
    /// How much of a surrender can be returned. It is not positive if the firm has no excess.
    pub(in crate::model) fn returnable(&self, entry: &Surrender) -> i128 {
        let given = self.means(entry.account, entry.year, SurrenderState::Approved).total();
        let owed = self.owed(entry.account, entry.year).expect("a surrender has an obligation");
        (given - owed).min(entry.quantity.0.into())
    }

    pub(super) fn return_excess(
        &mut self,
        number: u64,
        quantity: Quantity,
        document: &str,
    ) -> Outcome {
        let found = self.surrenders().iter().find(|it| {
            (it.number, it.state, offset_of(it)) == (number, SurrenderState::Approved, None)
        });
        let Some(entry) = found.cloned() else { return refuse(Reason::NotSurrendered, NUMBER) };
        self.check_open(source(&entry), NUMBER)?;
        check_positive(quantity.0, QUANTITY)?;
        check_text(document, 200, "document")?;
        if i128::from(quantity.0) > self.returnable(&entry) {
            return refuse(Reason::OutOfRange, QUANTITY);
        }
        let mut after = self.clone();
        after.compliance.surrenders[number as usize - 1].quantity.0 -= quantity.0;
        let is_late = |model: &Self| model.was_ever_behind(entry.account, entry.year);
        if is_late(&after) && !is_late(self) {
            return refuse(Reason::DeadlineMissed, NUMBER);
        }
        self.post(source(&entry), entry.instrument, Position::Registered, quantity.0.into());
        if !self.plants(Planted::ReturnedExcessStillCounts) {
            self.compliance.surrenders[number as usize - 1].quantity.0 -= quantity.0;
        }
        recorded()
    }
}
