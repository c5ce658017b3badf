//! A trade in its 65-byte canonical encoding.

use registry_proto::registry::{Trade, TradeKind};
use registry_wording::text;

use super::bytes::{DecodeError, Reader, Wire};
use super::code::{Date, Instrument, TradeWay};
use registry_core::amount::{format_fen, parse_fen};
use registry_core::formats::ReadTrade;

/// A trade, with every field of its canonical encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TradeLine {
    /// The trade number assigned by the exchange.
    pub number: u64,
    /// Listed, block or auction.
    pub way: TradeWay,
    /// The instrument traded.
    pub instrument: Instrument,
    /// Buyer's account.
    pub buyer: u64,
    /// Seller's account.
    pub seller: u64,
    /// The buyer's settlement bank.
    pub buyer_bank: u32,
    /// The seller's settlement bank.
    pub seller_bank: u32,
    /// The quantity in whole tonnes.
    pub tonnes: i64,
    /// The price in fen per tonne.
    pub price_fen: i64,
    /// The time of the trade in Unix milliseconds.
    pub traded_at_ms: i64,
}

impl TradeLine {
    /// Returns the price times the quantity, or `None` on overflow.
    #[must_use]
    pub fn amount_fen(&self) -> Option<i64> {
        self.price_fen.checked_mul(self.tonnes)
    }

    /// Converts a trade from the form in which a node sends it.
    ///
    /// # Errors
    /// Returns a message if the trade cannot be encoded canonically.
    pub fn from_wire(trade: &Trade) -> Result<Self, String> {
        let bad = |what: &str| text!("trade {}: {what}", trade.trade_number);
        Ok(Self {
            number: trade.trade_number,
            way: match trade.kind() {
                TradeKind::Listed => TradeWay::Listed,
                TradeKind::Block => TradeWay::Block,
                TradeKind::Auction => TradeWay::Auction,
                TradeKind::Unspecified => {
                    return Err(bad("the kind of trade must be listed, block or auction"));
                }
            },
            instrument: Instrument::from_text(&trade.instrument)
                .ok_or_else(|| bad("the instrument code is invalid"))?,
            buyer: trade.buyer_account,
            seller: trade.seller_account,
            buyer_bank: trade.buyer_bank,
            seller_bank: trade.seller_bank,
            tonnes: trade.quantity_tco2e,
            price_fen: parse_fen(&trade.price_yuan).map_err(|error| bad(&error.to_string()))?,
            traded_at_ms: trade.traded_at_ms,
        })
    }

    /// Converts the trade for the hashers of [`registry_core::formats`], without formatting and
    /// parsing text.
    pub(crate) fn to_hash(self) -> ReadTrade {
        ReadTrade {
            trade_number: self.number,
            kind: match self.way {
                TradeWay::Listed => 1,
                TradeWay::Block => 2,
                TradeWay::Auction => 3,
            },
            instrument: self.instrument.bytes(),
            buyer_account: self.buyer,
            seller_account: self.seller,
            buyer_bank: self.buyer_bank,
            seller_bank: self.seller_bank,
            quantity_tco2e: self.tonnes,
            price_fen: self.price_fen,
            traded_at_ms: self.traded_at_ms,
        }
    }

    /// Converts the trade to the form in which a node sends it.
    #[must_use]
    pub fn to_wire(&self) -> Trade {
        Trade {
            trade_number: self.number,
            kind: match self.way {
                TradeWay::Listed => TradeKind::Listed.into(),
                TradeWay::Block => TradeKind::Block.into(),
                TradeWay::Auction => TradeKind::Auction.into(),
            },
            instrument: self.instrument.to_string(),
            buyer_account: self.buyer,
            seller_account: self.seller,
            buyer_bank: self.buyer_bank,
            seller_bank: self.seller_bank,
            quantity_tco2e: self.tonnes,
            price_yuan: format_fen(self.price_fen),
            traded_at_ms: self.traded_at_ms,
        }
    }
}

impl Wire for TradeLine {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(Self {
            number: u64::from_be_bytes(from.read()?),
            way: from.read()?,
            instrument: from.read()?,
            buyer: u64::from_be_bytes(from.read()?),
            seller: u64::from_be_bytes(from.read()?),
            buyer_bank: u32::from_be_bytes(from.read()?),
            seller_bank: u32::from_be_bytes(from.read()?),
            tonnes: i64::from_be_bytes(from.read()?),
            price_fen: i64::from_be_bytes(from.read()?),
            traded_at_ms: i64::from_be_bytes(from.read()?),
        })
    }
    fn put(&self, to: &mut Vec<u8>) {
        to.extend(self.number.to_be_bytes());
        self.way.put(to);
        self.instrument.put(to);
        to.extend(self.buyer.to_be_bytes());
        to.extend(self.seller.to_be_bytes());
        to.extend(self.buyer_bank.to_be_bytes());
        to.extend(self.seller_bank.to_be_bytes());
        to.extend(self.tonnes.to_be_bytes());
        to.extend(self.price_fen.to_be_bytes());
        to.extend(self.traded_at_ms.to_be_bytes());
    }
}

/// A range of one day's trades, by sequence number. Sequence numbers start at 1 and follow the
/// order of acceptance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TradeRange {
    /// The settlement day.
    pub date: Date,
    /// The first position.
    pub first: u64,
    /// Number of consecutive trades, starting at `first`.
    pub count: u64,
}
