//! Account balances. They are stored in a list indexed by account number. Each entry caches its
//! hash, so that the old value can be removed from the digest without hashing it again.
//!
//! Allowances that an account buys are pending until the next settlement day opens. To avoid
//! changing millions of records at that point, each entry stores the day on which it last changed.
//! A read on a later day sees the pending allowances in the trading position ([`BalancesView`]). Before
//! version 10 of the rules no day is stored, and opening a day changes every entry with pending
//! allowances.

mod cash;
mod records;

use prefetch_index::prefetch_index;
use smallvec::SmallVec;

use self::cash::CashByBank;
use crate::holder::account::place;
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::records::record;
use crate::rules::COMPACT_RECORD_UPDATES;
use crate::types::{AccountId, BankId, InstrumentCode, Quantity};

/// The stored form of an account's holdings and cash. Most accounts hold one instrument and use one
/// bank. They need no heap allocation and fit in two cache lines.
#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct Balances {
    /// The holdings, sorted by instrument.
    holdings: SmallVec<[(InstrumentCode, Holding); 1]>,
    cash: CashByBank,
    /// The number of settlement days that had been opened at the last change, or 0 if unknown.
    changed_on: u32,
    /// The last batch of changes for the store that included this entry. It is not part of the
    /// stored record.
    pub(crate) changes_round: u32,
    /// The hash of this record that is included in the digest sums, or zero if no hash is included.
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

    /// Returns a view of the balances exactly as stored. Use it only for a new account, or for
    /// balances that `balances_mut` has just returned.
    pub(crate) fn current(&self) -> BalancesView<'_> {
        BalancesView { stored: self, is_released: false }
    }

    pub(crate) fn set_holding(&mut self, instrument: InstrumentCode, holding: Holding) {
        // With so few entries, a linear scan is faster than a binary search.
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
        u32::try_from(self.days.len()).unwrap_or(u32::MAX)
    }

    pub(crate) fn balances_at(&self, id: AccountId) -> Option<BalancesView<'_>> {
        Some(self.balances.get(place(id)?)?.on(self.days_opened()))
    }

    /// Iterates over the number and balances of every account.
    pub(crate) fn all_balances(&self) -> impl Iterator<Item = (u32, BalancesView<'_>)> {
        let days = self.days_opened();
        (1_u32..).zip(self.balances.iter().map(move |balances| balances.on(days)))
    }

    /// Prefetches the balances of `accounts` into the CPU cache. Pass dozens of accounts per call:
    /// the CPU stalls on address translation, and that takes about as long for many addresses as
    /// for one.
    pub(crate) fn read_ahead(&self, accounts: impl Iterator<Item = AccountId> + Clone) {
        let all = accounts.filter_map(|id| self.balances.get(place(id)?));
        all.clone().for_each(|balances| prefetch_index(std::slice::from_ref(balances), 0));
        all.for_each(|balances| prefetch_index(balances.summed.as_slice(), 0));
    }

    /// Returns an account's balances for modification, and marks their record as changed. It
    /// bypasses `Table`, which may copy the value, because every trade calls it twice.
    pub(crate) fn balances_mut(&mut self, id: AccountId) -> Option<&mut Balances> {
        let (days, says_day) = (self.days_opened(), self.rules_version() >= COMPACT_RECORD_UPDATES);
        if place(id).is_none_or(|at| at >= self.balances.len()) {
            self.report_missing(id);
        }
        let marked = self.mark(record::Balances(id));
        let balances = self.balances.open(&marked).get_mut(place(id)?)?;
        if balances.on(days).is_released {
            balances.release();
        }
        balances.changed_on = if says_day { days } else { 0 };
        Some(balances)
    }

    /// Records that `buyer` has bought an instrument of which it had no pending allowances.
    pub(crate) fn note_pending_in(&mut self, buyer: AccountId) {
        if self.rules_version() < COMPACT_RECORD_UPDATES {
            self.pending_in.push(buyer);
        }
    }

    /// Makes the allowances that were bought on earlier days tradable. Called when a settlement day
    /// opens.
    pub(crate) fn release_pending_in(&mut self) {
        for id in std::mem::take(&mut self.pending_in) {
            let stored = place(id).and_then(|at| self.balances.get(at));
            if stored.is_some_and(Balances::needs_release_on_opening)
                && let Some(balances) = self.balances_mut(id)
            {
                balances.release();
            }
        }
        self.totals.release();
    }
}
