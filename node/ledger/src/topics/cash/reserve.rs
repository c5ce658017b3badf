//! The settlement risk reserve (结算风险准备金).
//!
//! If a trade is held because its buyer is short of money, the reserve can pay the missing amount,
//! so that the seller need not wait. The buyer then owes that amount to the reserve.

use super::{
    AMOUNT, CashEvent, ControlAccounts, Credit, cash_credit_posting, cash_debit_posting,
    into_control_account, messages, minus, out_of_control_account, plus, record,
};
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, BankId, Date, DayState, Fen, HeldReason, Trade, TradeNumber, TradeStatus,
};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::cash::bank::from_outside;
use crate::topics::outflow::Purpose;
use crate::topics::settlement::delivery::SettlementSupport;

impl Ledger {
    /// Iterates over the accounts' cash debts to the reserve, in order of account and bank.
    pub fn claims(&self) -> impl Iterator<Item = (AccountId, BankId, Fen)> {
        self.cash.claims.iter().map(|((account, bank), claim)| (*account, *bank, *claim))
    }

    /// Like `claims`, but starts after the given account and bank. If `only` is set, only the debts
    /// at that bank are visited.
    pub fn claims_after(
        &self,
        only: Option<BankId>,
        account: AccountId,
        bank: BankId,
    ) -> impl Iterator<Item = (AccountId, BankId, Fen)> {
        self.cash.claims.after(only, (account, bank))
    }

    /// Returns whether an account owes the reserve money or allowances.
    pub(crate) fn owes_reserve(&self, account: AccountId) -> bool {
        self.cash.claims.range((account, BankId(0))..=(account, BankId(u16::MAX))).next().is_some()
            || self.tonnes_owed_by(account).next().is_some()
    }

    pub(crate) fn fund_reserve(
        &mut self,
        bank: BankId,
        amount: Fen,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let deposited = self.deposited_with(bank, amount)?;
        text::check_line(document, "document")?;
        let control_accounts = self.control_accounts(bank);
        let control_accounts = ControlAccounts {
            reserve: plus(control_accounts.reserve, amount)?,
            ..control_accounts
        };

        self.set_deposited(bank, deposited);
        self.set_control_accounts(bank, control_accounts);
        let postings = vec![
            into_control_account(bank, CashControl::Reserve, amount),
            from_outside(bank, amount),
        ];
        self.record(CashEvent::ReserveFunded { document: document.to_owned() }, postings);
        Ok(Receipt::ControlAccounts(bank, control_accounts))
    }

    pub(crate) fn use_reserve(
        &mut self,
        date: Date,
        number: TradeNumber,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let (place, trade) = self.held_for_cash(date, number)?;
        text::check_line(document, "document")?;
        let (account, bank) = (trade.buyer, trade.buyer_bank);
        let (control_accounts, shortfall) = self.reserve_for(&trade)?;
        self.check_credit(date, &trade, Credit::ToBuyer(shortfall))?;
        let help = SettlementSupport { credit: shortfall, ..SettlementSupport::default() };
        let legs = self.legs_with(&trade, help).map_err(|short| cannot(&trade, short))?;
        let claim = plus(self.claim(account, bank), shortfall)?;

        self.set_control_accounts(bank, control_accounts);
        self.post(&trade, &legs);
        self.set_claim(account, bank, claim);
        self.set_status(date, place, TradeStatus::Covered);
        let postings = vec![
            out_of_control_account(bank, CashControl::Reserve, shortfall),
            cash_credit_posting(account, bank, CashPosition::Available, shortfall),
        ];
        let document = document.to_owned();
        self.record(CashEvent::ReserveUsed { date, trade: number, claim, document }, postings);
        self.note_loan_to_buyer(date, &trade, shortfall);
        self.secure_cover(date, &trade);
        Ok(Receipt::Covered { number, shortfall, claim })
    }

    pub(crate) fn repay_reserve(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<Receipt, Rejection> {
        self.available_cash(Purpose::ReserveRepayment, account, bank, amount)?;
        let claim = self.claim(account, bank);
        if claim == Fen(0) {
            let message = messages::no_reserve_debt(account.0, bank.0);
            return Err(Rejection::new(Reason::UnknownClaim, "account_id", message));
        }
        if claim < amount {
            return Err(Rejection::new(
                Reason::ClaimExceeded,
                AMOUNT,
                messages::repayment_exceeds_debt(account.0, claim, bank.0, amount),
            ));
        }

        self.book_repayment(account, bank, amount);
        Ok(Receipt::Repaid {
            bank,
            balance: self.cash_of(account, bank),
            claim: self.claim(account, bank),
        })
    }

    /// Repays an amount that the account has available and owes.
    pub(super) fn book_repayment(&mut self, account: AccountId, bank: BankId, amount: Fen) {
        let claim = Fen(self.claim(account, bank).0.saturating_sub(amount.0));
        self.set_claim(account, bank, claim);
        let postings = vec![
            cash_debit_posting(account, bank, CashPosition::Available, amount),
            into_control_account(bank, CashControl::Reserve, amount),
        ];
        self.post_money(&postings);
        self.record(CashEvent::ReserveRepaid { claim }, postings);
        if claim == Fen(0) {
            self.release_security(account, bank);
        }
    }

    pub(super) fn claim(&self, account: AccountId, bank: BankId) -> Fen {
        self.cash.claims.get(&(account, bank)).copied().unwrap_or_default()
    }

    pub(super) fn set_claim(&mut self, account: AccountId, bank: BankId, claim: Fen) {
        if claim == Fen(0) {
            self.remove(record::Claim(account, bank));
            self.forget_loans(account, |loan| (loan.bank, loan.instrument) == (bank, None));
        } else {
            self.put(record::Claim(account, bank), claim);
        }
    }

    /// Looks up a trade of a delivered day, and returns its index and content. Rejects the trade
    /// unless it is held because the buyer is short of money.
    fn held_for_cash(&self, date: Date, number: TradeNumber) -> Result<(u32, Trade), Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Delivered)?;
        let refuse = |reason, message: fn(u64, Date) -> Message| {
            Err(Rejection::new(reason, "trade_number", message(number.0, date)))
        };
        let place = day.place_of(number);
        match place.and_then(|place| Some((place, day.slot(place)?))) {
            None => refuse(Reason::UnknownTrade, messages::unknown_trade),
            Some((place, slot)) => match slot.status {
                TradeStatus::Held(HeldReason::CashShort) => Ok((place, slot.trade)),
                TradeStatus::Held(HeldReason::GoodsShort) => {
                    refuse(Reason::GoodsShort, messages::held_for_allowances)
                }
                TradeStatus::Held(HeldReason::Pledged) => {
                    refuse(Reason::Pledged, messages::held_for_pledge)
                }
                TradeStatus::Held(HeldReason::AccountFrozen) => {
                    refuse(Reason::AccountFrozen, messages::held_for_freeze)
                }
                TradeStatus::Accepted
                | TradeStatus::Delivered
                | TradeStatus::Failed(_)
                | TradeStatus::Voided
                | TradeStatus::Covered => refuse(Reason::TradeNotHeld, messages::trade_not_held),
            },
        }
    }

    /// Returns the control accounts of the buyer's bank as they will be after the reserve has paid
    /// the buyer's shortfall, and the amount of that shortfall.
    fn reserve_for(&self, trade: &Trade) -> Result<(ControlAccounts, Fen), Rejection> {
        const FIELD: &str = "trade_number";
        let Trade { number, buyer, buyer_bank: bank, .. } = *trade;
        let available = self.known_balances(buyer, FIELD)?.cash(bank).available;
        let control_accounts = self.known_bank(bank, FIELD)?.own.control_accounts;
        let shortfall = minus(trade.amount().unwrap_or_default(), available)?;
        if shortfall.0 <= 0 {
            let message = messages::reserve_not_needed(buyer.0, available, bank.0, number.0);
            return Err(Rejection::new(Reason::ReserveNotNeeded, FIELD, message));
        }
        if control_accounts.reserve < shortfall {
            let message = messages::reserve_exhausted(
                buyer.0,
                shortfall,
                number.0,
                bank.0,
                control_accounts.reserve,
            );
            return Err(Rejection::new(Reason::ReserveExhausted, FIELD, message));
        }
        Ok((
            ControlAccounts {
                reserve: minus(control_accounts.reserve, shortfall)?,
                ..control_accounts
            },
            shortfall,
        ))
    }

    /// Iterates over an account's cash debts to the reserve, by bank.
    pub(crate) fn claims_of(&self, account: AccountId) -> impl Iterator<Item = (BankId, Fen)> {
        let banks = (account, BankId(0))..=(account, BankId(u16::MAX));
        self.cash.claims.range(banks).map(|((_, bank), claim)| (*bank, *claim))
    }
}

/// Builds the rejection for a trade that cannot be delivered even with the reserve's money.
fn cannot(trade: &Trade, short: HeldReason) -> Rejection {
    let message = match short {
        HeldReason::AccountFrozen => {
            messages::cover_frozen(trade.number.0, trade.seller.0, trade.buyer.0)
        }
        HeldReason::GoodsShort | HeldReason::CashShort | HeldReason::Pledged => {
            messages::cover_lacks_allowances(
                trade.number.0,
                trade.seller.0,
                trade.quantity.0,
                trade.instrument,
            )
        }
    };
    Rejection::new(short.reason(), "trade_number", message)
}
