//! Locks for a clearing house, each step right and now and then wrong.

use registry_ledger::{AccountId, AccountKind, Command, LockCommand, LockState};

use super::calls::by_firm;
use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    pub(super) fn lock_call(&mut self, model: &Model) -> Option<Asked> {
        let also_ended = self.rng.chance(8);
        let known: Vec<_> =
            model.locks.iter().filter(|it| also_ended || it.state != LockState::Ended).collect();
        let Some(it) = self.rng.pick(&known).filter(|_| self.rng.chance(75)) else {
            let house = self.some_house(model)?;
            return self.offer_lock(model, house);
        };
        let (lock, house) = (self.or_unknown(it.number), self.or_stranger(model, it.house));
        let quantity = self.up_to(it.quantity.0);
        let command = match (self.rng.below(10), it.state) {
            (0 | 1, _) => {
                let account = self.or_stranger(model, it.account);
                return Some(by_firm(
                    account,
                    Command::Lock(LockCommand::Withdraw { account, lock }),
                ));
            }
            (2, _) | (6.., LockState::Offered) => LockCommand::Accept { house, lock },
            (3 | 4, _) => LockCommand::Release { house, lock, quantity },
            _ => {
                let other = self.some_account(model)?;
                let to = *self.rng.pick(&[house, house, house, other, other, it.account])?;
                LockCommand::Take { house, lock, quantity, to, document: self.document() }
            }
        };
        Some((format!("clearing/{}", house.0), Command::Lock(command)))
    }

    pub(super) fn some_house(&mut self, model: &Model) -> Option<AccountId> {
        let house = self.some_account_of_kind(model, AccountKind::Institution, false)?;
        Some(self.or_stranger(model, house))
    }

    pub(super) fn offer_lock(&mut self, model: &Model, house: AccountId) -> Option<Asked> {
        let (account, instrument, all) = self.some_registered(model)?;
        let most = if self.rng.chance(30) { all } else { (all / 10).max(1) };
        let (quantity, reference) = (self.up_to(most), self.document());
        let offer = LockCommand::Offer { account, house, instrument, quantity, reference };
        Some(by_firm(account, Command::Lock(offer)))
    }
}
