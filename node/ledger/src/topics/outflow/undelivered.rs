//! The allowances and money that an account must keep for its trades until they settle or fail.

use super::Blocker;
use crate::base::types::{AccountId, DayState, Fen, InstrumentCode, Quantity, Trade, TradeStatus};
use crate::ledger::Ledger;
use crate::topics::pre_trade::Asset;

impl Ledger {
    /// Returns how much of an asset the account's undelivered trades need, if the outflow would
    /// leave less than that. Otherwise returns `None`.
    pub(super) fn needed_for_trades(&self, account: AccountId, asset: Asset) -> Option<Blocker> {
        let balances = self.balances_at(account)?;
        match asset {
            Asset::TradingAllowances(instrument, quantity) => {
                let sold = |trade: &Trade| {
                    let is_sale = (trade.seller, trade.instrument) == (account, instrument);
                    if is_sale { trade.quantity.0 } else { 0 }
                };
                let balance = balances.holding(instrument).trading;
                let owed = self.need_exceeding_remainder(account, balance.0, quantity.0, sold)?;
                Some(Blocker::AllowancesOwed(instrument, Quantity(owed)))
            }
            Asset::Money(bank, amount) => {
                let cost = |trade: &Trade| {
                    let is_purchase = (trade.buyer, trade.buyer_bank) == (account, bank);
                    trade.amount().filter(|_| is_purchase).unwrap_or_default().0
                };
                let balance = balances.cash(bank).available;
                let owed = self.need_exceeding_remainder(account, balance.0, amount.0, cost)?;
                Some(Blocker::MoneyOwed(bank, Fen(owed)))
            }
        }
    }

    /// Returns the total that the account's undelivered trades need, if it exceeds the balance left
    /// after the outflow. `need` gives the amount that one trade needs.
    ///
    /// The expected proceeds of other trades do not count, because those trades may fail.
    ///
    /// Returns `None` for an outflow that is not positive or exceeds the balance, because the
    /// command's own handler rejects that with a better reason.
    fn need_exceeding_remainder(
        &self,
        account: AccountId,
        balance: i64,
        outflow: i64,
        need: impl Fn(&Trade) -> i64,
    ) -> Option<i64> {
        let rest = balance.checked_sub(outflow).filter(|rest| outflow > 0 && *rest >= 0)?;
        // Skip the day if it is finalized: it has no undelivered trades, and might have to be read
        // from disk.
        let day =
            self.all_days().values().next_back().filter(|day| day.state != DayState::Final)?;
        if day.stream.count == 0 {
            return None;
        }
        let trades = day.whole().trades_of(account).into_iter();
        let undelivered =
            trades.filter(|it| matches!(it.status, TradeStatus::Accepted | TradeStatus::Held(_)));
        let owed = undelivered.fold(0_i64, |sum, it| sum.saturating_add(need(&it.trade)));
        (rest < owed).then_some(owed)
    }

    /// Returns the part of an account's `trading` position that no trade and no order needs.
    pub(crate) fn uncommitted_allowances(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Quantity {
        let trading = self.holding_of(account, instrument).trading;
        let mut needed = self.reserved_quantity(account, instrument);
        if let Some(Blocker::AllowancesOwed(_, owed)) =
            self.needed_for_trades(account, Asset::TradingAllowances(instrument, trading))
        {
            needed = needed.max(owed);
        }
        Quantity(trading.0.saturating_sub(needed.0).max(0))
    }
}
