//! What each bank had to hold at the end of an earlier day.

use registry_ledger::{BankEntry, BankId, Command, Date, Reason};

use crate::model::calendar::{beijing_day, day_number};
use crate::model::{Model, Outcome, Planted, refuse};

impl Model {
    /// Records the current balances as those at the end of a day.
    pub(in crate::model) fn note_balances(&mut self, day: i64) {
        let balances =
            self.banks.keys().map(|bank| (*bank, self.instructed_balance(*bank))).collect();
        self.controls.balances.push((day, balances));
    }

    /// Makes a booking, and counts it in the balances from the bank's own date on.
    pub(in crate::model) fn pay_on_bank_date(
        &mut self,
        actor: &str,
        at_bank: &BankEntry,
        booking: &Command,
    ) -> Outcome {
        let (bank, day, today) = (at_bank.bank, day_number(at_bank.date), beijing_day(self.now));
        if day > today {
            return refuse(Reason::FutureDay, "bank_entry.date");
        }
        if day < today - 366 {
            return refuse(Reason::OutOfRange, "bank_entry.date");
        }
        let held = |model: &Self| model.banks.get(&bank).map_or(0, |_| model.must_hold(bank));
        let before = held(self);
        let receipt = self.decide(actor, booking)?;
        if let Command::Payment { reference, .. } = booking
            && !at_bank.account.is_empty()
            && let Some(paid) = self.payments.last_mut().filter(|it| it.reference == *reference)
        {
            paid.unmatched = None;
        }
        if day < today || !at_bank.account.is_empty() {
            self.note_closing_event(None);
        }
        if let Some(details) = self.new_booking_details() {
            details.date = Some(at_bank.date);
        }
        self.backdate(bank, at_bank.date, held(self) - before);
        Ok(receipt)
    }

    /// Counts an amount in a bank's balances from a date on, if that date is 1 to 366 days ago.
    pub(super) fn backdate(&mut self, bank: BankId, date: Date, fen: i128) {
        let day = day_number(date);
        if !(1..=366).contains(&(beijing_day(self.now) - day)) {
            return;
        }
        let balances = &mut self.controls.balances;
        let later = balances.partition_point(|(ended, _)| *ended <= day);
        balances.insert(later, (day, balances[later - 1].1.clone()));
        for (_, of_banks) in &mut balances[later..] {
            *of_banks.entry(bank).or_default() += fen;
        }
    }

    pub(in crate::model) fn had_to_hold(&self, bank: BankId, date: Date) -> i128 {
        let day = day_number(date);
        let is_past = day < beijing_day(self.now) && !self.plants(Planted::ReportComparedWithToday);
        match self.controls.balances.iter().rfind(|(ended, _)| is_past && *ended <= day) {
            Some((_, balances)) => balances.get(&bank).copied().unwrap_or_default(),
            None => self.instructed_balance(bank),
        }
    }
}
