//! An overview of one account's current state. The cost of the query does not grow with the
//! account's history.

use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, LedgerTime, Price};
use crate::ledger::Ledger;
use crate::topics::cash::{OpenWithdrawal, WithdrawalFilter};
use crate::topics::query::views::{AccountView, TradeRecord};
use crate::topics::settlement::day::Day;

/// Maximum number of held trades that an overview lists.
const HELD_TRADES: usize = 100;

/// One account's balances and its unfinished business, such as held trades, open withdrawals and
/// objections.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountOverview {
    /// The account's identity, holdings and cash.
    pub account: AccountView,
    /// The value of each holding, in the order of the holdings.
    pub values: Vec<HoldingValue>,
    /// The account's debts to the reserve, by bank.
    pub claims: Vec<(BankId, Fen)>,
    /// The account's first 100 held trades, oldest first. They are waiting for a top-up by the
    /// account or its counterparty.
    pub held_trades: Vec<(Date, TradeRecord)>,
    /// The total number of the account's held trades.
    pub held_count: u64,
    /// The end of the time to top up, if the account has held trades.
    pub topup_deadline: Option<LedgerTime>,
    /// The account's open withdrawals.
    pub withdrawals: Vec<OpenWithdrawal>,
    /// The day and text of each unresolved objection.
    pub objections: Vec<(Date, String)>,
}

/// A holding valued at the last settled close.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HoldingValue {
    pub instrument: InstrumentCode,
    /// The last settled close, or the reference price if there is no close yet.
    pub close: Price,
    /// The date of the close, or `None` if there is no close yet.
    pub close_date: Option<Date>,
    /// The quantity in all positions times the close, in fen.
    pub value_fen: i128,
}

impl Ledger {
    /// Returns an account's balances and its unfinished business, such as held trades and open
    /// withdrawals. Returns `None` if the account does not exist.
    #[must_use]
    pub fn overview(&self, account: AccountId) -> Option<AccountOverview> {
        let view = self.account(account)?;
        let value = |(code, holding): &(InstrumentCode, crate::receipt::Holding)| {
            let known = self.all_instruments().get(code)?;
            let tonnes = i128::from(holding.total()?.0);
            Some(HoldingValue {
                instrument: *code,
                close: known.last_close,
                close_date: known.last_close_date,
                value_fen: tonnes.checked_mul(known.last_close.0.into())?,
            })
        };
        let values = view.holdings.iter().filter_map(value).collect();
        // Only the latest day can have held trades, because the next opening ends them.
        let day = self.all_days().last_key_value().map(|(_, day)| day);
        let held_count = day.map_or(0, |day| day.trades.by_status.count_held(account));
        let filter = WithdrawalFilter { account: Some(account), bank: None };
        Some(AccountOverview {
            values,
            claims: self.claims_of(account).collect(),
            held_count: u64::try_from(held_count).unwrap_or(u64::MAX),
            held_trades: day.map(|day| day.held_trades_of(account)).unwrap_or_default(),
            topup_deadline: day.and_then(|day| day.topup_deadline).filter(|_| held_count > 0),
            withdrawals: self.withdrawals_after(filter, 0, usize::MAX),
            objections: self
                .all_days()
                .values()
                .flat_map(|day| day.objections_of(account))
                .collect(),
            account: view,
        })
    }
}

impl Day {
    fn held_trades_of(&self, account: AccountId) -> Vec<(Date, TradeRecord)> {
        let places = self.trades.by_status.held_of(account).take(HELD_TRADES);
        places.filter_map(|place| Some((self.date, self.record_at(place)?))).collect()
    }

    fn objections_of(&self, account: AccountId) -> Vec<(Date, String)> {
        let of_account = self.objections.range((account, 0)..=(account, u32::MAX));
        let open = of_account.filter(|(_, objection)| objection.resolution.is_none());
        open.map(|(_, objection)| (self.date, objection.text.clone())).collect()
    }
}
