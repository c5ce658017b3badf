//! Fees for trades, and how the registry's own money leaves the market.

use registry_ledger::journal::CashControl;
use registry_ledger::{
    AccountId, BankId, Date, DayState, Fen, MarketReceipt, ParameterName, Reason, Receipt,
    Reversible, Scope,
};

use super::calendar::day_number;
use super::cash::ControlAccount;
use super::day::{Day, amount};
use super::positions::fits;
use super::registration::check_positive;
use super::{Model, Outcome, Planted, check_text, refuse, written};

const THROUGH: &str = "through_date";

impl Model {
    pub(super) fn fee_of_day(&self, account: AccountId, day: &Day) -> i128 {
        let delivered = self.lasting_deals(day).map(|deal| &deal.trade);
        let own = delivered.filter(|trade| [trade.buyer, trade.seller].contains(&account));
        let rate = self.parameter(ParameterName::TradingFee, Scope::All, day_number(day.date));
        let half = if self.plants(Planted::FeeRoundedDown) { 0 } else { 5_000 };
        (own.map(amount).sum::<i128>() * written::hundredths(&rate) + half) / 10_000
    }

    /// Returns the trading fees, in fen, that an account has not paid for the days through a date.
    /// The result is negative if the account has paid fees for trades that were reversed later.
    #[must_use]
    pub fn unpaid_fees(&self, account: AccountId, through: Date) -> i128 {
        let paid = self.fees_paid_through.get(&account).copied();
        let days = self.days.values().filter(|day| paid < Some(day.date) && day.date <= through);
        days.map(|day| self.fee_of_day(account, day))
            .chain(self.fee_adjustments.get(&account).copied())
            .sum()
    }

    pub(super) fn has_unpaid_fees(&self, account: AccountId) -> bool {
        self.days.keys().next_back().is_some_and(|last| self.unpaid_fees(account, *last) > 0)
    }

    pub(super) fn adjust_fees(&mut self, account: AccountId, fen: i128) {
        if fen != 0 && !self.plants(Planted::FeesNotAdjusted) {
            *self.fee_adjustments.entry(account).or_default() += fen;
            self.note(if fen > 0 { "fees: owed again" } else { "fees: credited" });
        }
    }

    pub(super) fn charge_trading_fees(
        &mut self,
        account: AccountId,
        bank: BankId,
        through: Date,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        self.check_bank(bank)?;
        if self.live_day(through, THROUGH)?.state != DayState::Final {
            return refuse(Reason::DayState, THROUGH);
        }
        let paid = self.fees_paid_through.get(&account).copied();
        if paid >= Some(through) && self.unpaid_fees(account, through) <= 0 {
            return refuse(Reason::FeesCharged, THROUGH);
        }
        let unpaid = self.unpaid_fees(account, through);
        let fen = unpaid.max(0);
        if fen > 0 {
            self.check_available(account, bank, Fen(fits(fen)))?;
        }
        self.positions.post_cash(account, bank, -fen);
        self.post_to(bank, ControlAccount::Fees, fen);
        if fen > 0 {
            let fee = Reversible::Fee { account, bank, amount: Fen(fits(fen)) };
            self.note_booking(fee, None).is_trading_fee = true;
        }
        self.fee_adjustments.insert(account, unpaid - fen);
        self.fees_paid_through.insert(account, paid.unwrap_or(through).max(through));
        let balance = self.cash_balance(account, bank);
        Ok(MarketReceipt::FeesCharged { fee: Fen(fits(fen)), bank, balance }.into())
    }

    pub(super) fn pay_own_money_out(
        &mut self,
        bank: BankId,
        from_reserve: bool,
        amount: Fen,
        document: &str,
    ) -> Outcome {
        self.check_bank(bank)?;
        check_positive(amount.0, "amount_yuan")?;
        check_text(document, 200, "document")?;
        let source = match from_reserve && !self.plants(Planted::PayoutAlwaysFromFees) {
            true => ControlAccount::Reserve,
            false => ControlAccount::Fees,
        };
        let fen = i128::from(amount.0);
        if self.control_account(bank, source) < fen {
            return refuse(Reason::InsufficientCash, "amount_yuan");
        }
        self.post_to(bank, source, -fen);
        self.pay_out(bank, fen);
        let control = if from_reserve { CashControl::Reserve } else { CashControl::Fees };
        self.note_booking(Reversible::Payout { control, bank, amount }, None);
        Ok(Receipt::ControlAccounts(bank, self.control_accounts(bank)))
    }
}
