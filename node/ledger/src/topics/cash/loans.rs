//! Remembers which trade each part of a debt to the reserve comes from, so that reversing the trade
//! also repays its loan and frees its security.

use crate::base::encoding::stored::stored_struct;
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity, Trade};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::cash::record;

/// The reserve's loan to one party of a trade: money to the buyer, or allowances to the seller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Loan {
    /// The bank at which the party pays or is paid.
    pub(crate) bank: BankId,
    /// The instrument that was lent, or `None` for money.
    pub(crate) instrument: Option<InstrumentCode>,
    /// The tonnes or fen that were lent.
    lent: i64,
    /// Whether the party's receipts from the trade are still locked as security.
    is_secured: bool,
}

stored_struct!(Loan: bank, instrument, lent, is_secured);

/// The debts and the security that remain from the reserve's loans for one trade.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OutstandingLoans {
    pub(crate) buyer_owes: Fen,
    pub(crate) locked_allowances: Quantity,
    pub(crate) seller_owes: Quantity,
    pub(crate) locked_proceeds: Fen,
}

impl Ledger {
    pub(super) fn note_loan_to_buyer(&mut self, date: Date, trade: &Trade, Fen(lent): Fen) {
        let loan = Loan { bank: trade.buyer_bank, instrument: None, lent, is_secured: false };
        self.note_loan(record::Loan(trade.buyer, date, trade.number.0), loan);
    }

    pub(crate) fn note_loan_to_seller(
        &mut self,
        date: Date,
        trade: &Trade,
        Quantity(lent): Quantity,
    ) {
        let (bank, instrument) = (trade.seller_bank, Some(trade.instrument));
        let loan = Loan { bank, instrument, lent, is_secured: false };
        self.note_loan(record::Loan(trade.seller, date, trade.number.0), loan);
    }

    fn note_loan(&mut self, key: record::Loan, loan: Loan) {
        if loan.lent > 0 && !self.replays(OldRule::IncompleteReversals) {
            self.put(key, loan);
        }
    }

    pub(super) fn mark_loan_secured(&mut self, debtor: AccountId, date: Date, trade: &Trade) {
        if !self.replays(OldRule::IncompleteReversals) {
            self.change(record::Loan(debtor, date, trade.number.0), |loan| loan.is_secured = true);
        }
    }

    fn loans_of(
        &self,
        debtor: AccountId,
        is_selected: impl Fn(&Loan) -> bool,
    ) -> Vec<record::Loan> {
        let Some(first_day) = self.all_days().keys().next() else { return Vec::new() };
        let later = self.cash.loans.range((debtor, *first_day, 0)..);
        let own = later.take_while(|((account, ..), _)| *account == debtor);
        let selected = own.filter(|(_, loan)| is_selected(loan));
        selected.map(|((_, date, trade), _)| record::Loan(debtor, *date, *trade)).collect()
    }

    /// Forgets the loans of a debt that is repaid. A later debt is unrelated to their trades.
    pub(crate) fn forget_loans(&mut self, debtor: AccountId, is_repaid: impl Fn(&Loan) -> bool) {
        for key in self.loans_of(debtor, is_repaid) {
            self.remove(key);
        }
    }

    /// Records that the reserve has seized the security for the loans of money or of an instrument.
    pub(super) fn mark_security_seized(
        &mut self,
        debtor: AccountId,
        bank: BankId,
        instrument: Option<InstrumentCode>,
    ) {
        for key in self.loans_of(debtor, |loan| (loan.bank, loan.instrument) == (bank, instrument))
        {
            self.change(key, |loan| loan.is_secured = false);
        }
    }

    pub(crate) fn outstanding_loans(&self, date: Date, trade: &Trade) -> OutstandingLoans {
        let loan_to = |party| self.cash.loans.get(&(party, date, trade.number.0));
        let mut loans = OutstandingLoans::default();
        if let Some(loan) = loan_to(trade.buyer) {
            loans.buyer_owes = Fen(loan.lent).min(self.claim(trade.buyer, loan.bank));
            if loan.is_secured {
                loans.locked_allowances = trade.quantity;
            }
        }
        if let Some(loan) = loan_to(trade.seller) {
            loans.seller_owes =
                Quantity(loan.lent).min(self.owed_tonnes(trade.seller, trade.instrument));
            if loan.is_secured {
                loans.locked_proceeds = Fen(loan.lent.saturating_mul(trade.price.0));
            }
        }
        loans
    }

    /// Repays a reversed trade's loans with the assets that its parties have just got back. The
    /// reversal's postings have already taken the security. `lender` is the reserve's account.
    pub(crate) fn unwind_loans(
        &mut self,
        date: Date,
        trade: &Trade,
        loans: OutstandingLoans,
        lender: Option<AccountId>,
    ) {
        for party in [trade.buyer, trade.seller] {
            self.remove(record::Loan(party, date, trade.number.0));
        }
        self.reduce_security(trade, loans.locked_allowances);
        self.reduce_locked_proceeds(trade, loans.locked_proceeds);
        if loans.buyer_owes.0 > 0 {
            self.book_repayment(trade.buyer, trade.buyer_bank, loans.buyer_owes);
        }
        if let Some(lender) = lender {
            self.book_tonnes_return(trade.seller, lender, trade.instrument, loans.seller_owes);
        }
    }
}
