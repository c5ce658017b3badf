//! The additional commands of [`Workload::with_allowance_reversals`].

use registry_ledger::{ControlsCommand, Quantity, Trade};

use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    /// Reverses a booking of allowances, or prepares such a booking or a pending recall.
    pub(super) fn allowance_reversal_call(&mut self, model: &Model) -> Option<Asked> {
        let bookings = &model.controls.allowance_bookings;
        match self.rng.below(100) {
            0..3 => self.reversal_of_any_kind(model, bookings),
            3 => {
                // An older booking is more likely to have changed, or to be reversed already.
                let booking = self.rng.pick(bookings)?;
                self.reverse_and_repeat(model, booking)
            }
            4..14 => self.compliance_call(model),
            14..16 => self.entrust_call(model),
            16..20 => self.lock_call(model),
            20..22 => self.recall_of_purchase(model),
            _ => None,
        }
    }

    /// Claims a firm's free allowances and an undelivered purchase, which the next day's opening
    /// must keep off the market.
    fn recall_of_purchase(&mut self, model: &Model) -> Option<Asked> {
        let mut purchases: Vec<Trade> = model.waiting_trades().copied().collect();
        purchases.retain(|it| model.province_of(it.buyer).is_some());
        let Trade { buyer: account, instrument, quantity: bought, .. } =
            *self.rng.pick(&purchases)?;
        let held = model.positions.holding(account, instrument);
        let free = held.registered.0 + held.trading.0 + held.pending_in.0;
        let (quantity, document) = (Quantity(free.checked_add(bought.0)?), self.document());
        Some(self.decided(ControlsCommand::SetPendingRecall {
            account,
            instrument,
            quantity,
            document,
        }))
    }
}
