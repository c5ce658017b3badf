//! The stored form of a trade and of its status.

use super::codec::{Problem, Reader, known};
use crate::base::formats::kind_from_number;
use crate::base::types::{
    AccountId, BankId, HeldReason, LedgerTime, Price, Quantity, Trade, TradeNumber, TradeStatus,
};

/// Decodes a trade that `formats::trade_bytes` encoded.
pub(crate) fn read_trade(reader: &mut Reader<'_>) -> Result<Trade, Problem> {
    let number = TradeNumber(reader.u64()?);
    let kind = known(kind_from_number(reader.u8()?), "trade kind")?;
    let instrument = reader.instrument()?;
    let account = |number: u64| known(u32::try_from(number).ok().map(AccountId), "account");
    let bank = |number: u32| known(u16::try_from(number).ok().map(BankId), "bank");
    Ok(Trade {
        number,
        kind,
        instrument,
        buyer: account(reader.u64()?)?,
        seller: account(reader.u64()?)?,
        buyer_bank: bank(reader.u32()?)?,
        seller_bank: bank(reader.u32()?)?,
        quantity: Quantity(reader.i64()?),
        price: Price(reader.i64()?),
        traded_at: LedgerTime(reader.i64()?),
    })
}

pub(crate) fn status_number(status: TradeStatus) -> u8 {
    match status {
        TradeStatus::Accepted => 1,
        TradeStatus::Delivered => 2,
        TradeStatus::Held(HeldReason::GoodsShort) => 3,
        TradeStatus::Held(HeldReason::CashShort) => 4,
        TradeStatus::Failed(HeldReason::GoodsShort) => 5,
        TradeStatus::Failed(HeldReason::CashShort) => 6,
        TradeStatus::Voided => 7,
        TradeStatus::Covered => 8,
        TradeStatus::Held(HeldReason::AccountFrozen) => 9,
        TradeStatus::Held(HeldReason::Pledged) => 10,
        TradeStatus::Failed(HeldReason::AccountFrozen) => 11,
        TradeStatus::Failed(HeldReason::Pledged) => 12,
    }
}

pub(crate) fn status_from_number(number: u8) -> Option<TradeStatus> {
    Some(match number {
        1 => TradeStatus::Accepted,
        2 => TradeStatus::Delivered,
        3 => TradeStatus::Held(HeldReason::GoodsShort),
        4 => TradeStatus::Held(HeldReason::CashShort),
        5 => TradeStatus::Failed(HeldReason::GoodsShort),
        6 => TradeStatus::Failed(HeldReason::CashShort),
        7 => TradeStatus::Voided,
        8 => TradeStatus::Covered,
        9 => TradeStatus::Held(HeldReason::AccountFrozen),
        10 => TradeStatus::Held(HeldReason::Pledged),
        11 => TradeStatus::Failed(HeldReason::AccountFrozen),
        12 => TradeStatus::Failed(HeldReason::Pledged),
        _ => return None,
    })
}
