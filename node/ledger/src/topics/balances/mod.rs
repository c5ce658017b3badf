//! Account balances, stored in a list that is indexed by account number.
//!
//! Each entry caches its hash. When the entry changes, the cached hash is subtracted from the state
//! digest, so the old value need not be hashed again.
//!
//! Allowances that an account buys are pending until the next settlement day opens. Opening a day
//! must not rewrite millions of entries, so each entry stores the day on which it last changed. A
//! read on a later day reports the pending allowances as tradable ([`BalancesView`]).
//!
//! Before version 10 of the rules, entries store no day, and opening a day rewrites every entry
//! that has pending allowances.

mod cash;
mod invariants;
pub(crate) mod records;
mod tables;

use prefetch_index::prefetch_index;
use smallvec::SmallVec;

use self::cash::CashByBank;
pub(crate) use self::tables::{BalancesTables, record};
use crate::base::collections::numbered::Numbered;
use crate::base::types::{AccountId, BankId, InstrumentCode, Quantity};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::replay::OldRule;
use crate::store::{Marked, Opens};

/// The stored form of an account's holdings and cash. Most accounts hold one instrument and use one
/// bank. They need no heap allocation and fit in two cache lines.
#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct Balances {
    /// The holdings, sorted by instrument.
    holdings: SmallVec<(InstrumentCode, Holding), 1>,
    cash: CashByBank,
    /// The count of settlement days opened so far, taken when these balances last changed. 0 means
    /// unknown.
    changed_on: u32,
    /// The call of `take_changes`, by number, for which these balances were last listed as changed.
    /// It prevents listing them twice, and is not stored on disk.
    pub(crate) changes_round: u32,
    /// The hash that these balances currently contribute to the state digest, or all zeros if they
    /// are not included in it.
    pub(crate) summed: [u8; 32],
}

const _: () = assert!(size_of::<Balances>() == 128);

/// A view of an account's balances as of the current settlement day.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BalancesView<'a> {
    stored: &'a Balances,
    /// Whether the allowances stored as pending were bought on an earlier day, and so count as
    /// tradable.
    is_released: bool,
}

impl Balances {
    /// Returns a view of the balances after `days` settlement days have been opened.
    pub(crate) fn on(&self, days: u32) -> BalancesView<'_> {
        BalancesView { stored: self, is_released: (1..days).contains(&self.changed_on) }
    }

    /// Returns the balances exactly as stored, without making earlier days' purchases tradable.
    /// This is correct only for a new account, or for balances that `balances_mut` has just
    /// returned.
    pub(crate) fn current(&self) -> BalancesView<'_> {
        BalancesView { stored: self, is_released: false }
    }

    pub(crate) fn set_holding(&mut self, instrument: InstrumentCode, holding: Holding) {
        // An account has few holdings, so a linear scan is faster than a binary search.
        if let Some((_, known)) = self.holdings.iter_mut().find(|(code, _)| *code == instrument) {
            *known = holding;
            return;
        }
        let place = self.holdings.partition_point(|(code, _)| *code < instrument);
        self.holdings.insert(place, (instrument, holding));
    }

    pub(crate) fn set_cash(&mut self, bank: BankId, balance: CashBalance) {
        self.cash.set(bank, balance);
    }

    /// Returns whether opening the next settlement day must rewrite these balances.
    pub(crate) fn needs_release_on_opening(&self) -> bool {
        self.changed_on == 0 && self.has_pending_in()
    }

    pub(crate) fn has_pending_in(&self) -> bool {
        self.holdings.iter().any(|(_, holding)| holding.pending_in > Quantity(0))
    }

    fn release(&mut self) {
        self.holdings.iter_mut().for_each(|(_, holding)| *holding = holding.released());
    }
}

impl Holding {
    /// Returns the holding with its pending purchases moved to the trading position.
    pub(crate) fn released(self) -> Self {
        // Cannot overflow: all positions add up to at most the issued quantity.
        let trading = Quantity(self.trading.0.saturating_add(self.pending_in.0));
        Self { trading, pending_in: Quantity(0), ..self }
    }
}

impl<'a> BalancesView<'a> {
    pub(crate) fn holding(self, instrument: InstrumentCode) -> Holding {
        let found = self.stored.holdings.iter().find(|(code, _)| *code == instrument);
        found.map(|(_, holding)| self.today(*holding)).unwrap_or_default()
    }

    /// Iterates over the holdings in order of instrument.
    pub(crate) fn holdings(self) -> impl Iterator<Item = (InstrumentCode, Holding)> + use<'a> {
        self.stored.holdings.iter().map(move |(code, holding)| (*code, self.today(*holding)))
    }

    pub(crate) fn cash(self, bank: BankId) -> CashBalance {
        self.stored.cash.get(bank)
    }

    /// Iterates over the cash balances in order of bank.
    pub(crate) fn all_cash(self) -> impl Iterator<Item = (BankId, CashBalance)> + use<'a> {
        self.stored.cash.iter()
    }

    fn today(self, stored: Holding) -> Holding {
        if self.is_released { stored.released() } else { stored }
    }
}

impl Ledger {
    pub(crate) fn days_opened(&self) -> u32 {
        u32::try_from(self.all_days().len()).unwrap_or(u32::MAX)
    }

    pub(crate) fn balances_at(&self, id: AccountId) -> Option<BalancesView<'_>> {
        Some(self.balances.accounts.get(id.0)?.on(self.days_opened()))
    }

    /// Iterates over the number and balances of every account.
    pub(crate) fn all_balances(&self) -> impl Iterator<Item = (u32, BalancesView<'_>)> {
        let days = self.days_opened();
        self.balances.accounts.iter().map(move |(number, balances)| (number, balances.on(days)))
    }

    /// Prefetches the balances of `accounts` into the CPU cache.
    ///
    /// Pass dozens of accounts per call. Most of the delay is address translation, and the CPU
    /// translates many addresses in about the time that it needs for one.
    pub(crate) fn read_ahead(&self, accounts: impl Iterator<Item = AccountId> + Clone) {
        let all = accounts.filter_map(|id| self.balances.accounts.get(id.0));
        all.clone().for_each(|balances| prefetch_index(std::slice::from_ref(balances), 0));
        all.for_each(|balances| prefetch_index(balances.summed.as_slice(), 0));
    }

    /// Returns an account's balances for modification, and marks their record as changed.
    ///
    /// Every trade calls this twice, so it avoids the `Table` trait, which may copy the value.
    pub(crate) fn balances_mut(&mut self, id: AccountId) -> Option<&mut Balances> {
        let (days, says_day) =
            (self.days_opened(), !self.replays(OldRule::OpeningRewritesBalances));
        if self.balances.accounts.numbers().index_of(id.0.into()).is_none() {
            self.report_missing(id);
        }
        let marked = self.mark(record::Balances(id));
        let balances = self.balances.accounts.open(&marked).get_mut(id.0)?;
        if balances.on(days).is_released {
            balances.release();
        }
        balances.changed_on = if says_day { days } else { 0 };
        Some(balances)
    }

    /// Adds `buyer` to the accounts whose pending allowances are released when the next day opens.
    /// Only rules before version 10 need that list.
    pub(crate) fn note_pending_in(&mut self, buyer: AccountId) {
        if self.replays(OldRule::OpeningRewritesBalances) {
            self.balances.pending_in.push(buyer);
        }
    }

    /// Makes the allowances that were bought on earlier days tradable. Called when a settlement day
    /// opens.
    pub(crate) fn release_pending_in(&mut self) {
        for id in std::mem::take(&mut *self.balances.pending_in) {
            let stored = self.balances.accounts.get(id.0);
            if stored.is_some_and(Balances::needs_release_on_opening)
                && let Some(balances) = self.balances_mut(id)
            {
                balances.release();
            }
        }
        self.balances.totals.release();
    }

    /// Marks the balances of a new account as changed.
    pub(crate) fn mark_balances(&mut self, id: AccountId) -> Marked<record::Balances> {
        self.mark(record::Balances(id))
    }

    /// Appends the balances of a new account.
    pub(crate) fn push_balances(
        &mut self,
        marked: &Marked<impl Opens<Numbered<Balances>>>,
        id: AccountId,
        balances: Balances,
    ) {
        self.balances.accounts.open(marked).push(id.0, balances);
    }

    /// Returns the total holdings of all accounts in an instrument, as of the last seal.
    pub(crate) fn position_totals(&self, instrument: InstrumentCode) -> Holding {
        self.balances.totals.of(instrument)
    }
}
