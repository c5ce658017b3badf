//! Fees that accounts pay, and payouts of the registry's own money.

use super::{
    AMOUNT, CashEvent, ControlAccounts, cash_debit_posting, into_control_account, messages, minus,
    out_of_control_account, plus, positive_amount, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, DayState, Fen};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, Posting};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::{CashBalance, Receipt};
use crate::replay::OldRule;
use crate::topics::holder::account::overflow;
use crate::topics::outflow::Purpose;
use crate::topics::parameters::Percent;
use crate::topics::settlement::price::divide_half_up;

/// The most accounts whose fees one step of a settlement day collects.
const PAYERS_PER_STEP: usize = 2_000;

/// Returns the trading fee on a turnover, rounded half up to the fen. Returns `None` on overflow.
pub(crate) fn fee_on(turnover_fen: i128, rate: Percent) -> Option<Fen> {
    divide_half_up(turnover_fen.checked_mul(rate.0.into())?, Percent::WHOLE.0.into()).map(Fen)
}

impl Ledger {
    pub(crate) fn charge_fee(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.available_cash(Purpose::Fee, account, bank, amount)?;
        text::check_line(document, "document")?;

        let (after, postings) = self.take_fee(account, bank, amount)?;
        self.record(CashEvent::FeeCharged { document: document.to_owned() }, postings);
        Ok(Receipt::Cash(bank, after))
    }

    /// Charges the trading fee for the account's trades on all uncharged days up to and including
    /// `through`.
    pub(crate) fn charge_trading_fees(
        &mut self,
        account: AccountId,
        bank: BankId,
        through: Date,
    ) -> Result<Receipt, Rejection> {
        const THROUGH: &str = "through_date";
        let before = self.known_balances(account, "account_id")?.cash(bank);
        self.known_bank(bank, "bank_id")?;
        self.known_day(through)
            .and_then(|day| day.in_state(DayState::Final))
            .map_err(|refused| Rejection { field: THROUGH.to_owned(), ..refused })?;
        let charged = self.cash.fees_charged.get(&account).copied();
        if let Some(charged) =
            charged.filter(|charged| *charged >= through && self.fee_adjustment(account).0 <= 0)
        {
            let message = messages::trades_paid_through(account.0, charged);
            return Err(Rejection::new(Reason::FeesCharged, THROUGH, message));
        }
        let through = charged.map_or(through, |charged| charged.max(through));
        let (owed, remaining) =
            self.trading_fees(account, through).ok_or_else(|| overflow(THROUGH))?;
        let fee = owed.max(Fen(0));
        let (mut balance, mut postings) = (before, Vec::new());
        if fee.0 > 0 {
            (balance, postings) = self.take_fee(account, bank, fee)?;
        }

        self.put(record::FeesCharged(account), through);
        self.set_accrued_fee(account, remaining);
        self.set_fee_adjustment(account, owed.min(Fen(0)));
        self.record(CashEvent::TradingFeesCharged { account, through, fee }, postings);
        Ok(MarketReceipt::FeesCharged { fee, bank, balance }.into())
    }

    /// Returns an account's unpaid trading fees, including the fee of a day that is being delivered.
    #[must_use]
    pub fn fees_owed(&self, account: AccountId) -> Fen {
        let last = self.all_days().values().rfind(|day| day.clearing.is_some());
        let owed = last.and_then(|last| self.trading_fees(account, last.date));
        owed.map_or(Fen(0), |(owed, _)| owed.max(Fen(0)))
    }

    /// Returns the fee for a day's purchases and sales, and the account's net receipts after it.
    #[must_use]
    pub fn fee_and_net(&self, date: Date, bought: Fen, sold: Fen) -> (Fen, Fen) {
        let turnover = i128::from(bought.0).saturating_add(sold.0.into());
        let fee = fee_on(turnover, self.trading_fee(date)).unwrap_or_default();
        (fee, Fen(sold.0.saturating_sub(bought.0).saturating_sub(fee.0)))
    }

    /// Rejects a withdrawal after which the account could pay its trading fees at no bank.
    pub(super) fn check_fees_stay(
        &self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<(), Rejection> {
        if self.replays(OldRule::FeesAreNotKeptBack) {
            return Ok(());
        }
        let owed = self.fees_owed(account);
        let can_pay = |(at, cash): (BankId, CashBalance)| {
            cash.available.0.saturating_sub(if at == bank { amount.0 } else { 0 }) >= owed.0
        };
        if self.known_balances(account, "account_id")?.all_cash().any(can_pay) {
            return Ok(());
        }
        Err(Rejection::new(Reason::FeesOwed, AMOUNT, messages::fees_owed(account.0, owed)))
    }

    /// Returns accounts that can now pay their accrued fees, each with the first bank at which it
    /// can. The list is empty if a day after `through` has accrued fees too.
    pub(crate) fn fee_payers(&self, through: Date) -> Vec<(AccountId, BankId)> {
        let Some(last) = self.cash.fees_accrued.filter(|last| *last <= through) else {
            return Vec::new();
        };
        let payer = |&account: &AccountId| {
            let (owed, _) = self.trading_fees(account, last).filter(|(owed, _)| owed.0 > 0)?;
            let (bank, _) = self.balances_at(account)?.all_cash().find(|(bank, cash)| {
                cash.available >= owed
                    && self.available_cash(Purpose::Fee, account, *bank, owed).is_ok()
            })?;
            Some((account, bank))
        };
        self.cash.accrued_fees.keys().filter_map(payer).take(PAYERS_PER_STEP).collect()
    }

    pub(crate) fn collect_fees(&mut self, payers: &[(AccountId, BankId)]) -> Result<(), Rejection> {
        let Some(through) = *self.cash.fees_accrued else { return Ok(()) };
        for (account, bank) in payers {
            self.charge_trading_fees(*account, *bank, through)?;
        }
        Ok(())
    }

    /// Returns whether the account has trades for which it has not paid the trading fee.
    pub(crate) fn owes_trading_fees(&self, account: AccountId) -> bool {
        let last = self.all_days().last_key_value().map(|(last, _)| *last);
        last.is_some_and(|last| self.trading_fees(account, last).is_none_or(|(owed, _)| owed.0 > 0))
    }

    /// Like `uncharged_fees`, but the amount includes the adjustment from reversals, so it can be
    /// negative.
    fn trading_fees(&self, account: AccountId, through: Date) -> Option<(Fen, Fen)> {
        let (fees, remaining) = self.uncharged_fees(account, through)?;
        Some((self.fee_adjustment(account).checked_add(fees)?, remaining))
    }

    fn fee_adjustment(&self, account: AccountId) -> Fen {
        self.cash.fee_adjustments.get(&account).copied().unwrap_or_default()
    }

    fn set_fee_adjustment(&mut self, account: AccountId, adjustment: Fen) {
        if adjustment.0 != 0 {
            self.put(record::FeeAdjustment(account), adjustment);
        } else if self.fee_adjustment(account).0 != 0 {
            self.remove(record::FeeAdjustment(account));
        }
    }

    /// Adds an amount, which may be negative, to the account's next charge of trading fees.
    pub(crate) fn adjust_trading_fees(&mut self, account: AccountId, amount: Fen) {
        if amount.0 != 0 {
            let sum = self.fee_adjustment(account).0.saturating_add(amount.0);
            self.set_fee_adjustment(account, Fen(sum));
            self.record(CashEvent::TradingFeesAdjusted { account, amount }, Vec::new());
        }
    }

    /// Moves a fee from the account to the bank's fee control account. A rejection changes nothing.
    fn take_fee(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<(CashBalance, Vec<Posting>), Rejection> {
        let before = self.available_cash(Purpose::Fee, account, bank, amount)?;
        let after = CashBalance { available: minus(before.available, amount)?, ..before };
        let control_accounts = self.control_accounts(bank);
        let control_accounts =
            ControlAccounts { fees: plus(control_accounts.fees, amount)?, ..control_accounts };

        self.set_cash(account, bank, after);
        self.set_control_accounts(bank, control_accounts);
        let postings = vec![
            cash_debit_posting(account, bank, CashPosition::Available, amount),
            into_control_account(bank, CashControl::Fees, amount),
        ];
        Ok((after, postings))
    }

    /// Pays the registry's own money out of the market: collected fees, or a surplus of the
    /// reserve.
    pub(crate) fn pay_out(
        &mut self,
        bank: BankId,
        from_reserve: bool,
        amount: Fen,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let mut controls = self.known_bank(bank, "bank_id")?.own.control_accounts;
        positive_amount(amount)?;
        text::check_line(document, "document")?;
        let (control, there) = match from_reserve {
            true => (CashControl::Reserve, &mut controls.reserve),
            false => (CashControl::Fees, &mut controls.fees),
        };
        if *there < amount {
            let message = messages::control_account_short(bank.0, *there, amount);
            return Err(Rejection::new(Reason::InsufficientCash, AMOUNT, message));
        }
        *there = minus(*there, amount)?;
        controls.withdrawn = plus(controls.withdrawn, amount)?;

        self.set_control_accounts(bank, controls);
        let postings = vec![
            out_of_control_account(bank, control, amount),
            into_control_account(bank, CashControl::Withdrawn, amount),
        ];
        self.record(CashEvent::PaidOut { document: document.to_owned() }, postings);
        Ok(Receipt::ControlAccounts(bank, controls))
    }
}
