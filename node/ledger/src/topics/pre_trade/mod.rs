//! Pre-trade data for the exchange: what each account may sell and spend, a feed of those figures,
//! and reservations for open orders. `docs/integration/pre-trade.md` describes all three.

mod affected;
mod events;
mod feed;
mod fees;
pub(crate) mod messages;
mod orders;
mod proceeds;
mod reservations;
mod tables;
mod view;

pub use self::events::PreTradeEvent;
pub(crate) use self::tables::{PreTradeTables, record};
use crate::base::correction::Correction;
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity};
use crate::facts::Facts;
use crate::topics::outflow::Purpose;
pub use feed::{FeedPosition, FeedUpdate, PreTradeFeed};
pub use orders::{ORDERS_PER_ACCOUNT_LIMIT, OrderReservation};
pub use view::{
    InstrumentLimits, PreTradeAccount, PreTradeMarket, SellableAllowances, SpendableMoney,
};

/// A quantity of tradable allowances or an amount of available money. These are the two assets that
/// delivering a trade uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asset {
    TradingAllowances(InstrumentCode, Quantity),
    Money(BankId, Fen),
}

impl Asset {
    /// Returns the number of tonnes or fen.
    fn size(self) -> i64 {
        match self {
            Self::TradingAllowances(_, Quantity(size)) | Self::Money(_, Fen(size)) => size,
        }
    }

    /// Returns another number of tonnes of the same instrument, or of fen at the same bank.
    fn with_size(self, size: i64) -> Self {
        match self {
            Self::TradingAllowances(instrument, _) => {
                Self::TradingAllowances(instrument, Quantity(size))
            }
            Self::Money(bank, _) => Self::Money(bank, Fen(size)),
        }
    }

    fn is_same_kind(self, other: Self) -> bool {
        self.with_size(0) == other.with_size(0)
    }
}

/// A command about the exchange's reservations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PreTradeCommand {
    /// Adds to an account's reservation. For money, the amount is the order's value without the
    /// trading fee.
    Reserve { date: Date, account: AccountId, asset: Asset },
    /// Releases reservations before they expire.
    Release { date: Date, scope: ReleaseScope },
    /// Reserves like `Reserve`, under the exchange's id for the order.
    ReserveOrder { date: Date, account: AccountId, order: String, asset: Asset },
    /// Releases a part of one order's reservation, or all of it if `part` is `None`.
    ReleaseOrder { date: Date, account: AccountId, order: String, part: Option<Asset> },
}

impl PreTradeCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Reserve { .. } | Self::ReserveOrder { .. } => {
                Facts::ONE_PERSON.checked_by_rule(&[Purpose::Reservation])
            }
            Self::Release { .. } | Self::ReleaseOrder { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Reserve { .. }
            | Self::ReserveOrder { .. }
            | Self::Release { .. }
            | Self::ReleaseOrder { .. } => Correction::MovesNoValue,
        }
    }
}

/// The reservations that a release applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReleaseScope {
    /// A part of one reservation, or the whole reservation.
    Part(AccountId, Asset),
    /// Every reservation of one account.
    Account(AccountId),
    /// Every reservation of every account.
    AllAccounts,
}
