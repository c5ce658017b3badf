//! Canonical encodings and hashes that third parties also compute. They are specified in
//! `docs/formats.md`.

use crate::base::collections::sha256::Sha256;
use crate::base::types::{
    AccountId, BankId, Date, Fen, InstrumentCode, Quantity, Trade, TradeKind,
};

/// Size of one trade in every canonical format, in bytes.
pub const TRADE_BYTES: usize = 65;

/// Incrementally computes the SHA-256 of a day's stream of trades.
#[derive(Clone, Debug)]
pub struct TradesHasher(Sha256);

impl TradesHasher {
    /// Starts a day's hash.
    #[must_use]
    pub fn new(date: Date) -> Self {
        let mut hasher = Sha256::new_with_prefix(b"registry.v1.trades\0");
        hasher.update(date.yyyymmdd().to_be_bytes());
        Self(hasher)
    }

    /// Adds the next trade in the order of acceptance.
    pub fn add(&mut self, trade: &Trade) {
        self.0.update(trade_bytes(trade));
    }

    /// Adds the next trades, like [`Self::add`]. Hashing many blocks in one call is faster.
    pub(crate) fn add_all(&mut self, trades: &[Trade]) {
        const TRADES_PER_CALL: usize = 64;
        let mut encoded = [[0; TRADE_BYTES]; TRADES_PER_CALL];
        for some in trades.chunks(TRADES_PER_CALL) {
            encoded.iter_mut().zip(some).for_each(|(bytes, trade)| *bytes = trade_bytes(trade));
            self.0.update(encoded.get(..some.len()).unwrap_or_default().as_flattened());
        }
    }

    /// Returns the hash of the day's trades. The exchange's manifest must state the same hash.
    #[must_use]
    pub fn finish(self) -> [u8; 32] {
        self.0.finalize()
    }
}

/// Encodes a trade: all its fields in the order of the wire format, big-endian.
#[must_use]
pub fn trade_bytes(trade: &Trade) -> [u8; TRADE_BYTES] {
    let mut bytes = [0; TRADE_BYTES];
    let mut rest = bytes.as_mut_slice();
    let mut put = |field: &[u8]| {
        // The fields' lengths add up to `TRADE_BYTES`. The golden test checks this.
        if let Some((place, after)) = std::mem::take(&mut rest).split_at_mut_checked(field.len()) {
            place.copy_from_slice(field);
            rest = after;
        }
    };
    put(&trade.number.0.to_be_bytes());
    put(&[kind_number(trade.kind)]);
    put(&trade.instrument.to_bytes());
    put(&u64::from(trade.buyer.0).to_be_bytes());
    put(&u64::from(trade.seller.0).to_be_bytes());
    put(&u32::from(trade.buyer_bank.0).to_be_bytes());
    put(&u32::from(trade.seller_bank.0).to_be_bytes());
    put(&trade.quantity.0.to_be_bytes());
    put(&trade.price.0.to_be_bytes());
    put(&trade.traded_at.0.to_be_bytes());
    bytes
}

pub(crate) fn kind_number(kind: TradeKind) -> u8 {
    match kind {
        TradeKind::Listed => 1,
        TradeKind::Block => 2,
        TradeKind::Auction => 3,
    }
}

pub(crate) fn kind_from_number(number: u8) -> Option<TradeKind> {
    match number {
        1 => Some(TradeKind::Listed),
        2 => Some(TradeKind::Block),
        3 => Some(TradeKind::Auction),
        _ => None,
    }
}

/// An account's net purchase of one instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GoodsLine {
    pub account: AccountId,
    pub instrument: InstrumentCode,
    /// The quantity bought minus the quantity sold.
    pub net: Quantity,
}

/// The amounts that one bank pays and receives for its customers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BankClearing {
    pub bank: BankId,
    /// The total that the bank receives for its customers' sales.
    pub receives: Fen,
    /// The total that the bank pays for its customers' purchases.
    pub pays: Fen,
}

/// An account's net receipt of money at one bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CashLine {
    pub account: AccountId,
    pub bank: BankId,
    /// The amount received minus the amount paid.
    pub net: Fen,
}

/// Returns the SHA-256 of a day's clearing result.
///
/// `banks` must be sorted by bank, `goods` by account and instrument, and `cash` by account and
/// bank. Each list needs a line for every such combination that had a trade, even if the line nets
/// to zero.
#[must_use]
pub fn clearing_sha256(
    date: Date,
    banks: &[BankClearing],
    goods: &[GoodsLine],
    cash: &[CashLine],
) -> [u8; 32] {
    let mut hasher = ClearingHasher::new(date, banks);
    hasher.count(goods.len());
    goods.iter().for_each(|line| hasher.goods(*line));
    hasher.count(cash.len());
    cash.iter().for_each(|line| hasher.cash(*line));
    hasher.finish()
}

/// Computes `clearing_sha256` incrementally, so that lists of millions of lines need not be built.
pub(crate) struct ClearingHasher(Sha256);

impl ClearingHasher {
    pub(crate) fn new(date: Date, banks: &[BankClearing]) -> Self {
        let mut hasher = Sha256::new_with_prefix(b"registry.v1.clearing\0");
        hasher.update(date.yyyymmdd().to_be_bytes());
        hasher.update(count_bytes(banks.len()));
        for line in banks {
            hasher.update(u32::from(line.bank.0).to_be_bytes());
            hasher.update(line.receives.0.to_be_bytes());
            hasher.update(line.pays.0.to_be_bytes());
        }
        Self(hasher)
    }

    /// Feeds the length of the next list into the hash. Call it before the allowance lines, and
    /// again before the cash lines.
    pub(crate) fn count(&mut self, lines: usize) {
        self.0.update(count_bytes(lines));
    }

    pub(crate) fn goods(&mut self, line: GoodsLine) {
        let mut bytes = [[0; 8]; 3];
        bytes[0] = u64::from(line.account.0).to_be_bytes();
        bytes[1] = line.instrument.to_bytes();
        bytes[2] = line.net.0.to_be_bytes();
        self.0.update(bytes.as_flattened());
    }

    pub(crate) fn cash(&mut self, line: CashLine) {
        let mut bytes = [[0; 4]; 5];
        let [account @ .., _, _, _] = &mut bytes;
        account.as_flattened_mut().copy_from_slice(&u64::from(line.account.0).to_be_bytes());
        bytes[2] = u32::from(line.bank.0).to_be_bytes();
        let [_, _, _, net @ ..] = &mut bytes;
        net.as_flattened_mut().copy_from_slice(&line.net.0.to_be_bytes());
        self.0.update(bytes.as_flattened());
    }

    pub(crate) fn finish(self) -> [u8; 32] {
        self.0.finalize()
    }
}

/// Encodes a count as four big-endian bytes. Counts are bounded by the number of trades in a day,
/// which is far below `u32::MAX`.
pub(crate) fn count_bytes(count: usize) -> [u8; 4] {
    u32::try_from(count).unwrap_or(u32::MAX).to_be_bytes()
}
