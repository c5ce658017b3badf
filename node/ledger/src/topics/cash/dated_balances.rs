//! Remembers how much each bank had to hold at the end of each past day. A bank's balance report
//! can then be compared with the books as they were on the report's date.

use super::record;
use crate::base::calendar::{beijing_day_number, day_number};
use crate::base::types::{BankId, Date, Fen};
use crate::ledger::Ledger;
use crate::replay::OldRule;

impl Ledger {
    /// Stores every bank's balance as today's opening balance, unless today's is already stored.
    /// Every rule must call this before it changes a bank's balance.
    pub(crate) fn note_opening_balances(&mut self) {
        let today = u32::try_from(beijing_day_number(self.now())).unwrap_or(u32::MAX);
        let is_noted =
            self.cash.opening_balances.last_key_value().is_some_and(|(day, _)| *day == today);
        if !is_noted && !self.replays(OldRule::UndatedBankBalances) {
            let balances =
                self.cash.banks.iter().map(|(id, _)| (id, self.instructed_balance(id))).collect();
            self.put(record::OpeningBalances(today), balances);
        }
    }

    /// Counts the changes of days that are now in the future as today's changes, after ledger time
    /// was set back.
    pub(crate) fn redate_opening_balances(&mut self) {
        let today = u32::try_from(beijing_day_number(self.now())).unwrap_or(u32::MAX);
        let days: Vec<u32> =
            self.cash.opening_balances.range(today..).map(|(day, _)| *day).collect();
        let first = days.first().and_then(|day| self.cash.opening_balances.get(day)).cloned();
        for day in days {
            self.remove(record::OpeningBalances(day));
        }
        if let Some(balances) = first {
            self.put(record::OpeningBalances(today), balances);
        }
    }

    /// Adds an amount that was booked today to a bank's balance at the end of `date` and of each
    /// later day that is over.
    pub(super) fn backdate_balance(&mut self, bank: BankId, date: Date, amount: Fen) {
        let day = u32::try_from(day_number(date)).unwrap_or_default();
        let later = self.cash.opening_balances.range(day..);
        let later: Vec<_> = later.map(|(day, balances)| (*day, balances.clone())).collect();
        // The first stored day also stands for the days before it, whose balances must not change.
        if let Some((_, balances)) = later.first().filter(|(first, _)| *first > day) {
            self.put(record::OpeningBalances(day), balances.clone());
        }
        for (later_day, mut balances) in later.into_iter().filter(|(later, _)| *later > day) {
            match balances.iter_mut().find(|(id, _)| *id == bank) {
                Some((_, balance)) => balance.0 = balance.0.saturating_add(amount.0),
                None => balances.push((bank, amount)),
            }
            balances.sort_unstable();
            self.put(record::OpeningBalances(later_day), balances);
        }
    }

    /// Returns the amount that a bank had to hold at the end of a date in Beijing.
    ///
    /// Daily balances are stored only since version 12 of the rules. For an earlier date, this
    /// returns the balance at the time when version 12 was activated.
    pub(crate) fn bank_balance_on(&self, bank: BankId, date: Date) -> Fen {
        let next_day = u32::try_from(day_number(date).saturating_add(1)).unwrap_or(u32::MAX);
        let balance = match self.cash.opening_balances.range(next_day..).next() {
            Some((_, balances)) => balances.iter().find(|(id, _)| *id == bank).map(|(_, it)| *it),
            None => Some(self.instructed_balance(bank)),
        };
        // A bank that was admitted after `date` held nothing on that date.
        balance.unwrap_or_default()
    }

    /// Returns the amount that a bank holds once it has executed all issued payment instructions.
    fn instructed_balance(&self, bank: BankId) -> Fen {
        let booked = self.cash.banks.get(bank).map_or(0, |known| known.balance().0);
        Fen(booked.saturating_sub(self.uninstructed_interbank(bank).0))
    }
}
