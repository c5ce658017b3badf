//! Two-step withdrawals. The money is reserved when the withdrawal is requested, and leaves the
//! market when the bank confirms the payout.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    CashEvent, ControlAccounts, OpenWithdrawal, cash_credit_posting, cash_debit_posting,
    into_control_account, messages, minus, plus, record,
};
use crate::base::collections::number_index::NumberIndex;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, FreezeEvent};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Receipt};
use crate::store::{Removable, Table};
use crate::topics::cluster::Series;
use crate::topics::holder::account::overflow;
use crate::topics::outflow::{Outflow, Purpose};

/// Maximum number of open withdrawals of one account, across all banks.
pub const OPEN_WITHDRAWALS_LIMIT: usize = 20;

/// Withdrawals that their bank has not yet confirmed or refused.
#[derive(Clone, Debug, Default)]
pub(crate) struct OpenWithdrawals {
    by_number: BTreeMap<u64, OpenWithdrawal>,
    /// Index of withdrawal numbers by account.
    by_account: BTreeMap<AccountId, BTreeSet<u64>>,
    /// Index of withdrawal numbers by bank.
    by_bank: NumberIndex<BankId>,
}

/// A filter for listing open withdrawals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WithdrawalFilter {
    /// If set, only withdrawals at this bank are listed.
    pub bank: Option<BankId>,
    /// If set, only this account's withdrawals are listed.
    pub account: Option<AccountId>,
}

impl OpenWithdrawals {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &OpenWithdrawal> {
        self.by_number.values()
    }

    pub(crate) fn of(&self, account: AccountId) -> usize {
        self.by_account.get(&account).map_or(0, BTreeSet::len)
    }

    /// Returns up to `limit` matching withdrawals with numbers above `after`, in order. If the
    /// filter names an account, only that account's withdrawals are scanned.
    fn after(&self, filter: WithdrawalFilter, after: u64, limit: usize) -> Vec<OpenWithdrawal> {
        let Some(first) = after.checked_add(1) else { return Vec::new() };
        let wanted =
            |withdrawal: &&OpenWithdrawal| filter.bank.is_none_or(|bank| withdrawal.bank == bank);
        match (filter.account, filter.bank) {
            (Some(account), _) => {
                let numbers = self.by_account.get(&account).into_iter();
                let numbers = numbers.flat_map(|numbers| numbers.range(first..));
                let found = numbers.filter_map(|number| self.by_number.get(number));
                found.filter(wanted).take(limit).copied().collect()
            }
            (None, Some(bank)) => {
                let numbers = self.by_bank.starting_at(bank, first).take(limit);
                numbers.filter_map(|number| self.by_number.get(&number)).copied().collect()
            }
            (None, None) => {
                let found = self.by_number.range(first..).map(|(_, withdrawal)| withdrawal);
                found.take(limit).copied().collect()
            }
        }
    }
}

impl Table<record::Withdrawal> for OpenWithdrawals {
    type Value = OpenWithdrawal;

    fn get(&self, record::Withdrawal(number): record::Withdrawal) -> Option<&OpenWithdrawal> {
        self.by_number.get(&number)
    }

    fn put(&mut self, _: record::Withdrawal, withdrawal: OpenWithdrawal) {
        self.by_account.entry(withdrawal.account).or_default().insert(withdrawal.number);
        self.by_bank.insert(withdrawal.bank, withdrawal.number);
        self.by_number.insert(withdrawal.number, withdrawal);
    }

    fn keys(&self) -> impl Iterator<Item = record::Withdrawal> {
        self.by_number.keys().copied().map(record::Withdrawal)
    }
}

impl Removable<record::Withdrawal> for OpenWithdrawals {
    fn remove(&mut self, record::Withdrawal(number): record::Withdrawal) {
        let Some(withdrawal) = self.by_number.remove(&number) else { return };
        self.by_bank.remove(withdrawal.bank, number);
        if let Some(numbers) = self.by_account.get_mut(&withdrawal.account) {
            numbers.remove(&number);
            if numbers.is_empty() {
                self.by_account.remove(&withdrawal.account);
            }
        }
    }
}

impl Ledger {
    /// Returns up to `limit` matching open withdrawals with numbers above `after`, in order.
    #[must_use]
    pub fn withdrawals_after(
        &self,
        filter: WithdrawalFilter,
        after: u64,
        limit: usize,
    ) -> Vec<OpenWithdrawal> {
        self.cash.withdrawals.after(filter, after, limit)
    }

    /// Returns the last withdrawal's number. Each bank stores how many numbers its withdrawals have
    /// used up, including any skipped numbers before them.
    pub(crate) fn last_withdrawal(&self) -> u64 {
        // Cannot overflow: each withdrawal needed a command in the log.
        self.cash.banks.iter().fold(0, |sum, (_, bank)| sum.saturating_add(bank.own.withdrawals))
    }

    pub(crate) fn request_withdrawal(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<Receipt, Rejection> {
        let before = self.available_cash(Purpose::Withdrawal, account, bank, amount)?;
        self.check_bank_not_short(bank)?;
        self.check_fees_stay(account, bank, amount)?;
        let open = self.cash.withdrawals.of(account);
        if open >= OPEN_WITHDRAWALS_LIMIT {
            return Err(Rejection::new(
                Reason::WithdrawalsOpen,
                "account_id",
                messages::too_many_withdrawals(account.0, open, OPEN_WITHDRAWALS_LIMIT),
            ));
        }
        let number = self.next_number(Series::Withdrawal);
        let used_up = number.saturating_sub(self.last_withdrawal());
        let asked = self.known_bank(bank, "bank_id")?.own.withdrawals.checked_add(used_up);
        let asked = asked.ok_or_else(|| overflow("bank_id"))?;
        let after = CashBalance {
            available: minus(before.available, amount)?,
            pending_out: plus(before.pending_out, amount)?,
        };

        let requested_at = self.now();
        let withdrawal = OpenWithdrawal { number, account, bank, amount, requested_at };
        self.set_cash(account, bank, after);
        self.change(record::ControlAccounts(bank), |own| own.withdrawals = asked);
        self.put(record::Withdrawal(number), withdrawal);
        let postings = vec![
            cash_debit_posting(account, bank, CashPosition::Available, amount),
            cash_credit_posting(account, bank, CashPosition::PendingOut, amount),
        ];
        self.record(CashEvent::WithdrawalRequested { withdrawal: number }, postings);
        Ok(Receipt::Withdrawal(withdrawal, after))
    }

    pub(crate) fn confirm_withdrawal(
        &mut self,
        bank: BankId,
        number: u64,
    ) -> Result<Receipt, Rejection> {
        let (withdrawal, before) = self.open_withdrawal(bank, number)?;
        let OpenWithdrawal { account, amount, .. } = withdrawal;
        self.check_outflow(
            Outflow::new(account, Purpose::WithdrawalConfirmation),
            "withdrawal_id",
        )?;
        let after = CashBalance { pending_out: minus(before.pending_out, amount)?, ..before };
        let control_accounts = self.control_accounts(bank);
        let control_accounts = ControlAccounts {
            withdrawn: plus(control_accounts.withdrawn, amount)?,
            ..control_accounts
        };

        self.close_withdrawal(&withdrawal, after);
        self.set_control_accounts(bank, control_accounts);
        let postings = vec![
            cash_debit_posting(account, bank, CashPosition::PendingOut, amount),
            into_control_account(bank, CashControl::Withdrawn, amount),
        ];
        self.record(CashEvent::WithdrawalConfirmed { withdrawal: number }, postings);
        Ok(Receipt::Withdrawal(withdrawal, after))
    }

    pub(crate) fn reject_withdrawal(
        &mut self,
        bank: BankId,
        number: u64,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let (withdrawal, before) = self.open_withdrawal(bank, number)?;
        text::check_line(reason, "reason")?;
        let OpenWithdrawal { account, amount, .. } = withdrawal;
        let after = CashBalance {
            available: plus(before.available, amount)?,
            pending_out: minus(before.pending_out, amount)?,
        };

        self.close_withdrawal(&withdrawal, after);
        let postings = vec![
            cash_debit_posting(account, bank, CashPosition::PendingOut, amount),
            cash_credit_posting(account, bank, CashPosition::Available, amount),
        ];
        let reason = reason.to_owned();
        self.record(CashEvent::WithdrawalRejected { withdrawal: number, reason }, postings);
        Ok(Receipt::Withdrawal(withdrawal, after))
    }

    /// Returns an open withdrawal at `bank` and the account's balance there. Another bank's
    /// withdrawal is reported as unknown.
    fn open_withdrawal(
        &self,
        bank: BankId,
        number: u64,
    ) -> Result<(OpenWithdrawal, CashBalance), Rejection> {
        const FIELD: &str = "withdrawal_id";
        self.known_bank(bank, "bank_id")?;
        match self
            .cash
            .withdrawals
            .get(record::Withdrawal(number))
            .filter(|withdrawal| withdrawal.bank == bank)
        {
            Some(withdrawal) => {
                let holder = self.known_balances(withdrawal.account, "account_id")?;
                let balance = holder.cash(bank);
                self.require_consistent(balance.pending_out >= withdrawal.amount, || {
                    messages::withdrawal_not_reserved(number, withdrawal.account.0)
                })?;
                Ok((*withdrawal, balance))
            }
            None if self.is_withdrawal_closed(number) => {
                let message = messages::withdrawal_closed(number);
                Err(Rejection::new(Reason::WithdrawalClosed, FIELD, message))
            }
            None => {
                let message = messages::unknown_withdrawal(bank.0, number);
                Err(Rejection::new(Reason::UnknownWithdrawal, FIELD, message))
            }
        }
    }

    fn close_withdrawal(&mut self, withdrawal: &OpenWithdrawal, after: CashBalance) {
        self.set_cash(withdrawal.account, withdrawal.bank, after);
        self.remove(record::Withdrawal(withdrawal.number));
        if self.is_withdrawal_reopened(withdrawal.number) {
            self.remove(record::ReopenedWithdrawal(withdrawal.number));
        }
    }

    /// Returns whether a withdrawal is open because its confirmation was reversed.
    #[must_use]
    pub fn is_withdrawal_reopened(&self, number: u64) -> bool {
        self.cash.reopened_withdrawals.contains_key(&number)
    }

    pub(crate) fn is_withdrawal_closed(&self, number: u64) -> bool {
        self.cash.withdrawals.get(record::Withdrawal(number)).is_none()
            && self.is_assigned(Series::Withdrawal, number)
    }

    /// Opens a withdrawal again, whose money a reversal has just returned to `pending_out`.
    pub(crate) fn reopen_withdrawal(
        &mut self,
        number: u64,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) {
        let requested_at = self.now();
        self.put(
            record::Withdrawal(number),
            OpenWithdrawal { number, account, bank, amount, requested_at },
        );
        self.put(record::ReopenedWithdrawal(number), self.next_event());
        self.record(
            CashEvent::WithdrawalReopened { withdrawal: number, account, bank },
            Vec::new(),
        );
        if self.is_frozen(account) {
            self.record(
                FreezeEvent::WithdrawalHeld { withdrawal: number, account, bank },
                Vec::new(),
            );
        }
    }
}
