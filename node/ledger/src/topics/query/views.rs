//! The results of queries.

use crate::base::types::{
    AccountId, AccountKind, BankId, Date, Fen, InstrumentCode, Price, Quantity, Trade, TradeStatus,
};
use crate::receipt::{CashBalance, Holding};
use crate::topics::cash::{ControlAccounts, ReportedBalance};
use crate::topics::compliance::Retired;
use crate::topics::query::publication::Volume;

/// One account with its holdings and cash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountView {
    pub id: AccountId,
    /// Unified social credit code.
    pub uscc: String,
    /// Legal name.
    pub name: String,
    pub kind: AccountKind,
    /// The holdings, in order of instrument.
    pub holdings: Vec<(InstrumentCode, Holding)>,
    /// The cash balances, in order of bank.
    pub cash: Vec<(BankId, CashBalance)>,
}

/// One settlement bank and its money.
///
/// `balance` equals deposits plus interbank receipts minus withdrawals. It also equals the account
/// holders' money plus the fees, reserve, suspense and proceeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BankView {
    /// The bank's three-digit interbank code.
    pub id: BankId,
    pub name: String,
    /// The total that the bank must hold for the registry.
    pub balance: Fen,
    /// Total deposits from outside the market.
    pub deposited: Fen,
    /// Net amount received from the other settlement banks.
    pub interbank: Fen,
    /// The control accounts: money that belongs to no account holder, and the total paid out.
    pub control_accounts: ControlAccounts,
    /// The proceeds that the bank has received as pledgee from sales of collateral.
    pub proceeds: Fen,
    /// The bank's latest balance report.
    pub reported: Option<ReportedBalance>,
    /// The balance that the bank should have held, according to the ledger, on the date of its
    /// latest balance report (at the end of that day).
    pub expected_as_reported: Option<Fen>,
    /// The actor that submitted the bank's latest balance report. It is unknown for a report that
    /// was made before version 12 of the rules.
    pub reported_by: Option<String>,
}

impl BankView {
    /// Returns the part of the balance that belongs to account holders.
    #[must_use]
    pub fn sub_ledgers(&self) -> Fen {
        let ControlAccounts { fees, reserve, suspense, .. } = self.control_accounts;
        // Cannot overflow: these are non-negative parts of the balance.
        let others =
            [fees, reserve, suspense, self.proceeds].into_iter().try_fold(Fen(0), Fen::checked_add);
        others.and_then(|others| self.balance.checked_sub(others)).unwrap_or_default()
    }

    /// Returns the reported balance minus the expected balance on the report's date, or `None` if
    /// there is no report.
    #[must_use]
    pub fn difference(&self) -> Option<Fen> {
        // Cannot overflow: neither amount is negative.
        self.reported?.balance.checked_sub(self.expected_as_reported?)
    }
}

/// One instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InstrumentView {
    pub code: InstrumentCode,
    /// Total quantity ever issued.
    pub issued: Quantity,
    /// Total quantity in all positions of all accounts.
    pub held: Quantity,
    /// The permanently retired quantities. `issued` equals `held` plus the sum of these.
    pub retired: Retired,
    /// The last closing price, from which the next day's price limits are computed.
    pub last_close: Price,
    /// The date of the last close, or `None` if there is no close yet.
    pub last_close_date: Option<Date>,
    /// The last day on which the instrument can be used for obligations, or `None` for no limit.
    pub usable_until: Option<Date>,
}

/// A filter for listing trades by status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusFilter {
    /// Delivery has not been attempted yet.
    Accepted,
    /// Delivered.
    Delivered,
    /// Matches all held trades, regardless of the reason.
    Held,
    /// Matches all failed trades, regardless of the reason.
    Failed,
    /// Voided while the day was disputed.
    Voided,
    /// Delivered with the reserve's money.
    Covered,
}

/// One trade of a day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TradeRecord {
    /// The trade's sequence number in the order of acceptance, counted from 1.
    pub sequence: u64,
    /// The trade as it was accepted, or as it was amended.
    pub trade: Trade,
    pub status: TradeStatus,
    /// Whether the trade was sent singly and settled immediately, instead of arriving in a chunk of
    /// the day's trades.
    pub immediate: bool,
}

/// One account's trades on one day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    pub date: Date,
    pub account: AccountId,
    /// The account's trades in order of acceptance.
    pub lines: Vec<TradeRecord>,
    /// Total amount of the delivered purchases.
    pub bought: Fen,
    /// Total amount of the delivered sales.
    pub sold: Fen,
}

impl Statement {
    /// Builds the statement from all of the account's trades on the day.
    #[must_use]
    pub fn of(date: Date, account: AccountId, lines: Vec<TradeRecord>) -> Self {
        let sum = |party: fn(&Trade) -> AccountId| {
            lines
                .iter()
                .filter(|record| record.status.is_settled() && party(&record.trade) == account)
                .filter_map(|record| record.trade.amount())
                // Cannot overflow: the sum is at most the day's total, which was checked when the
                // trades were accepted.
                .fold(Fen(0), |sum, amount| Fen(sum.0.saturating_add(amount.0)))
        };
        let (bought, sold) = (sum(|trade| trade.buyer), sum(|trade| trade.seller));
        Self { date, account, lines, bought, sold }
    }
}

/// One instrument's prices and volumes on one day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DailyPrice {
    pub instrument: InstrumentCode,
    pub date: Date,
    /// The previous closing price, from which the day's price limits are computed.
    pub previous_close: Price,
    /// Opening price of the listed trades.
    pub open: Option<Price>,
    /// Highest listed price.
    pub high: Option<Price>,
    /// Lowest listed price.
    pub low: Option<Price>,
    /// The volume-weighted average price of the listed trades, rounded half up to 0.01 yuan.
    /// Without listed trades, it is the previous close.
    pub close: Price,
    /// Total quantity of the listed trades.
    pub listed_quantity: Quantity,
    /// Total amount of the listed trades.
    pub listed_amount: Fen,
    /// Total quantity of the block trades.
    pub block_quantity: Quantity,
    /// Total amount of the block trades.
    pub block_amount: Fen,
    pub auction: Volume,
    /// Whether the closing price is fixed, which happens when the exchange's manifest for the day
    /// is accepted.
    pub settled: bool,
}
