//! The events of the topic `pre_trade`, and the subjects under which they are indexed.

use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity};
use crate::journal::{Subject, topic_events};

topic_events! {
    PreTradeEvent;

    /// The exchange reserved more of an account's tradable allowances for orders.
    AllowancesReserved = 192 {
        date: Date,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    }
    /// The exchange reserved more of an account's available money for orders.
    MoneyReserved = 193 {
        date: Date,
        account: AccountId,
        bank: BankId,
        /// The value of the orders, without the trading fee.
        amount: Fen,
    }
    /// A reservation of allowances was reduced by `quantity`.
    ReservedAllowancesReleased = 194 {
        date: Date,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    }
    /// A reservation of money was reduced by `amount`.
    ReservedMoneyReleased = 195 {
        date: Date,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    }
    /// All reservations of these accounts ended.
    ReservationsEnded = 196 {
        date: Date,
        /// True if the day's delivery ended, and false if the reservations were released.
        expired: bool,
        /// At most 1,000 accounts, in order. Further accounts follow in further events.
        accounts: Vec<AccountId>,
    }
    /// Names the order for which the previous event reserved or released an asset.
    OrderNamed = 232 {
        account: AccountId,
        order: String,
    }
    /// The proceeds of fully reserved sales in the chunk that was just accepted can back orders.
    ProceedsExpected = 233 {
        date: Date,
        account: AccountId,
        bank: BankId,
        /// The proceeds after the trading fee.
        amount: Fen,
    }
}

impl PreTradeEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::AllowancesReserved { account, .. }
            | Self::OrderNamed { account, .. }
            | Self::ProceedsExpected { account, .. }
            | Self::MoneyReserved { account, .. }
            | Self::ReservedAllowancesReleased { account, .. }
            | Self::ReservedMoneyReleased { account, .. } => vec![Subject::Account(account)],
            // This event is not indexed under its accounts, because each holder would see which
            // other accounts had orders.
            Self::ReservationsEnded { date, .. } => vec![Subject::Day(date)],
        }
    }
}
