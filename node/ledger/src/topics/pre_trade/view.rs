//! The figures that the exchange needs before it accepts an order. They are all that the exchange
//! learns about an account.

use std::collections::BTreeSet;

use super::fees::affordable;
use crate::base::types::{AccountId, BankId, Date, DayState, Fen, InstrumentCode, Price, Quantity};
use crate::ledger::Ledger;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::parameters::{Percent, PriceLimits};

/// The terms of trading on the latest settlement day.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PreTradeMarket {
    /// The day's date and state, or `None` before the first day opens.
    pub day: Option<(Date, DayState)>,
    pub trading_fee: Percent,
    /// The instruments that can be traded on the day, in order.
    pub instruments: Vec<InstrumentLimits>,
}

/// One instrument's limits on price and size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InstrumentLimits {
    pub instrument: InstrumentCode,
    pub previous_close: Price,
    pub prices: PriceLimits,
    /// The smallest quantity of a block trade. Listed trades must be smaller.
    pub block_threshold: Quantity,
}

/// What one account may sell and spend.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PreTradeAccount {
    pub account: AccountId,
    /// Whether a court has frozen the whole account.
    pub is_frozen: bool,
    /// Whether a restriction prevents the account from trading.
    pub is_restricted: bool,
    pub is_closed: bool,
    /// Whether the account may sell only in its own auctions.
    pub sells_only_by_auction: bool,
    /// The instruments with tradable or reserved allowances, in order.
    pub allowances: Vec<SellableAllowances>,
    /// The banks with available or reserved money, in order.
    pub money: Vec<SpendableMoney>,
}

/// An account's allowances of one instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SellableAllowances {
    pub instrument: InstrumentCode,
    /// The quantity in the position `trading`.
    pub tradable: Quantity,
    pub reserved: Quantity,
    /// The greatest quantity that can still be reserved.
    pub sellable: Quantity,
}

/// An account's money at one bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SpendableMoney {
    pub bank: BankId,
    pub available: Fen,
    /// The proceeds of fully reserved sales that can back orders, after the trading fee.
    pub proceeds: Fen,
    /// The reserved value of orders, without the trading fee.
    pub reserved: Fen,
    /// The greatest value of orders that can still be reserved. It leaves money for the trading fee.
    pub spendable: Fen,
}

impl Ledger {
    /// Returns the terms of trading on the latest settlement day.
    #[must_use]
    pub fn pre_trade_market(&self) -> PreTradeMarket {
        let Some(day) = self.all_days().values().next_back() else {
            return PreTradeMarket::default();
        };
        let instruments = day.prices.iter().map(|(instrument, line)| {
            let terms = self.trading_terms(*instrument, day.date, line.previous_close);
            InstrumentLimits {
                instrument: *instrument,
                previous_close: line.previous_close,
                prices: terms.limits,
                block_threshold: terms.block_from,
            }
        });
        PreTradeMarket {
            day: Some((day.date, day.state)),
            trading_fee: self.trading_fee(day.date),
            instruments: instruments.collect(),
        }
    }

    /// Returns what an account may sell and spend, or `None` if the account does not exist. The cost
    /// does not depend on the number of the account's trades.
    #[must_use]
    pub fn pre_trade_account(&self, account: AccountId) -> Option<PreTradeAccount> {
        self.pre_trade_account_at(account, self.current_trading_fee())
    }

    /// Like `pre_trade_account`, for a caller that has already looked up the day's fee rate.
    pub(super) fn pre_trade_account_at(
        &self,
        account: AccountId,
        fee: Percent,
    ) -> Option<PreTradeAccount> {
        let balances = self.balances_at(account)?;
        let is_blocked = |purpose| self.blocker(Outflow::new(account, purpose)).is_some();
        let (is_frozen, is_closed) = (self.is_frozen(account), self.is_closed(account));
        let is_restricted = is_blocked(Purpose::TradeAcceptance);
        let may_trade = !(is_frozen || is_restricted || is_closed);
        let allowances = balances.holdings().filter_map(|(instrument, holding)| {
            let (tradable, reserved) =
                (holding.trading, self.reserved_quantity(account, instrument));
            let sellable = if may_trade { sellable(tradable, reserved) } else { Quantity(0) };
            let line = SellableAllowances { instrument, tradable, reserved, sellable };
            (tradable.0 > 0 || reserved.0 > 0).then_some(line)
        });
        // A seller may expect proceeds at a bank at which it has no balance yet.
        let expected = self
            .pre_trade
            .expected_proceeds
            .range((account, BankId(0))..=(account, BankId(u16::MAX)));
        let banks =
            balances.all_cash().map(|(bank, _)| bank).chain(expected.map(|((_, bank), _)| *bank));
        let money = BTreeSet::from_iter(banks).into_iter().filter_map(|bank| {
            let line = self.money_for_orders(account, bank, fee);
            let spendable = if may_trade { line.spendable } else { Fen(0) };
            let is_used = line.available.0 > 0 || line.reserved.0 > 0 || line.proceeds.0 > 0;
            is_used.then_some(SpendableMoney { spendable, ..line })
        });
        Some(PreTradeAccount {
            account,
            is_frozen,
            is_restricted,
            is_closed,
            sells_only_by_auction: is_blocked(Purpose::OrdinarySale),
            allowances: allowances.collect(),
            money: money.collect(),
        })
    }

    /// Returns the money that an account can spend after trading fees and its reserved orders.
    pub(super) fn money_for_orders(
        &self,
        account: AccountId,
        bank: BankId,
        fee: Percent,
    ) -> SpendableMoney {
        let (available, proceeds) =
            (self.cash_of(account, bank).available, self.expected_proceeds(account, bank));
        let reserved = self.reserved_amount(account, bank);
        let affordable = affordable(Fen(available.0.saturating_add(proceeds.0)), fee);
        let spendable = Fen(affordable.0.saturating_sub(reserved.0).max(0));
        SpendableMoney { bank, available, proceeds, reserved, spendable }
    }
}

/// Returns the allowances in the trading position that no order has reserved.
pub(super) fn sellable(tradable: Quantity, reserved: Quantity) -> Quantity {
    Quantity(tradable.0.saturating_sub(reserved.0).max(0))
}
