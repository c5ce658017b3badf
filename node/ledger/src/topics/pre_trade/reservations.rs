//! Reservations: the allowances and money that an account must keep for its orders at the exchange.
//!
//! A reservation moves nothing. It is a claim in the outflow table, so other outflows must leave the
//! reserved amount in the account. All reservations belong to the latest settlement day.
//!
//! An immediately settled trade uses up its parties' reservations. A trade from a chunk does not, so
//! the reservation protects that trade until the day's delivery ends and all reservations expire.

use std::collections::BTreeSet;

use super::fees::with_fee;
use super::view::sellable;
use super::{Asset, PreTradeCommand, PreTradeEvent, ReleaseScope, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, DayState, Fen, InstrumentCode, Quantity, Trade};
use crate::invariants::BrokenInvariant;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::cash::positive_amount;
use crate::topics::holder::account::positive_quantity;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::parameters::Percent;

/// Maximum number of accounts in one `ReservationsEnded` event.
const ACCOUNTS_PER_EVENT: usize = 1_000;

const ACCOUNT: &str = "account_id";
const QUANTITY: &str = "quantity_tco2e";
const AMOUNT: &str = "amount_yuan";

impl Ledger {
    pub(crate) fn execute_pre_trade_command(
        &mut self,
        command: &PreTradeCommand,
    ) -> Result<Receipt, Rejection> {
        match *command {
            PreTradeCommand::Reserve { date, account, asset } => {
                self.reserve(date, account, asset)?;
            }
            PreTradeCommand::Release { date, scope } => self.release_reservations(date, scope)?,
            PreTradeCommand::ReserveOrder { date, account, ref order, asset } => {
                self.reserve_order(date, account, order, asset)?;
            }
            PreTradeCommand::ReleaseOrder { date, account, ref order, part } => {
                self.release_order(date, account, order, part)?;
            }
        }
        Ok(MarketReceipt::Recorded { event: self.next_event().saturating_sub(1) }.into())
    }

    pub(super) fn reserve(
        &mut self,
        date: Date,
        account: AccountId,
        asset: Asset,
    ) -> Result<(), Rejection> {
        self.day_for_trades(date)?;
        let balances = self.known_balances(account, ACCOUNT)?;
        self.check_asset(asset)?;
        self.check_outflow(Outflow::new(account, Purpose::Reservation), ACCOUNT)?;
        let what = match asset {
            Asset::TradingAllowances(instrument, quantity) => {
                let reserved = self.reserved_quantity(account, instrument);
                let free = sellable(balances.holding(instrument).trading, reserved).0;
                if quantity.0 > free {
                    let message =
                        messages::allowances_short(account.0, free, instrument, quantity.0);
                    return Err(Rejection::new(Reason::InsufficientHolding, QUANTITY, message));
                }
                EventKind::PreTrade(PreTradeEvent::AllowancesReserved {
                    date,
                    account,
                    instrument,
                    quantity,
                })
            }
            Asset::Money(bank, amount) => {
                let free = self.money_for_orders(account, bank, self.trading_fee(date)).spendable;
                if amount > free {
                    let message = messages::money_short(account.0, free, bank.0, amount);
                    return Err(Rejection::new(Reason::InsufficientCash, AMOUNT, message));
                }
                EventKind::PreTrade(PreTradeEvent::MoneyReserved { date, account, bank, amount })
            }
        };

        self.change_reservation(account, asset, i64::saturating_add);
        self.record(what, Vec::new());
        Ok(())
    }

    /// Releases reservations. This also works while the day is suspended, and for a frozen or closed
    /// account, because officers must always be able to undo a wrong reservation.
    fn release_reservations(&mut self, date: Date, scope: ReleaseScope) -> Result<(), Rejection> {
        self.require_reservations_on(date)?;
        let (account, assets) = match scope {
            ReleaseScope::AllAccounts => {
                self.end_reservations(date, false);
                return Ok(());
            }
            ReleaseScope::Account(account) => (account, self.reservations_of(account)),
            ReleaseScope::Part(account, asset) => {
                self.check_asset(asset)?;
                self.check_reserved(account, asset)?;
                if asset.size() > self.reserved_without_order(account, asset) {
                    let message = messages::reserved_for_named_orders(account.0);
                    return Err(Rejection::new(Reason::NotReserved, "order_id", message));
                }
                (account, vec![asset])
            }
        };
        if assets.is_empty() {
            let message = messages::nothing_reserved(account.0);
            return Err(Rejection::new(Reason::NotReserved, ACCOUNT, message));
        }

        if scope == ReleaseScope::Account(account) {
            self.forget_orders(account);
        }
        for asset in assets {
            self.release(date, account, asset);
        }
        Ok(())
    }

    pub(super) fn require_reservations_on(&self, date: Date) -> Result<(), Rejection> {
        self.known_day(date)?;
        if self.all_days().keys().next_back() != Some(&date) || !self.has_reservations() {
            let message = messages::instrument_not_reserved(date);
            return Err(Rejection::new(Reason::NotReserved, "date", message));
        }
        Ok(())
    }

    pub(super) fn release(&mut self, date: Date, account: AccountId, asset: Asset) {
        self.change_reservation(account, asset, i64::saturating_sub);
        let what = match asset {
            Asset::TradingAllowances(instrument, quantity) => {
                PreTradeEvent::ReservedAllowancesReleased { date, account, instrument, quantity }
            }
            Asset::Money(bank, amount) => {
                PreTradeEvent::ReservedMoneyReleased { date, account, bank, amount }
            }
        };
        self.record(what, Vec::new());
    }

    pub(super) fn check_asset(&self, asset: Asset) -> Result<(), Rejection> {
        match asset {
            Asset::TradingAllowances(instrument, quantity) => {
                self.known_instrument(instrument, "instrument")?;
                positive_quantity(quantity, QUANTITY)
            }
            Asset::Money(bank, amount) => {
                self.known_bank(bank, "bank_id")?;
                positive_amount(amount)
            }
        }
    }

    /// Rejects the release of more than is reserved.
    fn check_reserved(&self, account: AccountId, asset: Asset) -> Result<(), Rejection> {
        match asset {
            Asset::TradingAllowances(instrument, quantity) => {
                let reserved = self.reserved_quantity(account, instrument);
                if quantity <= reserved {
                    return Ok(());
                }
                let message = messages::release_exceeds_allowances(
                    reserved.0, instrument, account.0, quantity.0,
                );
                Err(Rejection::new(Reason::NotReserved, QUANTITY, message))
            }
            Asset::Money(bank, amount) => {
                let reserved = self.reserved_amount(account, bank);
                if amount <= reserved {
                    return Ok(());
                }
                let message = messages::release_exceeds_money(reserved, bank.0, account.0, amount);
                Err(Rejection::new(Reason::NotReserved, AMOUNT, message))
            }
        }
    }

    /// Reduces the parties' reservations by an immediately settled trade. The sale of pledged
    /// collateral (`is_enforced`) takes nothing from `trading`, so the seller's reservation stays.
    #[inline]
    pub(crate) fn use_reservations(&mut self, trade: &Trade, is_enforced: bool) {
        if !self.has_reservations() {
            return;
        }
        if !is_enforced {
            let sold = Asset::TradingAllowances(trade.instrument, trade.quantity);
            self.use_reservation(trade.seller, sold);
        }
        let paid = Asset::Money(trade.buyer_bank, trade.amount().unwrap_or_default());
        self.use_reservation(trade.buyer, paid);
    }

    fn use_reservation(&mut self, account: AccountId, asset: Asset) {
        let used = asset.size().min(self.reserved_without_order(account, asset));
        self.change_reservation(account, asset.with_size(used), i64::saturating_sub);
    }

    /// Ends all reservations if the delivery of the day `date` has ended.
    pub(crate) fn expire_reservations(&mut self, date: Date) {
        if self.all_days().get(&date).is_some_and(|day| day.state == DayState::Delivered) {
            self.end_reservations(date, true);
            self.forget_accepted_totals();
        }
    }

    fn end_reservations(&mut self, date: Date, expired: bool) {
        let mut accounts = BTreeSet::from_iter(self.forget_expected_proceeds());
        for (account, instrument) in
            self.pre_trade.reserved_allowances.keys().copied().collect::<Vec<_>>()
        {
            self.remove(record::ReservedAllowances(account, instrument));
            accounts.insert(account);
        }
        for (account, bank) in self.pre_trade.reserved_money.keys().copied().collect::<Vec<_>>() {
            self.remove(record::ReservedMoney(account, bank));
            accounts.insert(account);
        }
        for account in &accounts {
            self.forget_orders(*account);
        }
        for some in Vec::from_iter(accounts).chunks(ACCOUNTS_PER_EVENT) {
            let accounts = some.to_vec();
            self.record(PreTradeEvent::ReservationsEnded { date, expired, accounts }, Vec::new());
        }
    }

    /// Stores `change(reserved, amount of the asset)` as the new reservation, and removes the
    /// reservation if the result is not positive.
    fn change_reservation(
        &mut self,
        account: AccountId,
        asset: Asset,
        change: fn(i64, i64) -> i64,
    ) {
        match asset {
            Asset::TradingAllowances(instrument, quantity) => {
                let key = record::ReservedAllowances(account, instrument);
                let before = self.reserved_quantity(account, instrument).0;
                match change(before, quantity.0) {
                    after @ 1.. => self.put(key, Quantity(after)),
                    _ if before > 0 => self.remove(key),
                    _ => {}
                }
            }
            Asset::Money(bank, amount) => {
                let key = record::ReservedMoney(account, bank);
                let before = self.reserved_amount(account, bank).0;
                match change(before, amount.0) {
                    after @ 1.. => self.put(key, Fen(after)),
                    _ if before > 0 => self.remove(key),
                    _ => {}
                }
            }
        }
    }

    /// Returns how much of an asset the account must keep for its orders, if taking `outflow` would
    /// leave less than that. For money, the result includes the trading fee.
    ///
    /// Returns `None` for an outflow that is not positive or exceeds the balance, because the
    /// command's own handler rejects that with a better reason.
    pub(crate) fn needed_for_orders(&self, account: AccountId, outflow: Asset) -> Option<Asset> {
        let leaves_less = |balance: i64, taken: i64, needed: i64| {
            (1..=balance).contains(&taken) && balance.saturating_sub(taken) < needed
        };
        match outflow {
            Asset::TradingAllowances(instrument, quantity) => {
                let needed = *self.pre_trade.reserved_allowances.get(&(account, instrument))?;
                leaves_less(self.holding_of(account, instrument).trading.0, quantity.0, needed.0)
                    .then_some(Asset::TradingAllowances(instrument, needed))
            }
            Asset::Money(bank, amount) => {
                let reserved = *self.pre_trade.reserved_money.get(&(account, bank))?;
                let needed =
                    with_fee(reserved, self.current_trading_fee()).unwrap_or(Fen(i64::MAX));
                leaves_less(self.cash_of(account, bank).available.0, amount.0, needed.0)
                    .then_some(Asset::Money(bank, needed))
            }
        }
    }

    /// Returns an account's reservations: first the allowances in order of instrument, then the
    /// money in order of bank.
    #[must_use]
    pub fn reservations_of(&self, account: AccountId) -> Vec<Asset> {
        let allowances = self.all_instruments().keys().filter_map(|instrument| {
            let quantity = self.pre_trade.reserved_allowances.get(&(account, *instrument))?;
            Some(Asset::TradingAllowances(*instrument, *quantity))
        });
        let money =
            self.pre_trade.reserved_money.range((account, BankId(0))..=(account, BankId(u16::MAX)));
        allowances.chain(money.map(|((_, bank), amount)| Asset::Money(*bank, *amount))).collect()
    }

    #[inline]
    fn has_reservations(&self) -> bool {
        !self.pre_trade.reserved_allowances.is_empty()
            || !self.pre_trade.reserved_money.is_empty()
            || !self.pre_trade.expected_proceeds.is_empty()
    }

    pub(crate) fn reserved_quantity(&self, account: AccountId, code: InstrumentCode) -> Quantity {
        self.pre_trade.reserved_allowances.get(&(account, code)).copied().unwrap_or_default()
    }

    pub(super) fn reserved_amount(&self, account: AccountId, bank: BankId) -> Fen {
        self.pre_trade.reserved_money.get(&(account, bank)).copied().unwrap_or_default()
    }

    /// Returns the fee rate of the latest settlement day, or zero before the first day.
    pub(super) fn current_trading_fee(&self) -> Percent {
        self.all_days().keys().next_back().map(|date| self.trading_fee(*date)).unwrap_or_default()
    }

    /// Checks that every reservation is positive, and that none has outlived its day's delivery.
    pub(crate) fn check_reservations(&self) -> Result<(), BrokenInvariant> {
        let quantities = self.pre_trade.reserved_allowances.values().map(|quantity| quantity.0);
        if quantities
            .chain(self.pre_trade.reserved_money.values().map(|fen| fen.0))
            .any(|it| it <= 0)
        {
            return Err(BrokenInvariant("a reservation is not positive".to_owned()));
        }
        let state = self.all_days().values().next_back().map(|day| day.underlying_state());
        if self.has_reservations()
            && matches!(state, None | Some(DayState::Delivered | DayState::Final))
        {
            return Err(BrokenInvariant("a reservation has outlived its day".to_owned()));
        }
        Ok(())
    }
}
