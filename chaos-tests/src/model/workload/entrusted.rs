//! Surrenders from a province's account, right and with one fault.

use registry_ledger::{Command, ComplianceCommand, InstrumentCode, Quantity};

use super::compliance::{registered, still_owed};
use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    /// Or what the province needs for it.
    pub(super) fn entrust_call(&mut self, model: &Model) -> Option<Asked> {
        let (line, mut instrument) = self.some_debt(model)?;
        let (mut province, mut account, mut year) = (line.province, line.account, line.year);
        let (officer, mut document) = (self.officer(), self.text(200));
        let own = model.own_account(province);
        let all = own.map_or(1, |own| registered(model, own, instrument));
        if all == 0 {
            let quantity = Quantity(self.rng.between(1, 200_000));
            let issue = Command::Issue { account: own?, instrument, quantity, document };
            return Some((officer, issue));
        }
        let owed = still_owed(&line).max(1);
        // Mostly with a gap, so that something is left for others to surrender.
        let withheld = match self.rng.below(10) {
            0 => owed,
            1..4 => owed + self.rng.between(1, 1_000),
            _ => self.rng.between(1, (owed / 4).max(1)),
        };
        let mut quantity = Quantity(withheld.min(all));
        match self.rng.below(30) {
            0 => province = self.some_province()?,
            1 => account = self.some_account(model)?,
            2 => account = self.nobody(model)?,
            3 => year = self.some_year()?,
            4 => instrument = self.some_instrument(model)?,
            5 => instrument = InstrumentCode::parse(self.rng.pick(&["CCER", "CEA-2098"])?)?,
            6 => quantity = self.not_positive()?,
            7 => quantity = Quantity(all + 1),
            8 => document = self.bad_text(200),
            _ => {}
        }
        let command = ComplianceCommand::EntrustSurrender {
            province,
            account,
            year,
            instrument,
            quantity,
            document,
        };
        Some((officer, Command::Compliance(command)))
    }
}
