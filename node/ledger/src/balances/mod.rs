//! What accounts hold. Balances lie in a list by number and keep their hash beside them, so the
//! old state leaves the digest without being hashed again.
//!
//! What an account buys is pending until the next day opens. So that opening need not change
//! millions of records, balances say on which day they last changed, and whoever reads them
//! later sees those tonnes in trading ([`Held`]). Before version 10 of the rules they say no
//! day, and opening changes each.

mod cash;
mod records;

use prefetch_index::prefetch_index;
use smallvec::SmallVec;

use self::cash::CashByBank;
use crate::account::place;
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::records::record;
use crate::rules::FEWER_RECORDS_CHANGE;
use crate::types::{AccountId, BankId, InstrumentCode, Quantity};

/// What an account holds, as it is stored. Most accounts hold one instrument and use one bank,
/// which need no memory of their own: all of it is two lines of the cache.
#[derive(Clone, Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct Balances {
    /// In order of instrument.
    holdings: SmallVec<[(InstrumentCode, Holding); 1]>,
    cash: CashByBank,
    /// How many days had been opened at the last change; 0 when that is not known.
    changed_on: u32,
    /// Says to which changes for the store it was last added; no part of its record.
    pub(crate) changes_round: u32,
    /// Its record's hash that is in the sums; zero while none is.
    pub(crate) summed: [u8; 32],
}

const _: () = assert!(size_of::<Balances>() == 128);

/// What an account holds today.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Held<'a> {
    stored: &'a Balances,
    /// What is stored as pending was bought on an earlier day.
    is_released: bool,
}

impl Balances {
    /// As they stand when so many days have been opened.
    pub(crate) fn on(&self, days: u32) -> Held<'_> {
        Held { stored: self, is_released: (1..days).contains(&self.changed_on) }
    }

    /// Of an account that is being opened, or was just opened for a change.
    pub(crate) fn current(&self) -> Held<'_> {
        Held { stored: self, is_released: false }
    }

    pub(crate) fn set_holding(&mut self, instrument: InstrumentCode, holding: Holding) {
        // Few entries: a plain walk finds one sooner than a search.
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

    /// Whether the next opening of a day must change them.
    pub(crate) fn wait_for_opening(&self) -> bool {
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
    /// Once what was bought may be sold.
    pub(crate) fn released(self) -> Self {
        // All positions together are at most what was issued.
        let trading = Quantity(self.trading.0.saturating_add(self.pending_in.0));
        Self { trading, pending_in: Quantity(0), ..self }
    }
}

impl<'a> Held<'a> {
    pub(crate) fn holding(self, instrument: InstrumentCode) -> Holding {
        let found = self.stored.holdings.iter().find(|(code, _)| *code == instrument);
        found.map(|(_, holding)| self.today(*holding)).unwrap_or_default()
    }

    /// In order of instrument.
    pub(crate) fn holdings(self) -> impl Iterator<Item = (InstrumentCode, Holding)> + use<'a> {
        self.stored.holdings.iter().map(move |(code, holding)| (*code, self.today(*holding)))
    }

    pub(crate) fn cash(self, bank: BankId) -> CashBalance {
        self.stored.cash.get(bank)
    }

    /// In order of bank.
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

    pub(crate) fn balances_at(&self, id: AccountId) -> Option<Held<'_>> {
        Some(self.balances.get(place(id)?)?.on(self.days_opened()))
    }

    /// Of every account, with its number.
    pub(crate) fn all_balances(&self) -> impl Iterator<Item = (u32, Held<'_>)> {
        let days = self.days_opened();
        (1_u32..).zip(self.balances.iter().map(move |balances| balances.on(days)))
    }

    /// Has the processor fetch what these accounts hold while it works on others. Dozens at once:
    /// it waits for the translation of an address, and as long for many as for one.
    pub(crate) fn read_ahead(&self, accounts: impl Iterator<Item = AccountId> + Clone) {
        let all = accounts.filter_map(|id| self.balances.get(place(id)?));
        all.clone().for_each(|balances| prefetch_index(std::slice::from_ref(balances), 0));
        all.for_each(|balances| prefetch_index(balances.summed.as_slice(), 0));
    }

    /// What an account holds, to be changed. Marked by hand: every trade comes here twice
    /// and changes them in place, without the copy that a `Table` may make.
    pub(crate) fn balances_mut(&mut self, id: AccountId) -> Option<&mut Balances> {
        let (days, says_day) = (self.days_opened(), self.rules_version() >= FEWER_RECORDS_CHANGE);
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

    /// Notes an account that has bought something of which it had nothing pending.
    pub(crate) fn note_pending_in(&mut self, buyer: AccountId) {
        if self.rules_version() < FEWER_RECORDS_CHANGE {
            self.pending_in.push(buyer);
        }
    }

    /// A day has opened: what was bought before may be sold.
    pub(crate) fn release_pending_in(&mut self) {
        for id in std::mem::take(&mut self.pending_in) {
            let stored = place(id).and_then(|at| self.balances.get(at));
            if stored.is_some_and(Balances::wait_for_opening)
                && let Some(balances) = self.balances_mut(id)
            {
                balances.release();
            }
        }
        self.totals.release();
    }
}
