//! Newtypes for the market's quantities and identifiers. All numbers are integers, so sums are
//! exact.

use std::fmt;

/// Number of an account, assigned in order from 1 and never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AccountId(pub u32);

/// The three-digit interbank code of a settlement bank, 100 to 999.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BankId(pub u16);

/// Whole tonnes of CO2 equivalent; never negative in a position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Quantity(pub i64);

/// Money in fen (0.01 yuan).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fen(pub i64);

/// Price in fen per tonne; the tick is 1 fen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Price(pub i64);

/// A time in milliseconds since 1970-01-01 UTC. The ledger has no clock, and takes the time from
/// the timestamps that leaders put in the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LedgerTime(pub i64);

/// The exchange's number of a trade, unique per day, greater than 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TradeNumber(pub u64);

/// Number of a proposal, assigned in order from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProposalId(pub u64);

/// Number of a pledge, assigned in order from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PledgeId(pub u64);

/// Number of a freeze, assigned in order from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FreezeId(pub u64);

/// Number of a repo, assigned in order from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RepoId(pub u64);

/// Number of a personal account, assigned in order from 1 across all platforms. These numbers are
/// unrelated to [`crate::AccountId`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct InclusiveAccountId(pub u32);

/// Number of a voucher, assigned in order from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct VoucherId(pub u32);

/// Number of an inclusive platform, assigned in order from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PlatformId(pub u16);

/// A calendar day as the decimal number YYYYMMDD; always a real Gregorian date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Date(u32);

/// The code of a tradable instrument, which includes its vintage.
///
/// `CEA-2020` is an allowance of the compliance period that ends in 2020, and `CCER` is a certified
/// emission reduction. Codes are ordered by their text.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InstrumentCode([u8; 8]);

/// How a trade was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TradeKind {
    /// A listed trade (挂牌): by default less than 100,000 t, within 10 % of the previous close.
    Listed,
    /// A block trade (大宗): by default at least 100,000 t, within 30 % of the previous close.
    Block,
    /// A one-way auction trade (单向竞价), within the limits of its notice.
    Auction,
}

/// Kind of an account's holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AccountKind {
    /// A key emitter (重点排放单位): a firm that must surrender allowances for its emissions.
    Emitter,
    /// An institution that trades allowances but has no obligation to surrender them.
    Institution,
    /// A provincial authority, which allocates allowances to firms from this account.
    Province,
    /// A natural person, identified by a number that the registry assigned in the format of a
    /// credit code.
    Person,
}

/// The two positions that a holder moves allowances between (划转).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FreePosition {
    /// Available in the registry account (登记可用).
    Registered,
    /// Available for trading (交易可用).
    Trading,
}

/// One trade as the exchange reports it. Quantity and price arrive unchecked, and the settlement
/// rules reject values that are not positive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trade {
    /// The exchange's trade number, unique per day.
    pub number: TradeNumber,
    /// The trading method: listed, block or auction.
    pub kind: TradeKind,
    /// The traded instrument.
    pub instrument: InstrumentCode,
    /// The account that receives the allowances and pays.
    pub buyer: AccountId,
    /// The account that delivers the allowances and is paid.
    pub seller: AccountId,
    /// The bank from which the buyer pays.
    pub buyer_bank: BankId,
    /// The bank at which the seller is paid.
    pub seller_bank: BankId,
    /// The quantity, in tonnes.
    pub quantity: Quantity,
    /// The price, in fen per tonne.
    pub price: Price,
    /// The time at which the exchange matched the trade, in milliseconds since 1970-01-01 UTC.
    pub traded_at: LedgerTime,
}

/// The settlement status of a trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TradeStatus {
    /// Received and valid, not yet delivered.
    Accepted,
    /// The allowances and the money have both been delivered. This status never changes.
    Delivered,
    /// Could not be delivered, and is waiting for a top-up.
    Held(HeldReason),
    /// Still held after the top-up deadline, and permanently failed.
    Failed(HeldReason),
    /// Voided by an amendment while the clearing was disputed.
    Voided,
    /// Delivered after the settlement risk reserve paid the buyer's shortfall. This status never
    /// changes.
    Covered,
}

/// The reason why a trade could not be delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HeldReason {
    /// The seller's trading position is too small.
    GoodsShort,
    /// The buyer's available cash at the named bank is too small.
    CashShort,
    /// A court froze one of the two accounts, or the allowances.
    AccountFrozen,
    /// The allowances that the seller needs are pledged.
    Pledged,
}

/// State of a settlement day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DayState {
    /// The day accepts trades.
    Open,
    /// The manifest matched the trades that were received.
    Closed,
    /// The net obligations have been computed.
    Cleared,
    /// The exchange's clearing hash differs from the registry's. The trades must be amended and a
    /// new manifest sent.
    Disputed,
    /// The exchange confirmed the clearing, so delivery can run.
    Confirmed,
    /// Delivery has been attempted for every trade.
    Delivered,
    /// Settlement is complete. The day's trades and their statuses cannot change.
    Final,
    /// Two registry officers suspended the day.
    Suspended,
}

macro_rules! checked_sums {
    ($($name:ident),+) => {$(
        impl $name {
            /// Returns the sum, or `None` on overflow.
            #[must_use]
            pub fn checked_add(self, other: Self) -> Option<Self> {
                self.0.checked_add(other.0).map(Self)
            }

            /// Returns the difference, or `None` on overflow.
            #[must_use]
            pub fn checked_sub(self, other: Self) -> Option<Self> {
                self.0.checked_sub(other.0).map(Self)
            }
        }
    )+};
}

checked_sums!(Quantity, Fen);

impl TradeStatus {
    /// Returns whether the trade has been delivered, whether the buyer paid with its own money or
    /// the reserve paid for it.
    #[must_use]
    pub fn is_settled(self) -> bool {
        matches!(self, Self::Delivered | Self::Covered)
    }
}

impl Trade {
    /// Returns price times quantity, exact in fen, or `None` on overflow.
    #[must_use]
    pub fn amount(&self) -> Option<Fen> {
        self.price.0.checked_mul(self.quantity.0).map(Fen)
    }
}

impl Date {
    /// Returns the date if it is a valid Gregorian date in the years 1990 to 2199.
    #[must_use]
    pub fn from_ymd(year: u32, month: u32, day: u32) -> Option<Self> {
        let in_year = time::Month::try_from(u8::try_from(month).ok()?).ok()?;
        let days = in_year.length(i32::try_from(year).ok()?);
        if !(1990..=2199).contains(&year) || !(1..=days.into()).contains(&day) {
            return None;
        }
        Some(Self(
            year.checked_mul(10_000)?.checked_add(month.checked_mul(100)?)?.checked_add(day)?,
        ))
    }

    /// Parses exactly `YYYY-MM-DD` in ASCII digits.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let bytes = text.as_bytes();
        if bytes.len() != 10 || bytes[4] != b'-' || bytes[7] != b'-' {
            return None;
        }
        let number = |range: std::ops::Range<usize>| -> Option<u32> {
            let digits = bytes.get(range)?;
            if !digits.iter().all(u8::is_ascii_digit) {
                return None;
            }
            std::str::from_utf8(digits).ok()?.parse().ok()
        };
        Self::from_ymd(number(0..4)?, number(5..7)?, number(8..10)?)
    }

    /// Returns 31 December of `year`, which is clamped to the range 1990 to 2199.
    pub(crate) fn last_of_year(year: u16) -> Self {
        Self(u32::from(year.clamp(1990, 2199)).saturating_mul(10_000).saturating_add(1231))
    }

    /// Returns the date as the decimal number YYYYMMDD.
    #[must_use]
    pub fn yyyymmdd(self) -> u32 {
        self.0
    }

    /// Converts the decimal number YYYYMMDD to a date, if it is valid.
    #[must_use]
    pub fn from_yyyymmdd(number: u32) -> Option<Self> {
        Self::from_ymd(number / 10_000, number / 100 % 100, number % 100)
    }
}

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}-{:02}", self.0 / 10_000, self.0 / 100 % 100, self.0 % 100)
    }
}

impl InstrumentCode {
    /// Certified voluntary emission reductions, which are used as offsets.
    pub const CCER: Self = Self(*b"CCER\0\0\0\0");

    /// Returns the shorter code that the exchange publishes. It is `CEA` for the vintages 2019 and
    /// 2020, which are one instrument. Later vintages add the year's last two digits, as in
    /// `CEA21`.
    #[must_use]
    pub fn published(&self) -> String {
        match self.vintage() {
            None => self.to_string(),
            Some(..=2020) => "CEA".to_owned(),
            Some(vintage) => format!("CEA{}", vintage % 100),
        }
    }

    /// Parses `CCER`, or `CEA-` followed by a year from 2019 to 2099.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let well_formed = match text.strip_prefix("CEA-") {
            Some(year) => {
                year.len() == 4
                    && year.bytes().all(|b| b.is_ascii_digit())
                    && ("2019"..="2099").contains(&year)
            }
            None => text == "CCER",
        };
        if !well_formed {
            return None;
        }
        let mut bytes = [0; 8];
        bytes.get_mut(..text.len())?.copy_from_slice(text.as_bytes());
        Some(Self(bytes))
    }

    /// Returns the code as eight bytes, padded with zeros.
    #[must_use]
    pub fn to_bytes(self) -> [u8; 8] {
        self.0
    }

    /// Returns the code as text, e.g. `CEA-2020`.
    #[must_use]
    pub fn as_str(&self) -> &str {
        let end = self.0.iter().position(|b| *b == 0).unwrap_or(self.0.len());
        // Cannot fail: every code is ASCII.
        std::str::from_utf8(&self.0[..end]).unwrap_or_default()
    }
}

impl fmt::Display for InstrumentCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for InstrumentCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
