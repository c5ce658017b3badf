//! Payment instructions before they followed the postings.
//!
//! Versions 12 to 15 of the rules stored the payment of each repo leg, and the refund of each
//! reversed trade. The instructions of those days still include them.

use super::{OldRule, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::types::{AccountId, BankId, Fen};
use crate::ledger::Ledger;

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
        if self.replays(OldRule::InstructionsOmitRepos)
            || !self.replays(OldRule::InstructionsIgnorePostings)
        {
            return;
        }
        let day = self.next_instruction_day();
        let last = self.replay.repo_payments.range((day, 0)..).next_back();
        let number = last.map_or(0, |((_, number), _)| number.saturating_add(1));
        self.put(record::RepoPayment(day, number), payment);
    }

    /// Returns each account's payments at a bank for the repo legs of a settlement day. Money
    /// received is positive, and money paid is negative.
    #[must_use]
    pub(crate) fn repo_sides(&self, day: u32, bank: BankId) -> Vec<(AccountId, Fen)> {
        let payments = self.replay.repo_payments.range((day, 0)..=(day, u32::MAX));
        let sides = payments.flat_map(|(_, RepoPayment { payer, payee, amount })| {
            [(*payer, Fen(amount.0.saturating_neg())), (*payee, *amount)]
        });
        sides.filter(|((_, at), _)| *at == bank).map(|((account, _), net)| (account, net)).collect()
    }

    /// Counts all payments between banks under earlier rules as instructed, so that activating
    /// version 16 changes no bank's balance.
    pub(super) fn adopt_interbank_positions(&mut self) {
        let positions = self.all_banks().iter().map(|(id, bank)| (id, bank.books.interbank));
        for (bank, position) in positions.filter(|(_, it)| it.0 != 0).collect::<Vec<_>>() {
            self.put(crate::topics::cash::record::InstructedInterbank(bank), position);
        }
    }
}
