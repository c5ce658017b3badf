//! Double-entry postings. Every change of allowances or money is a list of postings that sum to
//! zero per instrument and per bank.

use crate::base::encoding::stored::{stored_enum, stored_numbers};
use crate::base::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};

/// One part of an account's holding of an instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Position {
    /// Available in the registry account (登记可用).
    Registered,
    /// Available for trading (交易可用).
    Trading,
    /// Bought today, and tradable when the next settlement day opens.
    PendingIn,
    /// Pledged to a bank.
    Pledged,
    /// Frozen by a court.
    Frozen,
    /// Reserved for a pending surrender or carry-over, or locked for a clearing house.
    PendingOut,
}

stored_numbers!(Position, "position":
    Registered = 1, Trading = 2, PendingIn = 3, Pledged = 4, Frozen = 5, PendingOut = 6);

/// A control account of an instrument. Issued allowances are posted from such an account, and
/// retired allowances are posted to one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GoodsControl {
    /// The source of issued allowances. An issuance is posted here as a negative quantity.
    Issued,
    /// Surrendered for compliance obligations.
    Surrendered,
    /// Cancelled voluntarily.
    Cancelled,
    /// Carried over into a later vintage.
    CarriedOut,
    /// Recalled from an allocation.
    Recalled,
}

stored_numbers!(GoodsControl, "goods control account":
    Issued = 1, Surrendered = 10, Cancelled = 11, CarriedOut = 12, Recalled = 13);

/// One part of an account's cash balance at a bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CashPosition {
    /// Available for purchases and withdrawals.
    Available,
    /// Reserved for a withdrawal, frozen by a court, or locked as security.
    PendingOut,
}

stored_numbers!(CashPosition, "cash position": Available = 1, PendingOut = 2);

/// A control account at a bank. It counts money that entered or left the bank, or holds money that
/// belongs to no account holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CashControl {
    /// The source of money from outside the market. A deposit is posted here as a negative amount.
    Deposited,
    /// Money received from the other settlement banks, posted as a negative amount. The sum over
    /// all banks is zero.
    Interbank,
    /// Fees that accounts paid.
    Fees,
    /// The settlement risk reserve (结算风险准备金).
    Reserve,
    /// Money received whose owner is unknown.
    Suspense,
    /// Paid out of the market.
    Withdrawn,
    /// The proceeds that the bank has received as pledgee from sales of collateral.
    Proceeds,
}

stored_numbers!(CashControl, "cash control account":
    Deposited = 1, Interbank = 2, Fees = 3, Reserve = 4, Suspense = 5, Withdrawn = 6,
    Proceeds = 7);

stored_enum! {
    /// One line of an event: a signed change of one balance.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Posting ("posting") {
        /// A change of an account's allowances.
        Goods = 1 {
            account: AccountId,
            instrument: InstrumentCode,
            position: Position,
            /// The change in quantity. Negative for a decrease.
            quantity: Quantity,
        }
        /// A change of an instrument's control account.
        GoodsControl = 2 {
            instrument: InstrumentCode,
            control: GoodsControl,
            /// The change in quantity. Negative for a decrease.
            quantity: Quantity,
        }
        /// A change of an account's cash.
        Cash = 3 {
            account: AccountId,
            bank: BankId,
            /// The part of the balance that changes.
            position: CashPosition,
            /// The change in amount. Negative for a decrease.
            amount: Fen,
        }
        /// A change of a bank's control account.
        CashControl = 4 {
            /// The bank that has the control account.
            bank: BankId,
            control: CashControl,
            /// The change in amount. Negative for a decrease.
            amount: Fen,
        }
    }
}
