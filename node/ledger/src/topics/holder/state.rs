//! The stored restrictions, daily limits and closure of an account.

use std::collections::BTreeMap;

use super::record;
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::types::{AccountId, Date, Fen, LedgerTime, Quantity};
use crate::ledger::Ledger;
use crate::store::{Removable, Table};

/// The body that imposes a restriction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Authority {
    Registry,
    Exchange,
}

/// The scope of a restriction: the operations that it blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restricted {
    Trading,
    /// The account may not transfer allowances, pledge them or lock them.
    Units,
    /// Blocks outflows of money.
    Cash,
    All,
}

/// A restriction that has not been lifted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restriction {
    /// The id, which is derived from the event that imposed the restriction.
    pub number: u64,
    pub by: Authority,
    pub scope: Restricted,
    pub reason: String,
    pub document: String,
    pub imposed_at: LedgerTime,
}

/// A quantity of allowances and an amount of money for one calendar day in Beijing. It represents
/// either an account's daily limits or how much of them has been used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DailyTotals {
    pub quantity: Quantity,
    pub amount: Fen,
}

/// The closure of an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Closure {
    pub successor: Option<AccountId>,
    pub document: String,
    pub closed_at: LedgerTime,
}

/// An account's restrictions, daily limits and closure. No record is stored for an account that is
/// open and has neither restrictions nor limits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Holder {
    /// The active restrictions, in order of number.
    pub restrictions: Vec<Restriction>,
    /// How much the account's representatives may commit per day, in total, without a checker.
    pub limits: Option<DailyTotals>,
    /// The last day on which a representative committed assets without a checker, and the totals
    /// committed on that day. This is tracked only while the account has limits.
    pub used: Option<(Date, DailyTotals)>,
    pub closure: Option<Closure>,
}

stored_numbers!(Authority, "authority": Registry = 1, Exchange = 2);
stored_numbers!(Restricted, "restriction": Trading = 1, Units = 2, Cash = 3, All = 4);
stored_struct!(Restriction: number, by, scope, reason, document, imposed_at);
stored_struct!(DailyTotals: quantity, amount);
stored_struct!(Closure: successor, document, closed_at);
stored_struct!(Holder: restrictions, limits, used, closure);

impl Restricted {
    pub(super) fn covers(self, scope: Self) -> bool {
        self == Self::All || self == scope
    }
}

impl Holder {
    /// Returns how much the account's representatives committed without a checker on `day`.
    #[must_use]
    pub fn used_on(&self, day: Date) -> DailyTotals {
        self.used.filter(|(date, _)| *date == day).map(|(_, used)| used).unwrap_or_default()
    }

    /// Returns the time from which the account may not trade, if it is closed or restricted from
    /// trading. Trades made at or after that time are rejected.
    fn barred_from(&self) -> Option<LedgerTime> {
        let of_trading = self.restrictions.iter().filter(|it| it.scope.covers(Restricted::Trading));
        let closed = self.closure.as_ref().map(|_| LedgerTime(i64::MIN));
        closed.or_else(|| of_trading.map(|restriction| restriction.imposed_at).min())
    }
}

/// All accounts that have a restriction, limits or a closure.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holders {
    by_account: BTreeMap<AccountId, Holder>,
    /// Index of the few accounts that may not trade, with the time from which that applies. It is
    /// checked for every trade.
    barred: BTreeMap<AccountId, LedgerTime>,
}

impl Holders {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (AccountId, &Holder)> {
        self.by_account.iter().map(|(account, holder)| (*account, holder))
    }

    pub(crate) fn bars(&self, account: AccountId, traded_at: LedgerTime) -> bool {
        !self.barred.is_empty() && self.barred.get(&account).is_some_and(|from| *from <= traded_at)
    }
}

impl Table<record::Holder> for Holders {
    type Value = Holder;

    fn get(&self, record::Holder(account): record::Holder) -> Option<&Holder> {
        self.by_account.get(&account)
    }

    fn put(&mut self, record::Holder(account): record::Holder, holder: Holder) {
        match holder.barred_from() {
            Some(from) => self.barred.insert(account, from),
            None => self.barred.remove(&account),
        };
        self.by_account.insert(account, holder);
    }

    fn keys(&self) -> impl Iterator<Item = record::Holder> {
        self.by_account.keys().copied().map(record::Holder)
    }
}

impl Removable<record::Holder> for Holders {
    fn remove(&mut self, record::Holder(account): record::Holder) {
        self.barred.remove(&account);
        self.by_account.remove(&account);
    }
}

impl Ledger {
    /// Returns an account's restrictions, limits and closure, if it has any.
    #[must_use]
    pub fn holder(&self, account: AccountId) -> Option<&Holder> {
        self.holder.holders.get(record::Holder(account))
    }

    pub(super) fn change_holder(&mut self, account: AccountId, change: impl FnOnce(&mut Holder)) {
        let mut holder = self.holder(account).cloned().unwrap_or_default();
        change(&mut holder);
        if holder == Holder::default() {
            self.remove(record::Holder(account));
        } else {
            self.put(record::Holder(account), holder);
        }
    }
}
