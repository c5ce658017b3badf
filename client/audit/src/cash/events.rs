//! The events of banks, payments, fees and the reserve.

use crate::journal::event::topic_events;

topic_events! {
    /// A settlement bank was admitted.
    4 BankOpened (Cash, since 1, None, Alone) { bank: u64, name: String, }
    /// A deposit was booked.
    5 Deposited (General, since 1, Fixed, Alone) {}
    /// A withdrawal was requested, and its money was set aside.
    60 WithdrawalRequested (Cash, since 1, Fixed, Alone) { withdrawal: u64, }
    /// The bank paid out a withdrawal.
    61 WithdrawalConfirmed (Cash, since 1, Fixed, Alone) { withdrawal: u64, }
    /// The bank rejected a withdrawal.
    62 WithdrawalRejected (Cash, since 1, Fixed, Alone) { withdrawal: u64, reason: String, }
    /// An account paid a fee.
    63 FeeCharged (Cash, since 1, Fixed, Alone) { document: String, }
    /// Money with no known owner was booked to the suspense account.
    64 SuspenseDeposited (General, since 1, Fixed, Alone) { reference: String, }
    /// Money in suspense was credited to its owner.
    65 SuspenseAllocated (General, since 1, Fixed, Alone) { document: String, }
    /// Money in suspense was returned to its sender.
    66 SuspenseReturned (General, since 1, Fixed, Alone) { document: String, }
    /// Money was paid into the settlement risk reserve.
    67 ReserveFunded (General, since 1, Fixed, Alone) { document: String, }
    /// An account repaid money that it owed the reserve.
    69 ReserveRepaid (Cash, since 1, Fixed, Alone) { claim_fen: i64, }
    /// A bank's balance was reported.
    70 BalanceReported (Cash, since 1, None, Alone) { bank: u64, as_of: Date, balance_fen: i64, }
    /// The bank's reference for the payment in the previous event.
    71 PaymentReferenced (Cash, since 1, None, Alone) { bank: u64, reference: String, }
    /// The bank's own date and account for the payment that this log entry has just booked.
    228 PaymentDated (Cash, since 16, None, Alone) {
        bank: u64, date: Date, account: String, amount_fen: i64,
    }
    /// A bank's settlement account was registered or replaced.
    246 SettlementAccountSet (Cash, since 17, None, Alone) { bank: u64, account: String, }
    /// A bank confirmed its payment for a day's delivery (trade 0), or for a held trade.
    252 InstructionConfirmed (Cash, since 17, None, Alone) {
        bank: u64, date: Date, trade: u64, fen: i64, reference: String, bank_date: Date,
    }
    /// A bank found the payment that `event` booked by hand in its statement, under `reference`.
    253 PaymentMatched (Cash, since 17, None, Alone) {
        bank: u64, event: u64, account: u64, fen: i64, booked_reference: String, reference: String,
        bank_date: Date,
    }
    /// The registry's own money was paid out of the market.
    76 PaidOut (General, since 9, Fixed, Checker) { document: String, }
    /// An account paid the fees for its trades up to and including the day `through`.
    77 TradingFeesCharged (Cash, since 9, Fixed, Alone) { account: u64, through: Date, fen: i64, }
    /// A withdrawal is open again, because the previous event reversed its confirmation.
    229 WithdrawalReopened (Corrections, since 16, None, Alone) {
        withdrawal: u64, account: u64, bank: u64,
    }
    /// A reversal added an amount, which may be negative, to an account's next trading fees.
    230 TradingFeesAdjusted (Corrections, since 16, None, Alone) { account: u64, fen: i64, }
}
