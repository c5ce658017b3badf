//! The events of the topic `holder`, and the subjects under which they are indexed.

use super::{Authority, DailyTotals, Restricted};
use crate::base::types::{AccountId, AccountKind, BankId, Date};
use crate::journal::{Subject, topic_events};
use crate::topics::compliance::ProvinceCode;

topic_events! {
    HolderEvent;

    /// An account was opened.
    AccountOpened = 1 {
        account: AccountId,
        /// Unified social credit code.
        uscc: String,
        /// Legal name.
        name: String,
        kind: AccountKind,
    }
    /// An account was restricted. The restriction's id is derived from this event's number.
    AccountRestricted = 28 {
        account: AccountId,
        by: Authority,
        scope: Restricted,
        reason: String,
        document: String,
    }
    /// A restriction was lifted.
    RestrictionLifted = 29 {
        account: AccountId,
        restriction: u64,
        document: String,
    }
    /// The daily limits for an account's representatives were set.
    LimitsSet = 35 {
        account: AccountId,
        /// The new limits, or `None` if the account's own limits were removed.
        limits: Option<DailyTotals>,
        document: String,
    }
    /// An account was closed.
    AccountClosed = 36 {
        account: AccountId,
        successor: Option<AccountId>,
        document: String,
    }
    /// The transfer in the previous event was entered in the public register of mergers,
    /// divisions and successions.
    Reorganised = 37 {
        reorganisation: u64,
        from: AccountId,
        to: AccountId,
        /// The province that made the decision.
        province: Option<ProvinceCode>,
        /// The account that is liable for the obligations of `from`.
        liable: Option<AccountId>,
    }
    /// Accounts were imported with their opening balances.
    AccountsLoaded = 2 {
        /// Number of the first account. The other accounts are numbered consecutively.
        first: AccountId,
        count: u32,
        /// SHA-256 over the accounts' records, see `docs/formats.md`.
        accounts_sha256: [u8; 32],
        /// Reference of the decision.
        document: String,
    }
    /// Allowances moved between an account's registered position and its trading position.
    HoldingMoved = 3 {}
    /// The name or credit code of an account's holder changed.
    AccountChanged = 26 {
        account: AccountId,
        /// The new credit code.
        uscc: String,
        /// The new name.
        name: String,
        /// The previous credit code. It is recorded here because, for an imported account, no
        /// earlier event states it.
        former_uscc: String,
        /// The previous name.
        former_name: String,
        /// Reference of the holder's new business licence.
        document: String,
    }
    /// A firm allowed a bank to see its emissions until a date, or withdrew that consent.
    ConsentSet = 85 {
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    }
}

impl HolderEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::AccountOpened { account, .. }
            | Self::AccountChanged { account, .. }
            | Self::AccountRestricted { account, .. }
            | Self::RestrictionLifted { account, .. }
            | Self::LimitsSet { account, .. }
            | Self::AccountClosed { account, .. } => vec![Subject::Account(account)],
            Self::Reorganised { from, to, .. } => {
                vec![Subject::Account(from), Subject::Account(to)]
            }
            Self::AccountsLoaded { first, count, .. } => vec![Subject::Accounts(first, count)],
            Self::HoldingMoved {} => Vec::new(),
            Self::ConsentSet { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Bank(bank)]
            }
        }
    }
}
