//! The events of accounts, their restrictions and their limits.

use crate::journal::event::topic_events;

topic_events! {
    /// An account was opened.
    1 AccountOpened (Holder, since 1, None, Alone) {
        account: u64, uscc: String, name: String, holder: HolderKind,
    }
    /// Accounts and their opening balances were imported from another system.
    2 AccountsLoaded (Holder, since 1, Fixed, Checker) {
        first: u64, count: u64, accounts_sha256: [u8; 32], document: String,
    }
    /// Allowances moved between the registered and trading parts of a holding.
    3 HoldingMoved (Holder, since 1, Fixed, Alone) {}
    /// An account holder's name or credit code changed.
    26 AccountChanged (Holder, since 6, None, Checker) {
        account: u64, uscc: String, name: String, former_uscc: String, former_name: String,
        document: String,
    }
    /// An account was restricted. The restriction's id is derived from this event's number.
    28 AccountRestricted (Holder, since 8, None, ByTopic) {
        account: u64, by: Authority, scope: RestrictionScope, reason: String, document: String,
    }
    /// A restriction was lifted.
    29 RestrictionLifted (Holder, since 8, None, ByTopic) {
        account: u64, restriction: u64, document: String,
    }
    /// An account's daily limits were set or removed.
    35 LimitsSet (Holder, since 8, None, Checker) {
        account: u64, limits: Option<DailyLimits>, document: String,
    }
    /// An account was closed.
    36 AccountClosed (Holder, since 8, None, Checker) {
        account: u64, successor: Option<u64>, document: String,
    }
    /// The merger, division or succession in the previous event was entered in the public register.
    37 Reorganised (Holder, since 8, None, Checker) {
        reorganisation: u64, giver: u64, receiver: u64, province: Option<u8>, liable: Option<u64>,
    }
    /// A firm allowed a bank to see its obligations until a date, or withdrew that consent.
    85 ConsentSet (Holder, since 9, None, Alone) { account: u64, bank: u64, until: Option<Date>, }
}
