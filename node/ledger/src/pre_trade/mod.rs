//! Pre-trade data for the exchange: what each account may sell and spend, a feed of those figures,
//! and reservations for open orders. `docs/integration/pre-trade.md` describes all three.

mod affected;
mod events;
mod feed;
mod fees;
pub(crate) mod messages;
mod reservations;
mod tables;
mod view;

pub use self::events::PreTradeEvent;
pub(crate) use self::tables::{PreTradeTables, record};
use crate::facts::Facts;
use crate::outflow::Purpose;
use crate::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity};
pub use feed::{FeedPosition, FeedUpdate, PreTradeFeed};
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

/// A command about the exchange's reservations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PreTradeCommand {
    /// Adds to an account's reservation. For money, the amount is the order's value without the
    /// trading fee.
    Reserve { date: Date, account: AccountId, asset: Asset },
    /// Releases reservations before they expire.
    Release { date: Date, scope: ReleaseScope },
}

impl PreTradeCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Reserve { .. } => Facts::ONE_PERSON.checked_by_rule(&[Purpose::Reservation]),
            Self::Release { .. } => Facts::ONE_PERSON,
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
