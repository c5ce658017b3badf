//! Records the payments of repo legs, so that the banks' payment instructions include them. The
//! refund of a reversed trade is recorded in the same way.
//!
//! A leg can settle at any time, but the instructions of a delivered day must not change. A leg
//! therefore belongs to the first settlement day whose trades have not been delivered yet.

use super::record;
use crate::encoding::stored::stored_struct;
use crate::ledger::Ledger;
use crate::rules::REPO_LEGS_IN_PAYMENT_INSTRUCTIONS;
use crate::types::{AccountId, BankId, Date, DayState, Fen};

/// The payment of one leg.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RepoPayment {
    pub(crate) payer: (AccountId, BankId),
    pub(crate) payee: (AccountId, BankId),
    pub(crate) amount: Fen,
}

stored_struct!(RepoPayment: payer, payee, amount);

impl Ledger {
    pub(crate) fn note_repo_payment(&mut self, payment: RepoPayment) {
        if self.rules_version() < REPO_LEGS_IN_PAYMENT_INSTRUCTIONS {
            return;
        }
        let is_delivered = self.all_days().last_key_value().is_none_or(|(_, day)| {
            matches!(day.underlying_state(), DayState::Delivered | DayState::Final)
        });
        let day = self.days_opened().saturating_add(is_delivered.into());
        let last = self.repo.payments.range((day, 0)..).next_back();
        let number = last.map_or(0, |((_, number), _)| number.saturating_add(1));
        self.put(record::RepoPayment(day, number), payment);
    }

    /// Returns each account's payments at a bank for the repo legs of a settlement day. Money
    /// received is positive, and money paid is negative.
    #[must_use]
    pub fn repo_sides(&self, date: Date, bank: BankId) -> Vec<(AccountId, Fen)> {
        let day = u32::try_from(self.all_days().range(..=date).count()).unwrap_or(u32::MAX);
        let payments = self.repo.payments.range((day, 0)..=(day, u32::MAX));
        let sides = payments.flat_map(|(_, RepoPayment { payer, payee, amount })| {
            [(*payer, Fen(amount.0.saturating_neg())), (*payee, *amount)]
        });
        sides.filter(|((_, at), _)| *at == bank).map(|((account, _), net)| (account, net)).collect()
    }
}
