//! Limits that the next deeds just keep, or just break.

use registry_ledger::{AccountId, Command, DailyTotals, Fen, HolderCommand, Quantity};

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::deeds::Deed;

/// Accounts with limits, after which these are rather taken away.
const ENOUGH: usize = 4;

impl Workload {
    pub(super) fn limits_call(&mut self, model: &Model) -> Option<Asked> {
        let all = (1..=model.last_account().0).map(AccountId);
        let limited: Vec<_> = all.filter(|id| model.own_limits(*id).is_some()).collect();
        if self.rng.chance(if limited.len() >= ENOUGH { 50 } else { 10 }) {
            let account = *self.rng.pick(&limited)?;
            return Some(self.set_limits(model, account, None));
        }
        let asked = self.some_deed(model)?;
        let deed = model.deed(&asked.1)?;
        let limits = self.limits_near(model, &deed);
        let mut calls = vec![self.set_limits(model, deed.account, Some(limits)), asked.clone()];
        match self.rng.below(6) {
            0 => {
                let anew = [None, Some(limits)];
                calls.extend(anew.map(|limits| self.set_limits(model, deed.account, limits)));
            }
            1 => {
                // Fewer tonnes than are used up by then leave the money as it was.
                let lower = DailyTotals { quantity: Quantity(0), amount: Fen(i64::MAX) };
                calls.push(self.set_limits(model, deed.account, Some(lower)));
                let (account, bank, amount) = (deed.account, self.some_bank(model)?, Fen(1));
                calls.push((self.officer(), Command::RequestWithdrawal { account, bank, amount }));
            }
            _ => {}
        }
        calls.push(asked);
        self.in_a_row(calls)
    }

    /// Room for the deed once or twice, or for one unit less.
    fn limits_near(&mut self, model: &Model, deed: &Deed) -> DailyTotals {
        let used = model.used_today(deed.account);
        let mut near = |size: i128, used: i64| {
            let size = i64::try_from(size).unwrap_or_default();
            match self.rng.below(40) {
                0 => -1,
                1..4 => 0,
                _ if size == 0 => self.rng.between(0, 1_000_000),
                4..10 => used + size - 1,
                10..18 => used + size,
                18..30 => used + 2 * size - 1,
                _ => used + 2 * size,
            }
        };
        let quantity = Quantity(near(deed.tonnes, used.quantity.0));
        DailyTotals { quantity, amount: Fen(near(deed.fen, used.amount.0)) }
    }

    pub(super) fn set_limits(
        &mut self,
        model: &Model,
        account: AccountId,
        limits: Option<DailyTotals>,
    ) -> Asked {
        let (account, document) = (self.or_nobody(model, account), self.document());
        self.by_officer(HolderCommand::SetLimits { account, limits, document })
    }
}
