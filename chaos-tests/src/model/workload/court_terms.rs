//! Freezes of money, queues, last days, and freezes that meet an open withdrawal.

use registry_ledger::{
    Command, Date, Fen, FreezeCommand, FreezeId, FreezeTarget, FreezeTerms, Quantity,
};

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, date_of};
use crate::model::positions::fits;

impl Workload {
    pub(super) fn court_terms_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(12) {
            0..3 => self.freeze_money(model),
            3..6 => self.queue(model),
            6 | 7 => self.court_payment(model),
            8 => self.renewal(model),
            9 => self.freeze_during_withdrawal(model),
            _ => model.next_freeze_end().map(|_| ("node/11".to_owned(), Command::ExpireDue)),
        }
    }

    pub(super) fn freeze_terms(&mut self, model: &Model) -> FreezeTerms {
        if self.rng.chance(40) {
            return FreezeTerms::default();
        }
        let expires_on = self.last_day_of_freeze(model).filter(|_| self.rng.chance(80));
        FreezeTerms { expires_on, queues: self.rng.chance(30) }
    }

    /// Mostly within the days that are played, and sometimes at an end of the allowed range.
    fn last_day_of_freeze(&mut self, model: &Model) -> Option<Date> {
        let days = *self.rng.pick(&[-1, 0, 0, 0, 1, 1, 1, 2, 2, 5, 1_096, 1_097])?;
        date_of(beijing_day(model.now) + days)
    }

    fn court_order(&mut self, command: FreezeCommand) -> Asked {
        (self.officer(), Command::Freeze(command))
    }

    fn imposition(&mut self, target: FreezeTarget, terms: FreezeTerms) -> Asked {
        let (court, document) = (self.document(), self.document());
        self.court_order(FreezeCommand::Impose { target, court, document, terms })
    }

    pub(super) fn lifting(&mut self, freeze: FreezeId) -> Asked {
        let document = self.document();
        self.court_order(FreezeCommand::Lift { freeze, document })
    }

    fn freeze_money(&mut self, model: &Model) -> Option<Asked> {
        let account = self.some_account(model)?;
        let bank = *self.rng.pick(&model.positions.banks_of(account))?;
        let amount = Fen(self.up_to(fits(model.positions.cash(account, bank))).0);
        let (account, terms) = (self.or_nobody(model, account), self.freeze_terms(model));
        Some(self.imposition(FreezeTarget::Money { account, bank, amount }, terms))
    }

    /// One or two freezes queue for what an earlier freeze holds, which is often lifted next.
    fn queue(&mut self, model: &Model) -> Option<Asked> {
        let mut holders = model.standing();
        holders.retain(|order| order.held() > 0);
        let first = *self.rng.pick(&holders)?;
        let (mut free, mut calls) = (fits(model.within_reach(first.target)), Vec::new());
        for _ in 0..self.rng.between(1, 2) {
            let missing = self.up_to(fits(model.held_by_freezes(first.target))).0;
            let mut target = first.target;
            match &mut target {
                FreezeTarget::Tonnes { quantity: Quantity(count), .. }
                | FreezeTarget::Money { amount: Fen(count), .. } => {
                    *count = free.saturating_add(missing);
                }
                FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => return None,
            }
            let terms = FreezeTerms { queues: self.rng.chance(92), ..self.freeze_terms(model) };
            calls.push(self.imposition(target, terms));
            free = 0;
        }
        if self.rng.chance(60) {
            calls.push(self.lifting(first.id));
        }
        self.in_a_row(calls)
    }

    fn court_payment(&mut self, model: &Model) -> Option<Asked> {
        let mut orders = model.standing();
        orders.retain(|order| order.money > 0 || self.rng.chance(5));
        let order = *self.rng.pick(&orders)?;
        let command = FreezeCommand::Pay {
            freeze: FreezeId(self.or_unknown(order.id.0)),
            amount: Fen(self.up_to(fits(order.money)).0),
            payee: self.document(),
            document: self.document(),
            document_sha256: self.hash(),
        };
        Some(self.court_order(command))
    }

    fn renewal(&mut self, model: &Model) -> Option<Asked> {
        let id = self.rng.pick(&model.standing())?.id;
        let (freeze, document) = (FreezeId(self.or_unknown(id.0)), self.document());
        let expires_on = self.last_day_of_freeze(model)?;
        Some(self.court_order(FreezeCommand::Renew { freeze, expires_on, document }))
    }

    fn freeze_during_withdrawal(&mut self, model: &Model) -> Option<Asked> {
        let account = self.rng.pick(&model.open_withdrawals())?.account;
        let terms = self.freeze_terms(model);
        let mut calls = vec![self.imposition(FreezeTarget::Account { account }, terms)];
        if self.rng.chance(60) {
            calls.push(self.lifting(FreezeId(model.orders.len() as u64 + 1)));
        }
        self.in_a_row(calls)
    }
}
