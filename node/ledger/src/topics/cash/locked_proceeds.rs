//! Locks the sale proceeds of a seller who borrowed allowances from the reserve to deliver a trade.
//!
//! The money is security for the loan, and stays in the seller's `pending_out` position until the
//! allowances are returned.

use super::{
    CashEvent, ControlAccounts, cash_debit_posting, into_control_account, messages, minus, plus,
    record, release_money, reserve_money,
};
use crate::base::calendar::days_after;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity, Trade};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::outflow::{Outflow, Purpose};

/// Sale proceeds that are locked at one bank, as security for allowances that an account borrowed
/// from the reserve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LockedProceeds {
    /// The last day on which the account may return the allowances. After that day, two officers
    /// can seize the money.
    pub repay_by: Date,
    pub amount: Fen,
}

stored_struct!(LockedProceeds: repay_by, amount);

impl Ledger {
    /// Returns an account's locked proceeds for one instrument, in order of bank.
    pub fn locked_proceeds_of(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> impl Iterator<Item = (BankId, LockedProceeds)> {
        let banks = (account, instrument, BankId(0))..=(account, instrument, BankId(u16::MAX));
        self.cash.locked_proceeds.range(banks).map(|((.., bank), locked)| (*bank, *locked))
    }

    /// Limits each time to repay to a full period from today, after ledger time was set back.
    pub(crate) fn redate_locked_proceeds(&mut self) {
        let latest = days_after(self.today(), self.repayment_days());
        let late = self.cash.locked_proceeds.iter().filter(|(_, locked)| locked.repay_by > latest);
        for (account, instrument, bank) in late.map(|(key, _)| *key).collect::<Vec<_>>() {
            let key = record::LockedProceeds(account, instrument, bank);
            self.change(key, |locked| locked.repay_by = latest);
        }
    }

    /// Returns whether a seller's proceeds must be locked when the seller borrows allowances from
    /// the reserve.
    pub(crate) fn locks_proceeds(&self) -> bool {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::ProceedsAreLocked) {
            return false;
        }
        !self.replays(OldRule::SellersGiveNoSecurity)
    }

    /// Locks the money that the seller of a trade has just received for the `lent` allowances,
    /// which the reserve delivered on the seller's behalf.
    pub(crate) fn lock_proceeds(&mut self, date: Date, trade: &Trade, lent: Quantity) {
        let Trade { seller: account, seller_bank: bank, instrument, .. } = *trade;
        // Cannot overflow: the product is at most the trade's amount, which has been validated.
        let amount = Fen(lent.0.saturating_mul(trade.price.0));
        let before = self.cash.locked_proceeds.get(&(account, instrument, bank));
        let repay_by = before
            .map_or_else(|| days_after(self.today(), self.repayment_days()), |it| it.repay_by);
        let sum = Fen(before.map_or(0, |it| it.amount.0).saturating_add(amount.0));

        self.put(
            record::LockedProceeds(account, instrument, bank),
            LockedProceeds { repay_by, amount: sum },
        );
        self.mark_loan_secured(account, date, trade);
        let postings = reserve_money(account, bank, amount);
        self.post_cash(&postings);
        let trade = trade.number;
        let what = CashEvent::ProceedsLocked { date, trade, account, bank, instrument, repay_by };
        self.record(what, postings);
    }

    /// Removes the proceeds of a reversed trade from its seller's security.
    pub(super) fn reduce_locked_proceeds(&mut self, trade: &Trade, returned: Fen) {
        let Trade { seller, seller_bank, instrument, .. } = *trade;
        let Some(&locked) = self.cash.locked_proceeds.get(&(seller, instrument, seller_bank))
        else {
            return;
        };
        let key = record::LockedProceeds(seller, instrument, seller_bank);
        match locked.amount.0.saturating_sub(returned.0) {
            rest @ 1.. => self.put(key, LockedProceeds { amount: Fen(rest), ..locked }),
            _ => self.remove(key),
        }
    }

    /// Unlocks the account's proceeds at all banks, if the account has returned all allowances of
    /// this instrument to the reserve.
    pub(crate) fn unlock_proceeds_if_repaid(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
    ) {
        if self.owed_tonnes(account, instrument).0 > 0 {
            return;
        }
        for (bank, locked) in self.locked_proceeds_of(account, instrument).collect::<Vec<_>>() {
            self.remove(record::LockedProceeds(account, instrument, bank));
            let postings = release_money(account, bank, locked.amount);
            self.post_cash(&postings);
            self.record(CashEvent::ProceedsUnlocked { account, bank, instrument }, postings);
        }
    }

    /// Seizes an account's locked sale proceeds to settle its overdue debt of allowances.
    ///
    /// The money pays off as many of the owed tonnes as it can, at the last delivered price, and that
    /// amount goes to the reserve. The rest of the money is unlocked.
    pub(crate) fn take_locked_proceeds(
        &mut self,
        (account, bank): (AccountId, BankId),
        instrument: InstrumentCode,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const ACCOUNT: &str = "account_id";
        text::check_line(document, "document")?;
        let Some(&locked) = self.cash.locked_proceeds.get(&(account, instrument, bank)) else {
            let message = messages::no_locked_proceeds(account.0, instrument, bank.0);
            return Err(Rejection::new(Reason::UnknownClaim, ACCOUNT, message));
        };
        self.require_overdue(account, locked.repay_by)?;
        self.check_outflow(Outflow::new(account, Purpose::SecurityTaking), ACCOUNT)?;
        let (price, debt) =
            (self.credit_price(instrument).0, self.owed_tonnes(account, instrument));
        let paid = locked.amount.0.checked_div(price).unwrap_or(0).min(debt.0);
        let (taken, owed) =
            (Fen(paid.saturating_mul(price)), Quantity(debt.0.saturating_sub(paid)));
        let controls = self.control_accounts(bank);
        let controls = ControlAccounts { reserve: plus(controls.reserve, taken)?, ..controls };
        let mut postings = Vec::new();
        if taken.0 > 0 {
            postings.push(cash_debit_posting(account, bank, CashPosition::PendingOut, taken));
            postings.push(into_control_account(bank, CashControl::Reserve, taken));
        }
        postings.extend(release_money(account, bank, minus(locked.amount, taken)?));

        self.remove(record::LockedProceeds(account, instrument, bank));
        self.set_owed_tonnes(account, instrument, owed);
        self.mark_security_seized(account, bank, Some(instrument));
        self.set_control_accounts(bank, controls);
        self.post_cash(&postings);
        let document = document.to_owned();
        let what = CashEvent::LockedProceedsTaken { account, bank, instrument, owed, document };
        let receipt = self.record_decision(what, postings);
        self.unlock_proceeds_if_repaid(account, instrument);
        Ok(receipt)
    }
}
