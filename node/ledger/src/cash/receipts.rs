//! Remembers when each amount was last booked by hand at each bank.
//!
//! A payment that a clerk has booked under a wrong reference can be found only by its amount. With
//! this index, an import reads the bank's earlier events only if it has such an amount.

use super::record::LatestReceipt;
use crate::command::Command;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::rejection::Rejection;
use crate::replay::OldRule;
use crate::types::{BankId, Fen};

impl Ledger {
    /// Returns an event after which this amount was not booked by hand at the bank.
    #[must_use]
    pub fn last_receipt_of(&self, bank: BankId, amount: Fen) -> u64 {
        let latest = self.latest_receipt(bank, amount.0.unsigned_abs());
        latest.unwrap_or_else(|| self.last_unindexed_event(bank))
    }

    /// Executes a command that books an incoming payment, and records its amount unless the payment
    /// comes from a statement.
    pub(super) fn receive(
        &mut self,
        entry: &Entry,
        bank: BankId,
        amount: Fen,
        booking: &Command,
    ) -> Result<Receipt, Rejection> {
        let (event, unindexed) = (self.next_event(), self.last_unindexed_event(bank));
        let receipt = self.execute_command(entry, booking)?;
        if self.replays(OldRule::PaymentsAreUnnumbered) {
            return Ok(receipt);
        }

        if self.latest_receipt(bank, 0).is_none() {
            self.put(LatestReceipt(bank, 0), unindexed);
        }
        if !matches!(&entry.command, Command::Dated { at_bank, .. } if !at_bank.account.is_empty())
        {
            self.put(LatestReceipt(bank, amount.0.unsigned_abs()), event);
        }
        Ok(receipt)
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
