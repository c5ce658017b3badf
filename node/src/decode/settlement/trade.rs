//! Decodes a single trade.

use registry_ledger::{
    AccountId, BankId, InstrumentCode, LedgerTime, Price, Quantity, Rejection, Trade, TradeKind,
    TradeNumber, amount,
};
use registry_proto::registry;

use crate::decode::fields;
use crate::decode::wire::{plain_bytes, plain_number};

/// The date and number of a chunk of trades, decoded without the trades.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ChunkHead {
    #[prost(string, tag = "1")]
    pub(crate) date: String,
    #[prost(uint32, tag = "2")]
    pub(crate) chunk_number: u32,
}

/// The unvalidated fields of a trade, with strings borrowed from the request.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct TradeFields<'a> {
    pub(super) trade_number: u64,
    pub(super) kind: i32,
    pub(super) instrument: &'a str,
    pub(super) buyer_account: u64,
    pub(super) seller_account: u64,
    pub(super) buyer_bank: u32,
    pub(super) seller_bank: u32,
    pub(super) quantity_tco2e: i64,
    pub(super) price_yuan: &'a str,
    pub(super) traded_at_ms: i64,
}

impl<'a> From<&'a registry::Trade> for TradeFields<'a> {
    fn from(message: &'a registry::Trade) -> Self {
        Self {
            trade_number: message.trade_number,
            kind: message.kind,
            instrument: &message.instrument,
            buyer_account: message.buyer_account,
            seller_account: message.seller_account,
            buyer_bank: message.buyer_bank,
            seller_bank: message.seller_bank,
            quantity_tco2e: message.quantity_tco2e,
            price_yuan: &message.price_yuan,
            traded_at_ms: message.traded_at_ms,
        }
    }
}

/// Validates one trade. A rejection names the field without the path of the enclosing message.
pub(crate) fn trade(message: &TradeFields<'_>) -> Result<Trade, Rejection> {
    const PRICE: &str = "price_yuan";
    if message.trade_number == 0 {
        return fields::missing("trade_number");
    }
    let price = amount::parse_price(message.price_yuan, PRICE)?;
    if price.0 <= 0 {
        return fields::not_positive(PRICE, message.price_yuan);
    }
    Ok(Trade {
        number: TradeNumber(message.trade_number),
        kind: kind(message.kind)?,
        instrument: fields::instrument(message.instrument, "instrument")?,
        buyer: fields::account(message.buyer_account, "buyer_account")?,
        seller: fields::account(message.seller_account, "seller_account")?,
        buyer_bank: fields::bank(message.buyer_bank, "buyer_bank")?,
        seller_bank: fields::bank(message.seller_bank, "seller_bank")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
        price,
        traded_at: LedgerTime(message.traded_at_ms),
    })
}

/// Fast decoder for trades in canonical form, which nearly every client sends. It gives the same
/// result as [`trade`], without building `TradeFields` first.
#[derive(Default)]
pub(crate) struct CanonicalTrades<'a> {
    /// The previous trade's instrument code, as bytes and parsed. It is cached because the next
    /// trade usually has the same instrument.
    instrument: Option<(&'a [u8], InstrumentCode)>,
}

impl<'a> CanonicalTrades<'a> {
    /// Returns `None` if the trade is invalid or not in canonical form.
    #[inline]
    pub(super) fn read(&mut self, mut bytes: &'a [u8]) -> Option<Trade> {
        let bytes = &mut bytes;
        // `plain_number` never returns 0, so no check for missing fields is needed.
        let account = |id| u32::try_from(id).ok().map(AccountId);
        let bank = |id| u16::try_from(id).ok().map(BankId);
        let trade = Trade {
            number: TradeNumber(plain_number(1, bytes)?),
            kind: kind(i32::try_from(plain_number(2, bytes)?).ok()?).ok()?,
            instrument: self.instrument(plain_bytes(3, bytes)?)?,
            buyer: account(plain_number(4, bytes)?)?,
            seller: account(plain_number(5, bytes)?)?,
            buyer_bank: bank(plain_number(6, bytes)?)?,
            seller_bank: bank(plain_number(7, bytes)?)?,
            quantity: Quantity(plain_number(8, bytes)?.cast_signed()),
            price: canonical_price(plain_bytes(9, bytes)?)?,
            traded_at: LedgerTime(plain_number(10, bytes)?.cast_signed()),
        };
        bytes.is_empty().then_some(trade)
    }

    #[inline]
    fn instrument(&mut self, written: &'a [u8]) -> Option<InstrumentCode> {
        if self.instrument.is_none_or(|(before, _)| before != written) {
            let code = InstrumentCode::parse(std::str::from_utf8(written).ok()?)?;
            self.instrument = Some((written, code));
        }
        self.instrument.map(|(_, code)| code)
    }
}

/// Parses a positive price with two decimals and no redundant leading zero. Returns `None` for any
/// other text, and for a number that is long enough to overflow.
#[inline]
fn canonical_price(written: &[u8]) -> Option<Price> {
    const MOST_DIGITS: usize = 12;
    let [whole @ .., b'.', tens, ones] = written else { return None };
    if whole.len() > MOST_DIGITS || !matches!(whole, [_] | [b'1'..=b'9', ..]) {
        return None;
    }
    let mut fen = 0;
    for digit in whole.iter().chain([tens, ones]) {
        if !digit.is_ascii_digit() {
            return None;
        }
        fen = fen * 10 + i64::from(digit - b'0');
    }
    (fen > 0).then_some(Price(fen))
}

fn kind(kind: i32) -> Result<TradeKind, Rejection> {
    match registry::TradeKind::try_from(kind) {
        Ok(registry::TradeKind::Listed) => Ok(TradeKind::Listed),
        Ok(registry::TradeKind::Block) => Ok(TradeKind::Block),
        Ok(registry::TradeKind::Auction) => Ok(TradeKind::Auction),
        Ok(registry::TradeKind::Unspecified) => fields::missing("kind"),
        Err(_) => fields::unknown_value("kind", kind),
    }
}
