//! What each bank had to hold at the end of an earlier day.

use registry_ledger::{BankId, Date};

use crate::model::calendar::{beijing_day, day_number};
use crate::model::{Model, Planted};

impl Model {
    /// Records the current balances as those at the end of a day.
    pub(in crate::model) fn note_balances(&mut self, day: i64) {
        if self.has_twelfth_rules() {
            let balances = self.banks.keys().map(|bank| (*bank, self.must_hold(*bank))).collect();
            self.controls.balances.push((day, balances));
        }
    }

    pub(in crate::model) fn had_to_hold(&self, bank: BankId, date: Date) -> i128 {
        let day = day_number(date);
        let is_past = day < beijing_day(self.now) && !self.plants(Planted::ReportComparedWithToday);
        match self.controls.balances.iter().rfind(|(ended, _)| is_past && *ended <= day) {
            Some((_, balances)) => balances.get(&bank).copied().unwrap_or_default(),
            None => self.must_hold(bank),
        }
    }
}
