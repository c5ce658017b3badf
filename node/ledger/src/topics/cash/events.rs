//! The events of the topic `cash`, and the subjects under which they are indexed.

use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity, TradeNumber};
use crate::journal::{Subject, topic_events};

topic_events! {
    CashEvent;

    /// A settlement bank was admitted.
    BankOpened = 4 {
        bank: BankId,
        name: String,
    }
    /// Money was deposited into an account.
    Deposited = 5 {}
    /// A withdrawal was requested, and its money is reserved.
    WithdrawalRequested = 60 {
        withdrawal: u64,
    }
    /// The bank paid out a withdrawal.
    WithdrawalConfirmed = 61 {
        withdrawal: u64,
    }
    /// The bank refused a withdrawal. The money is available again.
    WithdrawalRejected = 62 {
        withdrawal: u64,
        reason: String,
    }
    /// An account paid a fee.
    FeeCharged = 63 {
        /// Reference of the tariff or the bill.
        document: String,
    }
    /// Money whose owner is unknown was booked into suspense.
    SuspenseDeposited = 64 {
        /// The bank's description of the payment.
        reference: String,
    }
    /// Money in suspense was allocated to its owner.
    SuspenseAllocated = 65 {
        /// Reference of the document that identifies the money's owner.
        document: String,
    }
    /// Money in suspense was returned to its sender.
    SuspenseReturned = 66 {
        /// Reference of the decision.
        document: String,
    }
    /// Money was added to the settlement risk reserve.
    ReserveFunded = 67 {
        /// Reference of the decision.
        document: String,
    }
    /// The reserve paid a buyer's shortfall, and the trade was delivered.
    ReserveUsed = 68 {
        date: Date,
        /// The trade that was delivered. The event omits the trade's own postings, because they
        /// can be derived from the trade.
        trade: TradeNumber,
        /// The buyer's total debt to the reserve at this bank, including this payment.
        claim: Fen,
        /// Reference of the decision.
        document: String,
    }
    /// An account repaid all or part of its debt to the reserve.
    ReserveRepaid = 69 {
        /// The remaining debt at this bank.
        claim: Fen,
    }
    /// A bank reported its balance.
    BalanceReported = 70 {
        bank: BankId,
        /// The date of the balance. The bank held this amount at the end of that day.
        as_of: Date,
        balance: Fen,
    }
    /// Records the bank's reference for the payment in the previous event.
    PaymentReferenced = 71 {
        bank: BankId,
        /// The normalized reference.
        reference: String,
    }
    /// Fees or the reserve's money were paid out of the market.
    PaidOut = 76 {
        document: String,
    }
    /// An account paid the trading fees for all days up to and including `through`.
    TradingFeesCharged = 77 {
        account: AccountId,
        through: Date,
        fee: Fen,
    }
    /// The reserve paid for a buyer's trade, and the purchased allowances were locked as
    /// security for that debt.
    CoverSecured = 172 {
        date: Date,
        trade: TradeNumber,
        account: AccountId,
        bank: BankId,
        repay_by: Date,
    }
    /// A debt to the reserve was repaid, and the allowances that secured it were unlocked.
    SecurityReleased = 173 {
        account: AccountId,
        bank: BankId,
    }
    /// The allowances that secured an overdue debt were seized and moved to the reserve's
    /// account.
    SecurityTaken = 174 {
        account: AccountId,
        bank: BankId,
        /// The remaining debt.
        claim: Fen,
        document: String,
    }
    /// The reserve lent allowances to a seller, and the seller's proceeds from them were locked
    /// as security.
    ProceedsLocked = 188 {
        date: Date,
        trade: TradeNumber,
        account: AccountId,
        bank: BankId,
        instrument: InstrumentCode,
        repay_by: Date,
    }
    /// A debt of allowances was settled, and the proceeds that secured it were unlocked.
    ProceedsUnlocked = 189 {
        account: AccountId,
        bank: BankId,
        instrument: InstrumentCode,
    }
    /// The reserve seized a seller's locked proceeds, because the seller had not returned
    /// borrowed allowances in time.
    LockedProceedsTaken = 190 {
        account: AccountId,
        bank: BankId,
        instrument: InstrumentCode,
        /// The remaining debt.
        owed: Quantity,
        document: String,
    }
    /// Records the bank's own date and account for the payment that this log entry has just booked.
    PaymentDated = 228 {
        bank: BankId,
        date: Date,
        /// The number of the settlement account, or an empty text.
        account: String,
        /// The payment's effect on the bank's balance.
        amount: Fen,
    }
    /// A bank's settlement account was registered or replaced.
    SettlementAccountSet = 246 {
        bank: BankId,
        account: String,
    }
    /// A bank confirmed a payment between banks, or corrected its confirmation.
    InstructionConfirmed = 252 {
        bank: BankId,
        /// The settlement day.
        date: Date,
        /// The held trade that the payment is for, or 0 for the day's delivery.
        trade: TradeNumber,
        /// Negative if the bank paid.
        amount: Fen,
        reference: String,
        bank_date: Date,
    }
    /// A bank found a payment that was booked by hand in its statement.
    PaymentMatched = 253 {
        bank: BankId,
        /// The event that booked the payment.
        event: u64,
        /// 0 for suspense and the reserve.
        account: AccountId,
        amount: Fen,
        booked_reference: String,
        /// The reference in the statement.
        reference: String,
        bank_date: Date,
    }
    /// A withdrawal is open again, because the previous event reversed its confirmation.
    WithdrawalReopened = 229 {
        withdrawal: u64,
        account: AccountId,
        bank: BankId,
    }
    /// A reversal changed the trading fees that an account owes for days that were already charged.
    TradingFeesAdjusted = 230 {
        account: AccountId,
        /// The amount that is added to the next charge. It is negative for a reversed trade.
        amount: Fen,
    }
}

impl CashEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::ProceedsLocked { account, .. }
            | Self::ProceedsUnlocked { account, .. }
            | Self::LockedProceedsTaken { account, .. }
            | Self::TradingFeesCharged { account, .. }
            | Self::TradingFeesAdjusted { account, .. }
            | Self::CoverSecured { account, .. }
            | Self::SecurityReleased { account, .. }
            | Self::SecurityTaken { account, .. } => vec![Subject::Account(account)],
            Self::BankOpened { bank, .. }
            | Self::BalanceReported { bank, .. }
            | Self::PaymentDated { bank, .. }
            | Self::SettlementAccountSet { bank, .. }
            | Self::InstructionConfirmed { bank, .. }
            | Self::PaymentMatched { bank, .. }
            | Self::PaymentReferenced { bank, .. } => vec![Subject::Bank(bank)],
            Self::Deposited {}
            | Self::WithdrawalRequested { .. }
            | Self::WithdrawalConfirmed { .. }
            | Self::WithdrawalRejected { .. }
            | Self::FeeCharged { .. }
            | Self::SuspenseDeposited { .. }
            | Self::SuspenseAllocated { .. }
            | Self::SuspenseReturned { .. }
            | Self::ReserveFunded { .. }
            | Self::ReserveRepaid { .. }
            | Self::PaidOut { .. } => Vec::new(),
            Self::WithdrawalReopened { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Bank(bank)]
            }
            Self::ReserveUsed { date, .. } => vec![Subject::Day(date)],
        }
    }
}
