//! The events of courts' freezes.

use crate::journal::event::topic_events;

topic_events! {
    /// A court freeze was imposed.
    57 Frozen (Freeze, since 1, Derived, Checker) {
        freeze: u64, target: FreezeTarget, account: u64, court: String, document: String,
        stayed: Vec<PledgeParties>,
    }
    /// A court lifted its freeze.
    58 FreezeLifted (Freeze, since 1, Derived, Checker) {
        freeze: u64, account: u64, document: String, stayed: Vec<PledgeParties>,
    }
    /// Frozen allowances were transferred on a court's order.
    100 FreezeExecuted (Freeze, since 1, Derived, Checker) {
        freeze: u64, account: u64, document: String, document_sha256: [u8; 32],
    }
    /// A freeze's expiry date was set. The document is empty if the original freeze order states
    /// the date.
    180 FreezeExpirySet (Freeze, since 13, None, Depends) {
        freeze: u64, account: u64, expires_on: Date, document: String,
    }
    /// A freeze was queued for allowances or money that other freezes hold.
    181 FreezeQueued (Freeze, since 13, None, Alone) {
        freeze: u64, account: u64, tonnes: i64, fen: i64,
    }
    /// A queued freeze took allowances or money that another freeze released.
    182 FreezeAdvanced (Freeze, since 13, Derived, Alone) { freeze: u64, account: u64, }
    /// A freeze ended because its expiry date passed.
    183 FreezeExpired (Freeze, since 13, Derived, Alone) {
        freeze: u64, account: u64, stayed: Vec<PledgeParties>,
    }
    /// Frozen money left the market on a court's order.
    184 FrozenMoneyPaid (Freeze, since 13, Derived, Checker) {
        freeze: u64, account: u64, payee: String, document: String, document_sha256: [u8; 32],
    }
    /// The bank must not pay an open withdrawal, because the account is frozen.
    185 WithdrawalHeld (Freeze, since 13, None, Alone) { withdrawal: u64, account: u64, bank: u64, }
    /// The bank can pay a withdrawal again, because the account is no longer frozen.
    186 WithdrawalResumed (Freeze, since 13, None, Alone) {
        withdrawal: u64, account: u64, bank: u64,
    }
}
