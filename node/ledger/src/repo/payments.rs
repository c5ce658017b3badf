//! Records the payments of repo legs, so that the banks' payment instructions include them. The
//! refund of a reversed trade is recorded in the same way.
//!
//! From version 16 of the rules, the instructions follow the postings instead.

use super::record;
use crate::encoding::stored::stored_struct;
use crate::ledger::Ledger;
use crate::rules::{INSTRUCTIONS_FOLLOW_POSTINGS, REPO_LEGS_IN_PAYMENT_INSTRUCTIONS};
use crate::types::{AccountId, BankId, Fen};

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
        let versions = REPO_LEGS_IN_PAYMENT_INSTRUCTIONS..INSTRUCTIONS_FOLLOW_POSTINGS;
        if !versions.contains(&self.rules_version()) {
            return;
        }
        let day = self.next_instruction_day();
        let last = self.repo.payments.range((day, 0)..).next_back();
        let number = last.map_or(0, |((_, number), _)| number.saturating_add(1));
        self.put(record::RepoPayment(day, number), payment);
    }

    /// Returns each account's payments at a bank for the repo legs of a settlement day. Money
    /// received is positive, and money paid is negative.
    #[must_use]
    pub(crate) fn repo_sides(&self, day: u32, bank: BankId) -> Vec<(AccountId, Fen)> {
        let payments = self.repo.payments.range((day, 0)..=(day, u32::MAX));
        let sides = payments.flat_map(|(_, RepoPayment { payer, payee, amount })| {
            [(*payer, Fen(amount.0.saturating_neg())), (*payee, *amount)]
        });
        sides.filter(|((_, at), _)| *at == bank).map(|((account, _), net)| (account, net)).collect()
    }
}
