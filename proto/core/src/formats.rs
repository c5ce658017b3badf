//! Canonical encoding and SHA-256 of a day's trades and clearing.
//!
//! The hashes are computed from the exchange's own trades, independently of the ledger, so equal
//! hashes mean equal books. `docs/formats.md` specifies the formats. All integers are big-endian.

use std::collections::BTreeMap;

use registry_proto::registry::{Trade, TradeKind};
use registry_wording::error_texts;
use sha2::{Digest as _, Sha256};

use crate::amount::{AmountError, parse_fen};

const TRADES_PREFIX: &[u8] = b"registry.v1.trades\0";
const CLEARING_PREFIX: &[u8] = b"registry.v1.clearing\0";
const PAYMENTS_PREFIX: &[u8] = b"registry.v1.payments\0";
const CREDIT_PREFIX: &[u8] = b"registry.v1.credit\0";

/// Returns the SHA-256 of a batch of personal carbon credits from an inclusive platform. Each line
/// holds a person's 16-byte id and the credited amount in grams.
#[must_use]
pub fn credit_sha256(batch_number: u64, lines: &[([u8; 16], i64)]) -> [u8; 32] {
    let mut sha256 = Sha256::new_with_prefix(CREDIT_PREFIX);
    sha256.update(batch_number.to_be_bytes());
    sha256.update(u32::try_from(lines.len()).unwrap_or(u32::MAX).to_be_bytes());
    for (owner, grams) in lines {
        sha256.update(owner);
        sha256.update(grams.to_be_bytes());
    }
    sha256.finalize().into()
}

/// Why a trade or a date has no canonical encoding.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// The date is not of the form `YYYY-MM-DD`.
    #[error("{0:?} is not a date of the form YYYY-MM-DD")]
    Date(String),
    /// The price is not a valid amount.
    #[error("trade {trade_number}: {cause}")]
    Price {
        /// The exchange's number for the trade whose price is invalid.
        trade_number: u64,
        /// Why the price is invalid.
        cause: AmountError,
    },
    /// The instrument code is longer than 8 bytes.
    #[error("trade {trade_number}: instrument {instrument:?} is longer than 8 bytes")]
    Instrument {
        /// The exchange's number for the trade whose instrument code is too long.
        trade_number: u64,
        /// The invalid instrument code.
        instrument: String,
    },
    /// The trade with this number has an unknown kind.
    #[error("trade {0}: kind is not LISTED, BLOCK or AUCTION")]
    Kind(u64),
    /// Price x quantity, or a total, overflows at the trade with this number.
    #[error("trade {0}: an amount or sum is out of range")]
    OutOfRange(u64),
}

/// Computes the hash and the totals for a day's trade manifest. Add the trades in the order in
/// which the registry accepted them.
#[derive(Clone, Debug)]
pub struct TradesHasher {
    sha256: Sha256,
    totals: TradeTotals,
}

/// Totals of a day's trade stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TradeTotals {
    /// Number of trades.
    pub trade_count: u64,
    /// Total quantity in tonnes.
    pub quantity_tco2e: i64,
    /// Sum of price x quantity, in fen.
    pub amount_fen: i64,
}

impl TradesHasher {
    /// Starts a day's hash.
    ///
    /// # Errors
    /// `Date` if `date` is not of the form `YYYY-MM-DD`.
    pub fn new(date: &str) -> Result<Self, FormatError> {
        let mut sha256 = Sha256::new();
        sha256.update(TRADES_PREFIX);
        sha256.update(date_number(date)?.to_be_bytes());
        Ok(Self { sha256, totals: TradeTotals::default() })
    }

    /// Adds the next trade.
    ///
    /// # Errors
    /// Fails if the trade has no canonical encoding. The hasher is then unchanged.
    pub fn add(&mut self, trade: &Trade) -> Result<(), FormatError> {
        let kind = match trade.kind() {
            TradeKind::Listed => 1,
            TradeKind::Block => 2,
            TradeKind::Auction => 3,
            TradeKind::Unspecified => return Err(FormatError::Kind(trade.trade_number)),
        };
        self.add_read(&ReadTrade { kind, ..ReadTrade::of(trade)? })
    }

    /// Adds a trade that is already parsed.
    #[doc(hidden)]
    pub fn add_read(&mut self, trade: &ReadTrade) -> Result<(), FormatError> {
        let overflow = || FormatError::OutOfRange(trade.trade_number);
        let amount_fen = trade.amount_fen()?;
        let totals = TradeTotals {
            trade_count: self.totals.trade_count + 1,
            quantity_tco2e: self
                .totals
                .quantity_tco2e
                .checked_add(trade.quantity_tco2e)
                .ok_or_else(overflow)?,
            amount_fen: self.totals.amount_fen.checked_add(amount_fen).ok_or_else(overflow)?,
        };
        self.totals = totals;
        self.sha256.update(trade.trade_number.to_be_bytes());
        self.sha256.update([trade.kind]);
        self.sha256.update(trade.instrument);
        self.sha256.update(trade.buyer_account.to_be_bytes());
        self.sha256.update(trade.seller_account.to_be_bytes());
        self.sha256.update(trade.buyer_bank.to_be_bytes());
        self.sha256.update(trade.seller_bank.to_be_bytes());
        self.sha256.update(trade.quantity_tco2e.to_be_bytes());
        self.sha256.update(trade.price_fen.to_be_bytes());
        self.sha256.update(trade.traded_at_ms.to_be_bytes());
        Ok(())
    }

    /// Returns the totals of the trades added so far.
    #[must_use]
    pub fn totals(&self) -> TradeTotals {
        self.totals
    }

    /// Returns the SHA-256.
    #[must_use]
    pub fn finish(self) -> [u8; 32] {
        self.sha256.finalize().into()
    }
}

/// A trade whose text fields have been parsed.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct ReadTrade {
    pub trade_number: u64,
    /// 1 for listed, 2 for block, 3 for auction. Clearing ignores the kind.
    pub kind: u8,
    pub instrument: [u8; 8],
    pub buyer_account: u64,
    pub seller_account: u64,
    pub buyer_bank: u32,
    pub seller_bank: u32,
    pub quantity_tco2e: i64,
    pub price_fen: i64,
    pub traded_at_ms: i64,
}

impl ReadTrade {
    fn of(trade: &Trade) -> Result<Self, FormatError> {
        Ok(Self {
            trade_number: trade.trade_number,
            kind: 0,
            instrument: instrument_bytes(trade)?,
            buyer_account: trade.buyer_account,
            seller_account: trade.seller_account,
            buyer_bank: trade.buyer_bank,
            seller_bank: trade.seller_bank,
            quantity_tco2e: trade.quantity_tco2e,
            price_fen: price_fen(trade)?,
            traded_at_ms: trade.traded_at_ms,
        })
    }

    fn amount_fen(&self) -> Result<i64, FormatError> {
        let amount = self.price_fen.checked_mul(self.quantity_tco2e);
        amount.ok_or(FormatError::OutOfRange(self.trade_number))
    }
}

/// A day's obligations, summed from trades in any order.
#[derive(Clone, Debug)]
pub struct ClearingHasher {
    date: u32,
    banks: BTreeMap<u32, BankTotals>,
    quantities: BTreeMap<(u64, [u8; 8]), i64>,
    amounts: BTreeMap<(u64, u32), i64>,
}

/// The amounts that one bank receives and pays for its customers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BankTotals {
    /// Amount that the bank receives for its selling customers, in fen.
    pub receives_fen: i64,
    /// Amount that the bank pays for its buying customers, in fen.
    pub pays_fen: i64,
}

impl ClearingHasher {
    /// Starts a day's clearing.
    ///
    /// # Errors
    /// `Date` if `date` is not of the form `YYYY-MM-DD`.
    pub fn new(date: &str) -> Result<Self, FormatError> {
        Ok(Self {
            date: date_number(date)?,
            banks: BTreeMap::new(),
            quantities: BTreeMap::new(),
            amounts: BTreeMap::new(),
        })
    }

    /// Adds both sides of a trade.
    ///
    /// # Errors
    /// Fails if the trade is malformed or a sum overflows. The sums are then invalid.
    pub fn add(&mut self, trade: &Trade) -> Result<(), FormatError> {
        self.add_read(&ReadTrade::of(trade)?)
    }

    /// Adds a trade that is already parsed.
    #[doc(hidden)]
    pub fn add_read(&mut self, trade: &ReadTrade) -> Result<(), FormatError> {
        let overflow = || FormatError::OutOfRange(trade.trade_number);
        let (instrument, quantity) = (trade.instrument, trade.quantity_tco2e);
        let amount = trade.amount_fen()?;
        let to_add = |sum: &mut i64, value: i64| {
            *sum = sum.checked_add(value).ok_or_else(overflow)?;
            Ok::<(), FormatError>(())
        };
        to_add(&mut self.banks.entry(trade.seller_bank).or_default().receives_fen, amount)?;
        to_add(&mut self.banks.entry(trade.buyer_bank).or_default().pays_fen, amount)?;
        let (buyer, seller) = (trade.buyer_account, trade.seller_account);
        to_add(self.quantities.entry((buyer, instrument)).or_default(), quantity)?;
        to_add(self.quantities.entry((seller, instrument)).or_default(), -quantity)?;
        to_add(self.amounts.entry((seller, trade.seller_bank)).or_default(), amount)?;
        to_add(self.amounts.entry((buyer, trade.buyer_bank)).or_default(), -amount)
    }

    /// Returns the totals per bank, ordered by bank id.
    #[must_use]
    pub fn banks(&self) -> &BTreeMap<u32, BankTotals> {
        &self.banks
    }

    /// Returns the SHA-256.
    #[must_use]
    pub fn finish(&self) -> [u8; 32] {
        let mut sha256 = Sha256::new();
        sha256.update(CLEARING_PREFIX);
        sha256.update(self.date.to_be_bytes());
        sha256.update(count(self.banks.len()));
        for (bank, totals) in &self.banks {
            sha256.update(bank.to_be_bytes());
            sha256.update(totals.receives_fen.to_be_bytes());
            sha256.update(totals.pays_fen.to_be_bytes());
        }
        sha256.update(count(self.quantities.len()));
        for ((account, instrument), net_tco2e) in &self.quantities {
            sha256.update(account.to_be_bytes());
            sha256.update(instrument);
            sha256.update(net_tco2e.to_be_bytes());
        }
        sha256.update(count(self.amounts.len()));
        for ((account, bank), net_fen) in &self.amounts {
            sha256.update(account.to_be_bytes());
            sha256.update(bank.to_be_bytes());
            sha256.update(net_fen.to_be_bytes());
        }
        sha256.finalize().into()
    }
}

/// Computes the hash of a bank's payment instructions for one day.
#[derive(Clone, Debug)]
pub struct PaymentsHasher(Sha256);

impl PaymentsHasher {
    /// Starts the hash of `lines` payment instructions.
    ///
    /// # Errors
    /// `Date` if `date` is not of the form `YYYY-MM-DD`.
    pub fn new(date: &str, bank_id: u32, lines: usize) -> Result<Self, FormatError> {
        let mut sha256 = Sha256::new();
        sha256.update(PAYMENTS_PREFIX);
        sha256.update(date_number(date)?.to_be_bytes());
        sha256.update(bank_id.to_be_bytes());
        sha256.update(count(lines));
        Ok(Self(sha256))
    }

    /// Adds an account with its net amount (receipts minus payments). Add accounts in ascending
    /// order.
    pub fn add(&mut self, account_id: u64, net_fen: i64) {
        self.0.update(account_id.to_be_bytes());
        self.0.update(net_fen.to_be_bytes());
    }

    /// Returns the SHA-256.
    #[must_use]
    pub fn finish(self) -> [u8; 32] {
        self.0.finalize().into()
    }
}

/// Converts `2021-12-16` to 20211216. The registry checks whether the date exists.
fn date_number(date: &str) -> Result<u32, FormatError> {
    let bad = || FormatError::Date(date.to_owned());
    let well_formed = date.len() == 10
        && date.bytes().enumerate().all(|(place, byte)| match place {
            4 | 7 => byte == b'-',
            _ => byte.is_ascii_digit(),
        });
    if !well_formed {
        return Err(bad());
    }
    date.replace('-', "").parse().map_err(|_| bad())
}

fn price_fen(trade: &Trade) -> Result<i64, FormatError> {
    let trade_number = trade.trade_number;
    parse_fen(&trade.price_yuan).map_err(|cause| FormatError::Price { trade_number, cause })
}

fn instrument_bytes(trade: &Trade) -> Result<[u8; 8], FormatError> {
    let mut bytes = [0; 8];
    let text = trade.instrument.as_bytes();
    bytes
        .get_mut(..text.len())
        .ok_or_else(|| FormatError::Instrument {
            trade_number: trade.trade_number,
            instrument: trade.instrument.clone(),
        })?
        .copy_from_slice(text);
    Ok(bytes)
}

/// Encodes a line count in 32 bits, which is enough for the accounts of any day.
fn count(lines: usize) -> [u8; 4] {
    u32::try_from(lines).unwrap_or(u32::MAX).to_be_bytes()
}

#[cfg(test)]
#[path = "formats_tests.rs"]
mod tests;
