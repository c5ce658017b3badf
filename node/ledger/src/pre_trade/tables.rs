//! The state of the topic `pre_trade`, and the records that store it.

use std::collections::BTreeMap;

use crate::claims::{ClaimCheck, Claimant};
use crate::records::tables;
use crate::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};

tables! {
    PreTradeTables in pre_trade;

    /// The allowances that the exchange has reserved for an account's orders.
    ReservedAllowances(account: AccountId, instrument: InstrumentCode)
        in reserved_allowances: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The money that the exchange has reserved for an account's orders, without the trading fee.
    ReservedMoney(account: AccountId, bank: BankId)
        in reserved_money: BTreeMap<(AccountId, BankId), Fen>;
}

impl Claimant for PreTradeTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
