//! Double entry: every change of goods or money is a list of postings that sum
//! to zero, per instrument and per bank.

use crate::stored::{stored_enum, stored_numbers};
use crate::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};

/// A part of what an account holds of one instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Position {
    /// 登记可用
    Registered,
    /// 交易可用
    Trading,
    /// Bought today.
    PendingIn,
    /// Pledged to a bank.
    Pledged,
    /// Frozen by a court.
    Frozen,
    /// Awaits the approval of a surrender or a cancellation.
    PendingOut,
}

stored_numbers!(Position, "position":
    Registered = 1, Trading = 2, PendingIn = 3, Pledged = 4, Frozen = 5, PendingOut = 6);

/// A control account of an instrument: where its tonnes come from and go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GoodsControl {
    /// Created; what was issued is posted here as less than nothing.
    Issued,
    /// Met obligations.
    Surrendered,
    /// Given up voluntarily.
    Cancelled,
    /// Turned into a later vintage.
    CarriedOut,
    /// Taken back by allocation.
    Recalled,
}

stored_numbers!(GoodsControl, "goods control account":
    Issued = 1, Surrendered = 10, Cancelled = 11, CarriedOut = 12, Recalled = 13);

/// A part of an account's money at one bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CashPosition {
    /// Can pay for purchases.
    Available,
    /// Withdrawal asked.
    PendingOut,
}

stored_numbers!(CashPosition, "cash position": Available = 1, PendingOut = 2);

/// A control account at a bank: where money is, comes from and goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CashControl {
    /// Paid in from outside the market, as less than nothing.
    Deposited,
    /// Received from the other settlement banks, as less than nothing; over all
    /// banks these sum to zero.
    Interbank,
    /// Fees that accounts paid.
    Fees,
    /// The settlement risk reserve (结算风险准备金).
    Reserve,
    /// Arrived without an owner who is known.
    Suspense,
    /// Paid out of the market.
    Withdrawn,
    /// What sales of pledged tonnes have brought the bank as their pledgee.
    Proceeds,
}

stored_numbers!(CashControl, "cash control account":
    Deposited = 1, Interbank = 2, Fees = 3, Reserve = 4, Suspense = 5, Withdrawn = 6,
    Proceeds = 7);

stored_enum! {
    /// One line of an event: more, or with a minus less, of something somewhere.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Posting ("posting") {
        /// Tonnes in an account.
        Goods = 1 {
            account: AccountId,
            instrument: InstrumentCode,
            position: Position,
            /// How many more.
            quantity: Quantity,
        }
        /// Tonnes in a control account.
        GoodsControl = 2 {
            instrument: InstrumentCode,
            control: GoodsControl,
            /// How many more.
            quantity: Quantity,
        }
        /// Money of an account.
        Cash = 3 {
            account: AccountId,
            bank: BankId,
            /// In which part.
            position: CashPosition,
            /// How much more.
            amount: Fen,
        }
        /// Money in a control account.
        CashControl = 4 {
            /// At which bank.
            bank: BankId,
            control: CashControl,
            /// How much more.
            amount: Fen,
        }
    }
}
