//! Earlier totals and consents.

use registry_ledger::{Command, EarlierTotals, Fen, Quantity, Volume, Volumes};

use super::calls::by_firm;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, date_of, day_number};

impl Workload {
    pub(super) fn publication_call(&mut self, model: &Model) -> Option<Asked> {
        if self.rng.chance(30) {
            return Some((self.officer(), self.earlier_totals(model)?));
        }
        let given = model.consents.keys().next().copied().filter(|_| self.rng.chance(50));
        let (account, bank) =
            given.or_else(|| self.some_emitter(model).zip(self.some_bank(model)))?;
        let account = self.or_stranger(model, account);
        let days = *self.rng.pick(&[-1, 0, 1, 30, 1_096, 1_097])?;
        let until = date_of(beijing_day(model.now) + days).filter(|_| self.rng.chance(70));
        Some(by_firm(account, Command::SetConsent { account, bank, until }))
    }

    fn earlier_totals(&mut self, model: &Model) -> Option<Command> {
        let first = day_number(*model.days.keys().next()?);
        let [listed, mut block, auction] = [(); 3].map(|()| {
            let tonnes = self.rng.between(0, 1_000_000);
            Volume {
                quantity: Quantity(tonnes),
                amount: Fen(tonnes * self.rng.between(3_000, 9_999)),
            }
        });
        if self.rng.chance(5) {
            block.quantity = Quantity(-1);
        }
        Some(Command::SetEarlierTotals(Box::new(EarlierTotals {
            instrument: self.some_instrument(model)?,
            through: date_of(first - *self.rng.pick(&[0, 1, 1, 1, 200])?)?,
            volumes: Volumes { listed, block, auction },
            document: self.document(),
        })))
    }
}
