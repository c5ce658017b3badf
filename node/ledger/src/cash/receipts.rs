//! Remembers when each bank last received each amount.
//!
//! A payment that a clerk has booked under a wrong reference can be found only by its amount. With
//! this index, an import reads the bank's earlier events only if it has such an amount.

use super::record::LatestReceipt;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::types::{BankId, Fen};

impl Ledger {
    /// Returns an event after which the bank has received none of these amounts.
    #[must_use]
    pub fn last_receipt_of(&self, bank: BankId, amounts: &[Fen]) -> u64 {
        let events = amounts.iter().filter_map(|it| self.latest_receipt(bank, it.0.unsigned_abs()));
        events.fold(self.last_unindexed_event(bank), u64::max)
    }

    /// Records the incoming payment that the next event books. `deposited` is the bank's new total.
    pub(super) fn receive(&mut self, bank: BankId, amount: Fen, deposited: Fen) {
        if !self.replays(OldRule::PaymentsAreUnnumbered) {
            if self.latest_receipt(bank, 0).is_none() {
                self.put(LatestReceipt(bank, 0), self.last_unindexed_event(bank));
            }
            self.put(LatestReceipt(bank, amount.0.unsigned_abs()), self.next_event());
        }
        self.set_deposited(bank, deposited);
    }

    fn latest_receipt(&self, bank: BankId, fen: u64) -> Option<u64> {
        self.cash.latest_receipts.find(LatestReceipt(bank, fen)).map(|it| *it)
    }

    /// Returns an event after which all payments of the bank are in the index. Payments under rules
    /// before version 17 are not in it.
    fn last_unindexed_event(&self, bank: BankId) -> u64 {
        let has_money = self.cash.banks.get(bank).is_some_and(|it| it.books.deposited != Fen(0));
        self.latest_receipt(bank, 0).unwrap_or(if has_money { self.next_event() } else { 0 })
    }
}
