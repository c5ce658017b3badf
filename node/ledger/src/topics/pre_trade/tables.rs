//! The state of the topic `pre_trade`, and the records that store it.

use std::collections::BTreeMap;

use crate::base::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};
use crate::claims::{ClaimCheck, Claimant};
use crate::store::tables;
use crate::topics::pre_trade::OrderReservation;

tables! {
    pub(super) PreTradeTables in pre_trade;

    /// The allowances that the exchange has reserved for an account's orders.
    ReservedAllowances(account: AccountId, instrument: InstrumentCode)
        in reserved_allowances: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The money that the exchange has reserved for an account's orders, without the trading fee.
    ReservedMoney(account: AccountId, bank: BankId)
        in reserved_money: BTreeMap<(AccountId, BankId), Fen>;
    /// The part of an account's reservations that belongs to one order. The key is the hash of the
    /// order's id.
    Order(account: AccountId, key: [u8; 32])
        in orders: BTreeMap<(AccountId, [u8; 32]), OrderReservation>;
    /// The quantity that an account sells in the day's chunks, while `sale-proceeds` is on.
    AcceptedSales(account: AccountId, instrument: InstrumentCode)
        in accepted_sales: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The amount that an account pays in the day's chunks, while `sale-proceeds` is on.
    AcceptedPurchases(account: AccountId, bank: BankId)
        in accepted_purchases: BTreeMap<(AccountId, BankId), Fen>;
    /// The proceeds of an account's fully reserved sales, after the trading fee.
    ExpectedProceeds(account: AccountId, bank: BankId)
        in expected_proceeds: BTreeMap<(AccountId, BankId), Fen>;
}

impl Claimant for PreTradeTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
