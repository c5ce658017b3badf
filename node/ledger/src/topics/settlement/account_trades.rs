//! The compact encoding of one account's trades in a node's statement index.

use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::trades::{status_from_number, status_number};
use crate::base::formats::{kind_from_number, kind_number};
use crate::base::types::{AccountId, BankId, LedgerTime, Price, Quantity, Trade, TradeNumber};
use crate::topics::query::views::TradeRecord;

/// Encodes trades for [`decode_trades`]. A typical trade takes about 35 bytes.
#[must_use]
pub fn encode_trades(trades: impl IntoIterator<Item = TradeRecord>) -> Vec<u8> {
    let mut writer = Writer::new();
    for TradeRecord { sequence, trade, status, immediate } in trades {
        writer.u8(status_number(status));
        writer.flag(immediate);
        writer.u8(kind_number(trade.kind));
        writer.raw(&trade.instrument.to_bytes());
        writer.shorts([
            sequence.cast_signed(),
            trade.number.0.cast_signed(),
            trade.buyer.0.into(),
            trade.seller.0.into(),
            trade.buyer_bank.0.into(),
            trade.seller_bank.0.into(),
            trade.quantity.0,
            trade.price.0,
            trade.traded_at.0,
        ]);
    }
    writer.finish()
}

/// Decodes the result of [`encode_trades`].
///
/// # Errors
/// Returns a description of the first value that is invalid.
pub fn decode_trades(bytes: &[u8]) -> Result<Vec<TradeRecord>, Problem> {
    let (mut reader, mut trades) = (Reader::new(bytes), Vec::new());
    while !reader.is_empty() {
        trades.push(decode_trade(&mut reader)?);
    }
    Ok(trades)
}

fn decode_trade(reader: &mut Reader<'_>) -> Result<TradeRecord, Problem> {
    let account = |number: i64| known(u32::try_from(number).ok().map(AccountId), "account");
    let bank = |number: i64| known(u16::try_from(number).ok().map(BankId), "bank");
    let status = known(status_from_number(reader.u8()?), "trade status")?;
    let immediate = reader.flag()?;
    let kind = known(kind_from_number(reader.u8()?), "trade kind")?;
    let instrument = reader.instrument()?;
    let sequence = reader.short()?.cast_unsigned();
    let trade = Trade {
        kind,
        instrument,
        number: TradeNumber(reader.short()?.cast_unsigned()),
        buyer: account(reader.short()?)?,
        seller: account(reader.short()?)?,
        buyer_bank: bank(reader.short()?)?,
        seller_bank: bank(reader.short()?)?,
        quantity: Quantity(reader.short()?),
        price: Price(reader.short()?),
        traded_at: LedgerTime(reader.short()?),
    };
    Ok(TradeRecord { sequence, trade, status, immediate })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::types::{HeldReason, InstrumentCode, TradeKind, TradeStatus};

    #[test]
    fn the_largest_values_survive_and_a_cut_trade_is_refused() {
        let trade = Trade {
            number: TradeNumber(u64::MAX),
            kind: TradeKind::Auction,
            instrument: InstrumentCode::parse("CEA-2020").unwrap(),
            buyer: AccountId(u32::MAX),
            seller: AccountId(1),
            buyer_bank: BankId(999),
            seller_bank: BankId(100),
            quantity: Quantity(i64::MAX),
            price: Price(4_306),
            traded_at: LedgerTime(-1),
        };
        let status = TradeStatus::Failed(HeldReason::CashShort);
        let records = [TradeRecord { sequence: 7, trade, status, immediate: true }; 2];
        let bytes = encode_trades(records);
        assert_eq!(decode_trades(&bytes).unwrap(), records);
        assert!(decode_trades(&bytes[..bytes.len() - 1]).is_err());
    }
}
