//! The state of the topic `settlement`, and the records that store it.

use std::collections::BTreeMap;

use super::auction::AuctionNotice;
use super::day_records::Days;
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::claims::{ClaimCheck, Claimant};
use crate::store::tables;

tables! {
    pub(super) SettlementTables in settlement;

    Day(date: Date) in days: Days, format 2;
    /// Trades that were accepted together, keyed by the index of the first trade.
    Batch(date: Date, number: u32), by hand;
    /// The statuses of 64 trades, keyed by page number.
    Statuses(date: Date, number: u32), by hand;
    Price(date: Date, instrument: InstrumentCode), also in days: Days;
    Clearing(date: Date), also in days: Days;
    /// An objection, keyed by day, account and its number within that account.
    Objection(date: Date, account: AccountId, number: u32), also in days: Days;
    Auction(date: Date, number: u32) in auctions: BTreeMap<(Date, u32), AuctionNotice>;
    /// The allowances that a seller owes the reserve. A zero debt has no record.
    TonnesOwed(account: AccountId, instrument: InstrumentCode)
        in tonnes_owed: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    DeliveredPrice(instrument: InstrumentCode)
        in delivered_prices: BTreeMap<InstrumentCode, crate::base::types::Price>;
    /// The last day that the exchange left to the ledger, and the time at which it did so.
    AutomaticDay() in automatic_day: Option<(Date, crate::base::types::LedgerTime)>;
}

impl Claimant for SettlementTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
